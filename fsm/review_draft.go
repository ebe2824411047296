package fsm

import (
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Commands carry the review of a deployment as it will be once they are executed. These functions return such drafts.

// DraftOfCreation returns the deployment that a valid command would create, without its id.
func (s *State) DraftOfCreation(env *Environment, command *pb.CreateDeployment) *Deployment {
	c := newChange(s, Entry{}, nil)
	d := &Deployment{State: Pending}
	fill(d, env.Name, command)
	c.recordTag(new(*env), d, command.GetTag())
	c.notePlan(env, d, command)
	d.Policy = effectivePolicy(s.meta.Settings, env, env.Name)
	d.First = c.isFirst(env, d)
	return d
}

// DraftOfReplan returns a deployment with the plan of a command.
func (s *State) DraftOfReplan(d *Deployment, command *pb.ReplanDeployment) *Deployment {
	draft := *d
	newChange(s, Entry{}, nil).replacePlan(s.Environment(d.Environment), &draft, command)
	return &draft
}

// DraftOfRetry returns a deployment as a retry would queue it.
func (s *State) DraftOfRetry(d *Deployment) *Deployment {
	c := newChange(s, Entry{}, nil)
	env := s.Environment(d.Environment)
	draft := *d
	draft.Policy = effectivePolicy(s.meta.Settings, env, env.Name)
	draft.First = c.isFirst(env, d)
	draft.Rewritten = false
	draft.Evidence = nil
	draft.DecidedRisk = RiskNone
	draft.WaitedAtUpgrade = false
	return &draft
}
