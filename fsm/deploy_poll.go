package fsm

import (
	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// observePoll records the result of a poll of a branch. A successful poll counts
// as a reconciliation of every environment that follows the branch, and a failed
// one does not. The alert for a stalled reconciliation therefore fires when the
// repository cannot be reached, and not when it is quiet.
func (c *change) observePoll(command *pb.ObservePoll) (Result, error) {
	findings := make(map[string]*pb.PollFinding, len(command.GetFindings()))
	for _, f := range command.GetFindings() {
		findings[f.GetEnvironment()] = f
	}
	covers := c.coveredBy(command)
	for _, es := range c.meta.Settings.Environments {
		if es.Branch != command.GetBranch() || !covers(es.Name) {
			continue
		}
		env, err := c.environment(es.Name)
		if err != nil {
			return Result{}, err
		}
		if err := c.pollEnvironment(env, command, findings[es.Name]); err != nil {
			return Result{}, err
		}
		c.touch(env)
	}
	c.updateUpstreamStatuses() // without findings too, because a gate can have something new since an operation failed
	return Result{Value: command.GetGeneration()}, nil
}

// coveredBy returns whether a poll is complete for an environment of its branch. From format 5 on, a poll is recorded in
// parts, so that no environment waits for the imports of another (I22).
func (c *change) coveredBy(command *pb.ObservePoll) func(environment string) bool {
	if c.meta.Format < format.IndependentPipelines || len(command.GetEnvironments()) == 0 {
		return func(string) bool { return true }
	}
	listed := make(map[string]bool, len(command.GetEnvironments()))
	for _, name := range command.GetEnvironments() {
		listed[name] = true
	}
	return func(environment string) bool { return listed[environment] }
}

func (c *change) pollEnvironment(env *Environment, command *pb.ObservePoll, finding *pb.PollFinding) error {
	env.NextPoll = command.GetNextPollMs()
	env.PollDone = max(env.PollDone, command.GetGeneration())
	env.PollErrorCode = command.GetErrorCode()
	env.PollError = command.GetError()
	if code := finding.GetErrorCode(); code != "" && env.PollErrorCode == "" {
		env.PollErrorCode = code
		env.PollError = finding.GetError()
	}
	c.endFaults(env)
	if env.PollErrorCode != "" {
		return nil
	}
	if command.GetGeneration() >= env.AwaitedPoll {
		env.AwaitedPoll = 0
	}
	c.observeTag(env, command.GetTag(), command.GetHead())
	env.LastPoll = c.now()
	env.Counters.Total++
	env.Counters.Success++
	c.releaseServed(env) // 0.10.0 may have left a hold
	if finding == nil {
		return nil
	}
	moved := env.LatestCommit != finding.GetCommit()
	env.LatestCommit = finding.GetCommit()
	env.LatestDigest = finding.GetDigest()
	c.noteHeadRead(env, env.LatestCommit, env.LatestDigest)
	if env.servesHead() {
		env.SyncedCommit = env.LatestCommit
	}
	return c.followHead(env, moved)
}

// requestPoll requests an immediate poll from the leader, for a webhook or for `environment sync`.
func (c *change) requestPoll(command *pb.RequestPoll) (Result, error) {
	c.meta.PollGeneration++
	if name := command.GetEnvironment(); name != "" {
		env, err := c.environment(name)
		if err != nil {
			return Result{}, err
		}
		c.markPollRequested(env, command)
		r := result(env, "")
		r.Value = c.meta.PollGeneration
		return r, nil
	}
	matched := false
	for _, es := range c.meta.Settings.Environments {
		if command.GetBranch() != "" && es.Branch != command.GetBranch() {
			continue
		}
		env, err := c.environment(es.Name)
		if err != nil {
			return Result{}, err
		}
		c.markPollRequested(env, command)
		matched = true
	}
	if !matched {
		return Result{}, refuse(ClassNotFound, CodeUnknownBranch, "no environment watches branch %q", command.GetBranch())
	}
	return Result{Value: c.meta.PollGeneration}, nil
}

func (c *change) markPollRequested(env *Environment, command *pb.RequestPoll) {
	env.PollRequested = c.meta.PollGeneration
	if !command.GetLiftHold() {
		if !command.GetAutomatic() || c.meta.Format < format.AutomaticPolls { // waiting jobs would push decisions out of the audit log
			c.audit("environment.sync", env.Name, env.Name, "", "")
		}
		c.touch(env)
		return
	}
	c.audit("environment.lift_hold", env.Name, env.Name, "", "")
	var lifted []string
	for h := range c.holds.all(env.Name + "\x00") {
		lifted = append(lifted, join(env.Name, h.Digest))
	}
	for _, key := range lifted {
		c.holds.drop(key)
	}
	c.approveRewrites(env)
	c.decide(env)
}
