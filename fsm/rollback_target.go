package fsm

import (
	"fmt"
	"iter"
	"slices"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// RollbackTarget returns the deployment to which a rollback would go now, or its *Refusal. id names the target, or is "".
func (s *State) RollbackTarget(env *Environment, id string) (*Deployment, error) {
	return newChange(s, Entry{}, nil).chooseTarget(env, &pb.RollbackCommand{ToDeploymentId: id})
}

// PlanRollback returns the deployment to which a command would go now, and the versions that it would pass over, or its
// *Refusal. The command may also name the target of a rollback that awaits approval.
func (s *State) PlanRollback(env *Environment, command *pb.RollbackCommand) (*Deployment, []*pb.PassedVersion, error) {
	if op := env.Operation; op != nil && op.Gated && op.TargetID == command.GetToDeploymentId() {
		idle := *env
		idle.Operation = nil
		env = &idle
	}
	c := newChange(s, Entry{}, nil)
	target, err := c.chooseTarget(env, command)
	if err != nil {
		return nil, nil, err
	}
	var passed []*pb.PassedVersion
	listed := map[string]bool{env.Active.Digest: true}
	for a, verdict := range c.pastActivations(env) {
		if a.Digest == target.Digest {
			break
		}
		if verdict == targetFit && c.looksServed(env, a) {
			verdict = targetSame
		}
		if !listed[a.Digest] {
			passed = append(passed, &pb.PassedVersion{DeploymentId: a.DeploymentID, Code: verdict.code, Message: verdict.message})
		}
		listed[a.Digest] = true
	}
	return target, passed, nil
}

// WasRolledBack reports whether the holds or the retained history show that a version's last activation was rolled back.
// A restore that activates the version again does not change the result.
func (s *State) WasRolledBack(env *Environment, digest string) bool {
	return newChange(s, Entry{}, nil).wasRolledBack(env, digest)
}

func (c *change) wasRolledBack(env *Environment, digest string) bool {
	if hold := c.holds.get(join(env.Name, digest)); hold != nil && hold.Reason == holdRolledBack {
		return true
	}
	for a, verdict := range c.pastActivations(env) {
		if a.Digest == digest {
			return verdict == targetUndone
		}
	}
	return false
}

// chooseTarget finds what to roll back to, or refuses (I7).
func (c *change) chooseTarget(env *Environment, command *pb.RollbackCommand) (*Deployment, error) {
	id := command.GetToDeploymentId()
	if op := env.Operation; op != nil && op.Kind != Deploy {
		return nil, refuse(ClassAborted, CodeBusy, "environment %q is being rolled back already", env.Name)
	}
	if env.Active == nil {
		return nil, refuse(ClassPrecondition, CodeNothingActive, "environment %q has never served anything", env.Name)
	}
	if refusal := NotActiveYet(env, c.deployments.get(env.CurrentID), id); refusal != nil && c.meta.Format >= format.RollbackTargetCheck {
		return nil, c.withTargetAdvice(env, refusal)
	}
	if id == "" {
		target := c.previousVersion(env)
		if command.GetExpectedActiveId() != "" { // the caller means this deployment, whatever it changed
			target = c.deploymentOf(c.lastGoodActivation(env))
		}
		if target != nil {
			return target, nil
		}
		return nil, refuse(ClassPrecondition, CodeNoTarget, "environment %q has no earlier completed deployment whose content is kept", env.Name)
	}
	target := c.deployments.get(id)
	switch {
	case target == nil:
		return nil, refuse(ClassNotFound, CodeUnknownDeployment, "there is no deployment %q", id)
	case target.Environment != env.Name:
		return nil, refuse(ClassPrecondition, CodeOtherEnvironment, "deployment %s is of environment %q", id, target.Environment)
	case target.Imported:
		return nil, refuse(ClassPrecondition, CodeNoContent, "deployment %s was imported, without its content: revert to its commit in Git", id)
	case !target.EverCompleted:
		return nil, refuse(ClassPrecondition, CodeNeverCompleted, "deployment %s never completed", id)
	case !target.State.Terminal() && c.meta.Format < format.ServedTargets:
		return nil, refuse(ClassPrecondition, CodeInFlight, "deployment %s is %s: let it go on, or cancel it first", id, target.State)
	case target.Digest == env.Active.Digest:
		return nil, refuse(ClassPrecondition, CodeActive, "deployment %s is what environment %q serves", id, env.Name)
	case c.versions.get(target.Digest) == nil:
		return nil, refuse(ClassPrecondition, CodeNoContent, "the content of deployment %s is not kept any more", id)
	}
	return target, nil
}

// NotActiveYet refuses a rollback without a target if the environment's current deployment is being applied and not
// active yet, or failed before it was. The rollback would replace the version before that deployment, which works.
// Before format 3, only the API checks this.
func NotActiveYet(env *Environment, current *Deployment, target string) *Refusal {
	if target != "" || env.Active == nil || current == nil {
		return nil
	}
	serves := fmt.Sprintf("environment %+q still serves %s", env.Name, env.Active.DeploymentID)
	further := "to go back further, name a deployment with --to: honua environment history " + env.Name
	op := env.Operation
	switch {
	case op != nil && op.Kind == Deploy && op.Phase != Verifying:
		return AsRefusal(refuse(ClassPrecondition, CodeNotActive, "deployment %s is not active yet, and %s: to stop it, run honua deployment cancel %s --reason WHY; %s",
			op.DeploymentID, serves, op.DeploymentID, further))
	case op == nil && current.State == Failed && current.ID != env.Active.DeploymentID && failedInStaging(current):
		return AsRefusal(refuse(ClassPrecondition, CodeNotActive, "deployment %s failed before it was active, and %s, so there is nothing to undo; %s",
			current.ID, serves, further))
	}
	return nil
}

// withTargetAdvice rewords a refusal of NotActiveYet, so that it has the command that undoes the served version.
func (c *change) withTargetAdvice(env *Environment, refusal *Refusal) error {
	if c.meta.Format < format.ServedTargets {
		return refusal
	}
	message := "deployment " + env.CurrentID + " failed before it went live, so it left nothing to undo"
	if op := env.Operation; op != nil {
		message = fmt.Sprintf("deployment %[1]s is not active yet: to stop it, run honua deployment cancel %[1]s --reason WHY", op.DeploymentID)
	}
	message += fmt.Sprintf("; environment %+q still serves %s", env.Name, env.Active.DeploymentID)
	if target := c.previousVersion(env); target != nil {
		message += fmt.Sprintf(": to undo that, run honua deployment rollback -e %s --to %s --reason WHY", env.Name, target.ID)
	}
	return refuse(refusal.Class, refusal.Reason, "%s", message)
}

// previousVersion returns the deployment to which a rollback goes by default, or nil.
func (c *change) previousVersion(env *Environment) *Deployment {
	return c.deploymentOf(c.previousActivation(env))
}

// previousActivation returns the newest fit activation that readers can tell from the active version (I35). If there is
// none, it returns the newest fit one, or nil.
func (c *change) previousActivation(env *Environment) *Activation {
	for a, verdict := range c.pastActivations(env) {
		if verdict == targetFit && !c.looksServed(env, a) {
			return a
		}
	}
	return c.lastGoodActivation(env)
}

// lastGoodActivation returns the newest fit activation, or nil.
func (c *change) lastGoodActivation(env *Environment) *Activation {
	for a, verdict := range c.pastActivations(env) {
		if verdict == targetFit {
			return a
		}
	}
	return nil
}

// looksServed reports whether an activation's version is known to differ from the active one in nothing that is served.
func (c *change) looksServed(env *Environment, a *Activation) bool {
	active := c.activation(env, env.Active.Index)
	return a.visibleDigest != "" && active != nil && a.visibleDigest == active.visibleDigest
}

// VisibleDigests yields the digests by which an environment tells versions apart for its readers: those of its
// activations, the newest first, and then those of its waiting deployments.
func (s *State) VisibleDigests(env *Environment) iter.Seq[string] {
	return func(yield func(string) bool) {
		t := tablesOf(s)
		for a := range t.activations.back(env.Name+"\x00", join(env.Name, number(env.LastActivation))) {
			if !yield(a.visibleDigest) {
				return
			}
		}
		for d := range waiting(t.deployments.get, env) {
			if !yield(d.visibleDigest) {
				return
			}
		}
	}
}

// targetVerdict says whether an earlier activation can be the default target of a rollback. Its fields are those of a
// pb.PassedVersion.
type targetVerdict struct{ code, message string }

var (
	targetFit         = targetVerdict{"newer", "an older target was named"}
	targetActive      = targetVerdict{"same", "it is served"}
	targetSame        = targetVerdict{"same", "it differs from the served version in no layer, data source, access right, setting or policy"}
	targetUndone      = targetVerdict{"rolled_back", "it was rolled back"}
	targetUnverified  = targetVerdict{"failed", "it did not pass its verification"}
	targetOnHold      = targetVerdict{"on_hold", "it is on hold"}
	targetNotRetained = targetVerdict{"not_retained", "its files are no longer retained"}
)

// pastActivations yields an environment's activations, the newest first. One is fit if it has another retained version
// than the active one, whose latest activation completed, and was not undone (I35). A rollback undoes all activations
// since its target was last active, and a return takes back the rollbacks among them.
func (c *change) pastActivations(env *Environment) iter.Seq2[*Activation, targetVerdict] {
	return func(yield func(*Activation, targetVerdict) bool) {
		if env.Active == nil {
			return
		}
		excluded := map[string]targetVerdict{env.Active.Digest: targetActive}
		backTo := ""     // the target of the rollback whose undone activations come next
		returnedTo := "" // the target of the return that has taken back the next rollbacks
		for a := range c.activations.back(env.Name+"\x00", join(env.Name, number(env.LastActivation))) {
			if backTo == a.Digest {
				backTo = ""
			}
			if returnedTo == a.Digest {
				returnedTo = ""
			}
			if returnedTo != "" && a.Kind == Rollback {
				continue
			}
			verdict, known := excluded[a.Digest]
			switch {
			case known:
			case backTo != "" || returnedTo != "":
				verdict = targetUndone
				excluded[a.Digest] = verdict
			case a.failed:
				verdict = targetUnverified
				excluded[a.Digest] = verdict
			default:
				verdict = c.judgeTarget(env, c.deploymentOf(a))
			}
			if backTo == "" && a.Undoes() && c.meta.Format >= format.RepeatedRollbacks {
				backTo = a.Digest
			}
			if backTo == "" && returnedTo == "" && a.rolledForward && c.meta.Format >= format.Returns {
				returnedTo = a.Digest
			}
			if !yield(a, verdict) {
				return
			}
		}
	}
}

// judgeTarget returns the verdict on a deployment whose activation stands. d may be nil.
func (c *change) judgeTarget(env *Environment, d *Deployment) targetVerdict {
	if d == nil || c.versions.get(d.Digest) == nil {
		return targetNotRetained
	}
	if !d.EverCompleted {
		return targetUnverified
	}
	hold := c.holds.get(join(env.Name, d.Digest))
	held := hold != nil && hold.condemnsVersion() // the record's state may be that of a reset that never went live
	if c.meta.Format < format.ServedTargets {
		held = hold != nil || !d.State.Terminal()
	}
	if held {
		return targetOnHold
	}
	return targetFit
}

// Undoes reports whether an activation is a rollback that condemned the versions since its target. a may be nil.
func (a *Activation) Undoes() bool { return a != nil && a.Kind == Rollback && !a.rolledForward }

// activation returns nil if the history no longer has the index.
func (c *change) activation(env *Environment, index uint64) *Activation {
	return c.activations.get(join(env.Name, number(index)))
}

// deploymentOf returns nil if a is nil, or if its record is gone.
func (c *change) deploymentOf(a *Activation) *Deployment {
	if a == nil {
		return nil
	}
	return c.deployments.get(a.DeploymentID)
}

// The reasons of the holds that manual rollbacks leave.
const (
	holdRolledBack    = "rolled_back"
	holdRolledForward = "rolled_forward"
)

// condemnsVersion reports whether a hold says that a version must not be served. The other holds only keep polls from
// deploying it: they come from attempts that never went live, or from taking back a rollback.
func (h *Hold) condemnsVersion() bool {
	return slices.Contains([]string{holdRolledBack, "verification_failed", "rollback_failed", "data_removed"}, h.Reason)
}

// markActivationFailed records that the active version has failed its verification. Unlike a hold, nobody can lift that.
func (c *change) markActivationFailed(env *Environment) {
	known := c.activation(env, env.Active.Index)
	if known == nil || c.meta.Format < format.ServedTargets {
		return
	}
	a := *known
	a.failed = true
	c.activations.put(&a)
}
