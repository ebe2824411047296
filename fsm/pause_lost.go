package fsm

import (
	"fmt"
	"slices"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// LostDecisionActor is the actor of the pause that follows a lost decision. Nobody owns that pause, so any resume ends it.
const LostDecisionActor = "system:decision_lost"

// reportLostActivation pauses an environment whose activation a node has performed, and the cluster lacks (I3). A report
// that is repeated during the pause changes nothing.
func (c *change) reportLostActivation(command *pb.ReportLostActivation) (Result, error) {
	// A node whose own state has diverged may miss an activation that the cluster has.
	recorded := c.base.Activation(command.GetEnvironment(), command.GetActivationIndex())
	if recorded != nil && recorded.DeploymentID == command.GetDeploymentId() && recorded.Commit == command.GetCommit() {
		return Result{}, nil
	}
	reason := shorten(fmt.Sprintf("the cluster has lost activation %d, of deployment %s at commit %.7s",
		command.GetActivationIndex(), command.GetDeploymentId(), command.GetCommit()))
	known := c.environments.get(command.GetEnvironment())
	isRepeated := func(p ownPause) bool { return p.Actor == LostDecisionActor && p.Reason == reason }
	if known != nil && slices.ContainsFunc(known.Pause.list(), isRepeated) {
		return Result{}, nil
	}
	c.audit("environment.decision_lost", command.GetEnvironment(), command.GetDeploymentId(), reason, "reported by "+command.GetNodeId())
	if known == nil {
		return Result{}, nil
	}
	env := new(*known)
	pause := ownPause{Reason: reason, Actor: LostDecisionActor, Since: c.now()}
	c.emitPause(env.Name, nil, pause)
	env.Pause = longestPause(append(env.Pause.list(), pause))
	c.decide(env)
	return result(env, ""), nil
}

// DecisionLost reports whether an environment is paused because of a lost decision.
func (e *Environment) DecisionLost() bool {
	return slices.ContainsFunc(e.Pause.list(), func(p ownPause) bool { return p.Actor == LostDecisionActor })
}
