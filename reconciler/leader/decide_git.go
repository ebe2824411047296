package leader

import (
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/gitsync"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// decideCandidate records a candidate, once, and only if it was compared with the
// version that is active now.
func decideCandidate(in Inputs, env *fsm.Environment, d *Decisions) {
	c := in.Candidates[env.Name]
	if c == nil || c.Branch != env.Branch || c.Code != "" || c.Absent || c.inProgress() || c.settled(in.State, env) {
		return
	}
	if c.unplanned || !c.Current(env) {
		d.Reread = append(d.Reread, c.Branch)
		return
	}
	pollDue := env.PollRequested > max(env.PollDone, in.Polls[c.Branch].Generation)
	if pollDue && c.holdLifted(in.State, env) {
		return
	}
	c = decideTransfer(in, c, d)
	if c == nil {
		return
	}
	if len(c.Problems) == 0 && in.State.Version(c.Digest) == nil {
		d.Uploads = append(d.Uploads, env.Name)
		return
	}
	if in.headPending(env) {
		return
	}
	command := c.command(env.Sequence, in.Now)
	command.EarlierBeginsMs = begins(in, env)
	command.Risks = riskDigests(c.plan)
	command.Form = c.visibleDigests.Match(in.State.VisibleDigests(env))
	command.Voters = in.Voters
	if len(c.Problems) == 0 && !in.State.FormatEnabled(format.Reviews) {
		command.Corrections = corrections(in.versions, in.State, env, c.Commit, c.Digest)
	}
	in.reviewer().AddToCreation(command)
	d.propose("env/"+env.Name, &pb.Payload{Command: &pb.Payload_CreateDeployment{CreateDeployment: command}})
}

// Current reports whether a candidate was compared with the active version, with the newest commit that has that version,
// and with the policy in effect. A plan from before a refusal would not name it.
func (c *Candidate) Current(env *fsm.Environment) bool {
	sameBase := c.plan.FromCommit == env.DeployedCommit() && c.retained == retainedPolicy(env) && c.base == env.Base()
	return c.BasedOn == activeDigest(env) && (c.planJSON == nil || sameBase)
}

func activeDigest(env *fsm.Environment) string {
	if env.Active == nil {
		return ""
	}
	return env.Active.Digest
}

// settled reports whether there is nothing left to record of a candidate (I12). A candidate without the required
// signature is settled if its commit is held, or has a record that continues. It does not matter whether its version is
// active already.
func (c *Candidate) settled(s *fsm.State, env *fsm.Environment) bool {
	if !c.Unsigned {
		return settledAs(s, env, c.Commit, c.Digest, len(c.Problems) == 0)
	}
	return s.Hold(env.Name, "commit:"+c.Commit) != nil || recordedAlready(s, env, c.Commit, c.Digest)
}

// settledAs reports whether the replicated state already has the result for a commit and its digest in an environment, so
// that there is nothing left to record (I12). A commit that this build found valid is not held because an earlier build
// did not understand it.
func settledAs(s *fsm.State, env *fsm.Environment, commit, digest string, valid bool) bool {
	for _, hold := range []*fsm.Hold{s.Hold(env.Name, digest), s.Hold(env.Name, "commit:"+commit)} {
		if hold != nil && !(valid && reviewable(hold)) {
			return true
		}
	}
	if digest != "" && inFlight(s, env, digest) {
		return true
	}
	return recordedAlready(s, env, commit, digest)
}

// reviewable reports whether this build, or the present limits, may accept what a hold refuses. A rejected tree has no
// digest, and the state machine lifts the hold on a commit when it records a valid version of it.
func reviewable(hold *fsm.Hold) bool {
	return hold.Reviewable() || hold.Reason == gitsync.Code(gitsync.ErrRejectedTree)
}

func recordedAlready(s *fsm.State, env *fsm.Environment, commit, digest string) bool {
	known := s.DeploymentByDigest(env.Name, commit, digest)
	if known == nil {
		return false
	}
	switch known.State {
	case fsm.Failed, fsm.RolledBack:
		return false
	case fsm.Completed, fsm.Superseded:
		// If it is not active, the branch came back to it, and there is something to do. If it is active but just being
		// replaced, there is something to do only after it was replaced.
		return env.Active != nil && env.Active.DeploymentID == known.ID
	default:
		return true
	}
}

// inFlight reports whether the same version is being deployed, waits, or is active. The active version does not count
// while it is being replaced, because the branch may return to it.
func inFlight(s *fsm.State, env *fsm.Environment, digest string) bool {
	if env.Operation != nil {
		if takesUp(s, env.Operation, digest) {
			return true
		}
	} else if activeDigest(env) == digest {
		return true
	}
	for _, id := range env.Waiting {
		if d := s.Deployment(id); d != nil && d.Digest == digest {
			return true
		}
	}
	return false
}

// takesUp reports whether an operation applies a version, or is a rollback that leaves it and will hold it.
func takesUp(s *fsm.State, op *fsm.Operation, digest string) bool {
	subject := s.Deployment(op.DeploymentID)
	return op.Digest == digest || (subject != nil && subject.Digest == digest)
}
