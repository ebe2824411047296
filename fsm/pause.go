package fsm

import (
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// pause blocks new deployments in an environment, or in all of them. Polling continues, so that people see what waits.
func (c *change) pause(command *pb.PauseCommand) (Result, error) {
	reason := trimSpace(command.GetReason())
	if reason == "" {
		return Result{}, refuse(ClassInvalid, CodeNoReason, "a pause needs a reason")
	}
	if until := command.GetUntilMs(); until != 0 && until <= c.now() {
		return Result{}, refuse(ClassInvalid, CodeUntilPast, "the end of the pause is in the past")
	}
	pause := ownPause{Reason: reason, Actor: c.actor(), Since: c.now(), Until: command.GetUntilMs()}
	if command.GetAll() {
		c.audit("cluster.freeze", "", "", reason, "")
		c.emitPause("", c.meta.Freeze, pause)
		c.addPause(c.meta.pauses(), pause)
		return Result{}, nil
	}
	env, err := c.environment(command.GetEnvironment())
	if err != nil {
		return Result{}, err
	}
	c.audit("environment.pause", env.Name, env.Name, reason, c.nextFormatDetail())
	c.emitPause(env.Name, env.Pause, pause)
	c.addPause(env.pauses(), pause)
	c.decide(env)
	return result(env, ""), nil
}

// StartPausedReason is the reason of the pause with which a new cluster begins if its settings say so. Unlike the pause of a
// person, a restore replaces it.
const StartPausedReason = "the cluster was created with GitOps.StartPaused, and waits for a restore"

// RestoreActor is the actor of the pause that follows a restore. Nobody owns that pause, so any resume of all environments ends it.
const RestoreActor = "system:restore"

// pauseRestored pauses all environments after a restore. The head may have commits that people refused after the backup.
func (c *change) pauseRestored(before *State, reason string) {
	if before.meta.Format < format.GoingBack {
		return
	}
	isReplaced := func(p ownPause) bool { return p.Reason == StartPausedReason || p.Actor == RestoreActor }
	pause := ownPause{Reason: shorten("a backup was restored: " + trimSpace(reason)), Actor: RestoreActor, Since: c.now()}
	c.emitPause("", before.meta.Freeze, pause)
	c.meta.Freeze = longestPause(append(slices.DeleteFunc(c.meta.Freeze.list(), isReplaced), pause))
}

// pauseExpiredReason is the reason in the event of a pause that expired.
const pauseExpiredReason = "the time of the pause is over"

// emitPause emits the event of a new pause. A change of its expiry or reason is no event.
func (c *change) emitPause(environment string, before *Pause, pause ownPause) {
	if before == nil {
		c.emit(Event{Kind: EventPaused, Environment: environment, Reason: pause.Reason, Until: pause.Until})
	}
}

// resume ends pauses. It succeeds if there is none. Result.EndedPausesOf names the owners of those that it ended.
func (c *change) resume(command *pb.ResumeCommand) (Result, error) {
	var owners []string
	if command.GetAll() {
		if c.meta.Freeze != nil {
			owners = c.resumePauses(c.meta.pauses(), command.GetForce())
			c.recordResume("cluster.unfreeze", "", command.GetReason(), owners, c.meta.Freeze)
		}
		for _, known := range slices.Collect(c.environments.all("")) {
			c.publishRestored(new(*known), command.GetReason())
		}
		return Result{detail: strings.Join(owners, "\n")}, nil
	}
	env, err := c.environment(command.GetEnvironment())
	if err != nil {
		return Result{}, err
	}
	if env.Pause != nil {
		owners = c.resumePauses(env.pauses(), command.GetForce())
		c.recordResume("environment.resume", env.Name, command.GetReason(), owners, env.Pause)
		c.decide(env)
	}
	c.publishRestored(env, command.GetReason())
	r := result(env, "")
	r.detail = strings.Join(owners, "\n")
	return r, nil
}

// recordResume writes the audit record of a resume. It notifies people only if no pause remains.
func (c *change) recordResume(action, environment, reason string, ended []string, remaining *Pause) {
	var details []string
	if len(ended) > 0 && c.meta.Format >= format.PersonalResumes {
		details = append(details, "ended the pause of "+strings.Join(ended, ", "))
	}
	if remaining != nil {
		details = append(details, "the pause of "+remaining.Actor+" stays")
	}
	c.audit(action, environment, environment, reason, strings.Join(details, "; "))
	if remaining == nil {
		c.emit(Event{Kind: EventResumed, Environment: environment, Reason: reason})
	}
}

// expirePause ends the pauses that have expired, by the replicated clock.
func (c *change) expirePause(command *pb.ExpirePause) (Result, error) {
	if command.GetEnvironment() == "" {
		if !c.expirePauses(c.meta.pauses(), "cluster.unfreeze", "") {
			return Result{}, refuse(ClassAborted, CodeNotExpired, "the freeze is not over")
		}
		return Result{}, nil
	}
	env, err := c.environment(command.GetEnvironment())
	if err != nil {
		return Result{}, err
	}
	if !c.expirePauses(env.pauses(), "environment.resume", env.Name) {
		return Result{}, refuse(ClassAborted, CodeNotExpired, "the pause of environment %q is not over", env.Name)
	}
	c.decide(env)
	return result(env, ""), nil
}

// expirePauses reports whether a pause has ended. Before format 12, they all end with the longest one.
func (c *change) expirePauses(scope pauseScope, action, environment string) bool {
	ended := c.endPauses(scope, c.hasExpired)
	remaining := *scope.inEffect
	switch {
	case len(ended) == 0, remaining != nil && c.meta.Format < format.OwnResumes:
		return false
	case remaining != nil:
		c.audit(action, environment, environment, "expired", "the pause of "+remaining.Actor+" stays")
	default:
		c.audit(action, environment, environment, "expired", "")
		c.emit(Event{Kind: EventResumed, Environment: environment, Reason: pauseExpiredReason})
	}
	return true
}
