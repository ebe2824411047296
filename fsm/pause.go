package fsm

import (
	"strings"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// pause blocks new deployments in an environment, or in all of them. Polling continues, so that people see what waits.
func (c *change) pause(command *pb.PauseCommand) (Result, error) {
	reason := strings.TrimSpace(command.GetReason())
	if reason == "" {
		return Result{}, refuse(ClassInvalid, "no_reason", "a pause needs a reason")
	}
	if until := command.GetUntilMs(); until != 0 && until <= c.now() {
		return Result{}, refuse(ClassInvalid, "until_past", "the end of the pause is in the past")
	}
	pause := &Pause{Reason: reason, Actor: c.actor(), Since: c.now(), Until: command.GetUntilMs()}
	if command.GetAll() {
		c.audit("cluster.freeze", "", "", reason, "")
		c.emitPause("", c.meta.Freeze, pause)
		c.meta.Freeze = c.addPause(c.meta.Freeze, pause)
		return Result{}, nil
	}
	env, err := c.environment(command.GetEnvironment())
	if err != nil {
		return Result{}, err
	}
	c.audit("environment.pause", env.Name, env.Name, reason, c.nextFormatDetail())
	c.emitPause(env.Name, env.Pause, pause)
	env.Pause = c.addPause(env.Pause, pause)
	c.decide(env)
	return result(env, ""), nil
}

// StartPausedReason is the reason of the pause with which a new cluster begins if its settings say so. Unlike the pause of a
// person, it ends with a restore.
const StartPausedReason = "the cluster was created with GitOps.StartPaused, and waits for a restore"

// pauseExpiredReason is the reason in the event of a pause that expired.
const pauseExpiredReason = "the time of the pause is over"

// emitPause emits the event of a new pause. A change of its expiry or reason is no event.
func (c *change) emitPause(environment string, before, pause *Pause) {
	if before == nil {
		c.emit(Event{Kind: EventPaused, Environment: environment, Reason: pause.Reason, Until: pause.Until})
	}
}

// resume ends a pause. It succeeds if there is none.
func (c *change) resume(command *pb.ResumeCommand) (Result, error) {
	if command.GetAll() {
		if c.meta.Freeze != nil {
			c.meta.Freeze = c.afterResume(c.meta.Freeze)
			c.recordResume("cluster.unfreeze", "", command.GetReason(), c.meta.Freeze)
		}
		return Result{}, nil
	}
	env, err := c.environment(command.GetEnvironment())
	if err != nil {
		return Result{}, err
	}
	if env.Pause != nil {
		env.Pause = c.afterResume(env.Pause)
		c.recordResume("environment.resume", env.Name, command.GetReason(), env.Pause)
		c.decide(env)
	}
	return result(env, ""), nil
}

// recordResume writes the audit record of a resume. It notifies people only if no pause remains.
func (c *change) recordResume(action, environment, reason string, remaining *Pause) {
	if remaining != nil {
		c.audit(action, environment, environment, reason, "the pause of "+remaining.Actor+" stays")
		return
	}
	c.audit(action, environment, environment, reason, "")
	c.emit(Event{Kind: EventResumed, Environment: environment, Reason: reason})
}

// expirePause lifts a pause that has expired, by the replicated clock.
func (c *change) expirePause(command *pb.ExpirePause) (Result, error) {
	over := func(p *Pause) bool { return p != nil && p.Until != 0 && c.now() >= p.Until }
	if command.GetEnvironment() == "" {
		if !over(c.meta.Freeze) {
			return Result{}, refuse(ClassAborted, "not_expired", "the freeze is not over")
		}
		c.meta.Freeze = nil
		c.audit("cluster.unfreeze", "", "", "expired", "")
		c.emit(Event{Kind: EventResumed, Reason: pauseExpiredReason})
		return Result{}, nil
	}
	env, err := c.environment(command.GetEnvironment())
	if err != nil {
		return Result{}, err
	}
	if !over(env.Pause) {
		return Result{}, refuse(ClassAborted, "not_expired", "the pause of environment %q is not over", env.Name)
	}
	env.Pause = nil
	c.audit("environment.resume", env.Name, env.Name, "expired", "")
	c.emit(Event{Kind: EventResumed, Environment: env.Name, Reason: pauseExpiredReason})
	c.decide(env)
	return result(env, ""), nil
}
