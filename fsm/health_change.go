package fsm

import (
	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// healthDebounce is how long, in milliseconds, a change of an environment's health has to last before users are
// notified. The restart of a node is shorter.
const healthDebounce = 60 * 1000

// isDegraded reports whether a health is not good. settled is false if that is not known yet.
func (h Health) isDegraded() (degraded, settled bool) {
	return h == Degraded || h == Unhealthy, h == Healthy || h == Degraded || h == Unhealthy
}

// noteHealthChange remembers since when the health of an environment differs from the newest event about it.
func (c *change) noteHealthChange(env *Environment) {
	degraded, settled := env.Health.isDegraded()
	c.noteHealthy(env)
	switch {
	case c.meta.Format < format.Notifications || !settled:
	case degraded == env.AlertFiring:
		env.TurnedAt = 0
	case env.TurnedAt == 0:
		env.TurnedAt = c.now()
	}
}

// HealthDue returns the time at which users are notified of the health, in Unix milliseconds, or 0 if there is nothing
// to report.
func (e *Environment) HealthDue() int64 {
	degraded, settled := e.Health.isDegraded()
	if degraded && e.hasFailingLayers() {
		return e.outagesDue()
	}
	if !settled || e.TurnedAt == 0 {
		return 0
	}
	return e.TurnedAt + healthDebounce
}

// reportHealth records that an environment has been unhealthy or degraded, or healthy again, for a minute. From format
// 6 on, a further layer that fails is recorded too.
func (c *change) reportHealth(command *pb.ReportHealth) (Result, error) {
	env, err := c.environment(command.GetEnvironment())
	if err != nil {
		return Result{}, err
	}
	if due := env.HealthDue(); due == 0 || c.now() < due {
		return Result{}, refuse(ClassAborted, CodeNotDue, "the health of environment %q is on record", env.Name)
	}
	env.AlertFiring, _ = env.Health.isDegraded()
	kind := EventRecovered
	action := "environment.recovered"
	if env.AlertFiring {
		kind = EventDegraded
		action = "environment.degraded"
	}
	event := Event{Kind: kind, Environment: env.Name, Reason: env.HealthMessage}
	if c.meta.Format >= format.LayerFaults && env.AlertFiring {
		c.announceOutages(env, &event)
	}
	c.audit(action, env.Name, env.Name, env.Health.String(), event.Reason)
	c.emit(event)
	c.touch(env)
	return result(env, ""), nil
}
