package fsm

import (
	"cmp"
	"slices"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// KnownHead returns the newest head of the branch that the state knows: Head, or LatestCommit until that is recorded.
func (e *Environment) KnownHead() string { return cmp.Or(e.Head, e.LatestCommit) }

// AncestryUnknown reports whether a waiting deployment's commit has yet to be confirmed as an ancestor of the branch head.
// Before format 5, this is tracked only for deployments behind a gate.
func (d *Deployment) AncestryUnknown(env *Environment) bool {
	followed := env.Head != "" || d.Gate() != nil
	return followed && d.State.Waiting() && !d.Overridden && d.Head != env.KnownHead()
}

// observeHead records the head of a branch as soon as a poll has seen it, before its files are read. Waiting deployments
// cannot begin until the leader has found their commits behind it, and those that lost their tags are superseded (I21).
func (c *change) observeHead(command *pb.ObserveHead) (Result, error) {
	for _, name := range command.GetEnvironments() {
		env, err := c.environment(name)
		if err != nil {
			return Result{}, err
		}
		if env.Branch != command.GetBranch() { // the settings changed since the poll
			continue
		}
		env.Head = command.GetHead()
		if len(env.Waiting) == 0 { // nothing that anybody watches has changed
			c.environments.put(env)
			continue
		}
		for known := range c.waiting(env) {
			if err := c.compareWithHead(env, *known, slices.Contains(command.GetUntagged(), known.ID)); err != nil {
				return Result{}, err
			}
		}
		c.retain(env)
		c.touch(env)
	}
	return Result{}, nil
}

func (c *change) compareWithHead(env *Environment, d Deployment, untagged bool) error {
	switch {
	case untagged && !d.Overridden:
		return c.supersedeDropped(env, &d, "tag "+d.Tag+" no longer names commit "+short(d.Commit))
	case d.Commit == env.Head && d.Head != env.Head:
		d.Head = env.Head
		c.deployments.put(&d)
	}
	return nil
}

// observeAncestry supersedes a waiting deployment whose commit has left the branch.
func (c *change) observeAncestry(command *pb.ObserveAncestry) (Result, error) {
	d, env, err := c.deployment(command.GetDeploymentId())
	if err != nil {
		return Result{}, err
	}
	if command.GetHead() != env.KnownHead() || !d.AncestryUnknown(env) {
		return Result{}, refuse(ClassAborted, CodeStaleHead, "deployment %s or its branch has moved on", d.ID)
	}
	d.Head = env.KnownHead()
	if command.GetOnBranch() {
		c.deployments.put(d)
	} else if err := c.supersedeDropped(env, d, "commit "+short(d.Commit)+" is not on the branch any more, which is at "+short(d.Head)); err != nil {
		return Result{}, err
	}
	c.retain(env)
	c.touch(env)
	return result(env, d.ID), nil
}

func (c *change) supersedeDropped(env *Environment, d *Deployment, why string) error {
	if err := c.move(d, Superseded, why); err != nil {
		return err
	}
	c.dequeue(env, d.ID)
	env.Sequence++
	c.deployments.put(d)
	return nil
}

// awaitPoll requests a poll after a restore, and lets no deployment begin until that has succeeded. What the backup
// knows of the branches is out of date (I21).
func (c *change) awaitPoll() {
	if c.meta.Format < format.PollAfterRestore {
		return
	}
	c.meta.PollGeneration++
	for _, known := range slices.Collect(c.environments.all("")) {
		env := *known
		env.PollRequested = c.meta.PollGeneration
		env.AwaitedPoll = c.meta.PollGeneration
		c.environments.put(&env)
	}
}
