package fsm

import (
	"cmp"
	"strings"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// finish ends an operation with the results of verification. It fails only if an available node reports that something
// fails which worked at staging. If a node does not respond before the deadline, the environment is Degraded, and the
// message names the node.
func (c *change) finish(command *pb.FinishDeployment) (Result, error) {
	env, op, err := c.operation(command.GetEnvironment(), command.GetExpectedSequence(), command.GetOperation(), Verifying)
	if err != nil {
		return Result{}, err
	}
	op.recordResponse(command.GetAnswers(), func(p *Participant) *Answer { return &p.Verified })
	if c.meta.Format >= format.SkipSickVoters && op.Kind == Rollback {
		op.skip(command.GetLagging(), func(p *Participant) Answer { return p.Verified })
	}
	for _, p := range op.Participants {
		if p.Verified == AnswerYes {
			c.noteServed(&p, env.Active, env.Name)
		}
	}
	late := command.GetDeadline() && c.now() >= op.Deadline
	failed, silent := c.verification(op)
	switch {
	case len(failed) > 0:
		err = c.verificationFailed(env, op, failed)
	case len(silent) == 0:
		err = c.complete(env, op, "")
	case late:
		err = c.complete(env, op, "no answer to verification from "+strings.Join(silent, ", "))
	}
	if err != nil {
		return Result{}, err
	}
	c.retain(env)
	c.decide(env)
	c.updateUpstreamStatuses()
	return result(env, op.DeploymentID), nil
}

func (c *change) verification(op *Operation) (failed, silent []string) {
	for i := range op.Participants {
		p := &op.Participants[i]
		switch {
		case !c.rules().counts(p) || p.Verified == AnswerYes:
		case p.Verified == AnswerNone:
			silent = append(silent, p.NodeID)
		case len(p.Problems) == 0:
			failed = append(failed, p.NodeID+": verification failed")
		default:
			for _, problem := range p.Problems {
				failed = append(failed, p.NodeID+": "+problem)
			}
		}
	}
	return failed, silent
}

// complete ends an operation whose version is served.
func (c *change) complete(env *Environment, op *Operation, degraded string) error {
	d := *c.deployments.get(op.DeploymentID)
	var err error
	switch op.Kind {
	case Rollback:
		err = c.completeRollback(env, op, &d)
	case Deploy:
		err = c.completeDeployment(env, op, &d)
	}
	if err != nil {
		return err
	}
	if degraded != "" {
		d.Health = Degraded
	}
	c.deployments.put(&d)
	env.CurrentID = d.ID
	if c.rolledForward(env) { // the deployment that was left has not moved
		env.CurrentID = op.TargetID
	}
	c.close(env, op, true, cmp.Or(degraded, strings.Join(c.overruledProblems(op), "; ")))
	if degraded != "" {
		env.Health = Degraded
		env.HealthMessage = degraded
	}
	return nil
}

func (c *change) completeDeployment(env *Environment, op *Operation, d *Deployment) error {
	d.EverCompleted = true
	d.Overridden = false
	d.ReasonCode = ""
	d.Error = ""
	env.LastCompletedID = d.ID
	c.endDeployedHolds(env, d)
	c.endRefusals(env, op.Ends, "deployment "+d.ID+" completed")
	d.Changes = nil // any further attempt is planned again
	env.Counters.Success++
	env.Counters.Succeeded.Observe(c.now() - op.Begun)
	return c.move(d, Completed, "served by every available node")
}

// verificationFailed rolls back where the policy says so and there is something
// to roll back to. If the verification of a rollback fails, there is no further
// rollback.
func (c *change) verificationFailed(env *Environment, op *Operation, problems []string) error {
	d := *c.deployments.get(op.DeploymentID)
	message := strings.Join(problems, "; ")
	env.HealthySince = 0
	c.markActivationFailed(env)
	if op.Kind != Deploy {
		if op.Kind == Rollback {
			if err := c.completeRollback(env, op, &d); err != nil {
				return err
			}
			c.deployments.put(&d)
		}
		c.close(env, op, false, message)
		env.Health = Unhealthy
		env.HealthMessage = message
		return nil
	}
	d.Problems = problems
	d.Error = problems[0]
	d.ReasonCode = "verification_failed"
	c.hold(env, &d, d.ReasonCode)
	target := c.deploymentOf(c.lastGoodActivation(env))
	if d.Policy.AutoRollback && target != nil {
		c.enter(&d, RollingBack, "verification failed, rolling back to "+target.ID)
		c.deployments.put(&d)
		c.close(env, op, false, message)
		env.Operation = c.rollbackOperation(&d, target)
		env.Operation.Automatic = true
		env.Operation.Cause = message
		env.Operation.Begun = op.Begun
		env.Health = Progressing
		return nil
	}
	if err := c.fail(env, &d, "verification_failed", problems[0]); err != nil {
		return err
	}
	c.close(env, op, false, message)
	env.Health = Unhealthy
	env.HealthMessage = message
	return nil
}
