package fsm

import (
	"iter"
	"slices"

	"github.com/honua-io/honua-gitops/fsm/format"
)

// move takes a deployment to another state, with a line of history and an audit
// record. A transition that is not in the table is a defect of this build, and
// halts the node.
func (c *change) move(d *Deployment, to DeploymentState, message string) error {
	if !mayLeave(d.State, to) {
		return &FatalError{Index: c.entry.Index, Reason: "deployment " + d.ID + " cannot go from " + d.State.String() + " to " + to.String()}
	}
	c.appendHistory(d, to, PhaseNone, message)
	from := d.State
	d.State = to
	d.Phase = PhaseNone
	if to.Terminal() {
		d.CompletedAt = c.now()
		d.Decisions = nil // another attempt needs its own
	} else {
		d.CompletedAt = 0
	}
	if d.waits() && c.meta.Format >= format.KeptHistory {
		d.Created = min(d.Created, c.now()) // it was finished when the clock was set back, and gates compare this with polls
	}
	d.Health = healthOf(to)
	c.audit("deployment."+actionOf(to), d.Environment, d.ID, d.ReasonCode, message)
	c.emitTransition(d, from)
	return nil
}

// enter takes an applying deployment to its next phase.
func (c *change) enter(d *Deployment, phase Phase, message string) {
	c.appendHistory(d, d.State, phase, message)
	d.Phase = phase
	c.audit("deployment.phase", d.Environment, d.ID, phase.String(), message)
}

func (c *change) appendHistory(d *Deployment, to DeploymentState, phase Phase, message string) {
	d.Updated = c.now()
	d.History = append(slices.Clip(d.History), Transition{From: d.State, To: to, Phase: phase, At: c.now(), Message: message})
	if over := len(d.History) - maxTransitions; over > 0 {
		d.History = slices.Clone(d.History[over:])
	}
}

func healthOf(state DeploymentState) Health {
	switch state {
	case Applying:
		return Progressing
	case Completed:
		return Healthy
	case Failed, RolledBack:
		return Unhealthy
	default:
		return HealthUnknown
	}
}

func actionOf(state DeploymentState) string {
	switch state {
	case Pending:
		return "pending"
	case AwaitingApproval:
		return "awaiting_approval"
	case Applying:
		return "applying"
	case Completed:
		return "completed"
	case Failed:
		return "failed"
	case RolledBack:
		return "rolled_back"
	case Superseded:
		return "superseded"
	default:
		return "created"
	}
}

// fail fails a deployment that is not active, and holds its version, so that polling does not deploy it again.
func (c *change) fail(env *Environment, d *Deployment, code, message string) error {
	d.ReasonCode = code
	d.Error = message
	if err := c.move(d, Failed, message); err != nil {
		return err
	}
	c.hold(env, d, code)
	c.dequeue(env, d.ID)
	env.CurrentID = d.ID
	env.Counters.Failure++
	env.Counters.Failed.Observe(c.now() - orDefault(d.Started, d.Created))
	c.deployments.put(d)
	c.releaseServed(env)
	return nil
}

// holdDigest returns the key of a deployment's hold, which is the digest of its version. It is the commit if that could
// not be read, or if its signature was refused, because the same version in a signed commit may be deployed.
func holdDigest(commit, digest, reason string) string {
	if digest == "" || refusedForSignature(reason) {
		return "commit:" + commit
	}
	return digest
}

func (c *change) hold(env *Environment, d *Deployment, code string) {
	c.holds.put(&Hold{
		Environment: env.Name, Digest: holdDigest(d.Commit, d.Digest, code), Commit: d.Commit,
		Reason: code, DeploymentID: d.ID, Since: c.now(),
	})
	c.trimHolds(env)
}

func (c *change) lift(env *Environment, d *Deployment) {
	for _, digest := range []string{d.Digest, ""} {
		c.holds.drop(join(env.Name, holdDigest(d.Commit, digest, "")))
	}
}

// waiting yields the deployments of an environment that wait, in the order in which they were queued. The environment
// may be changed meanwhile.
func waiting(deployment func(id string) *Deployment, env *Environment) iter.Seq[*Deployment] {
	ids := env.Waiting
	return func(yield func(*Deployment) bool) {
		for _, id := range ids {
			if d := deployment(id); d != nil && !yield(d) {
				return
			}
		}
	}
}

func (c *change) waiting(env *Environment) iter.Seq[*Deployment] {
	return waiting(c.deployments.get, env)
}

func (c *change) dequeue(env *Environment, id string) {
	env.Waiting = slices.DeleteFunc(slices.Clone(env.Waiting), func(w string) bool { return w == id })
}
