package admin

import (
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/health/attention"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// environmentMessage converts an environment for the API. versions may be nil, which is slower with many data files.
func environmentMessage(state *fsm.State, e *fsm.Environment, versions *planning.Versions) *pb.Environment {
	m := &pb.Environment{
		Name: e.Name, Branch: e.Branch, LatestCommit: e.LatestCommit, LatestDigest: e.LatestDigest, SyncedCommit: e.SyncedCommit,
		LastSuccessfulDeploymentId: e.LastCompletedID,
		CurrentDeployment:          deploymentMessage(state, state.Deployment(e.CurrentID)),
		Health:                     healthMessage(e.Health), HealthMessage: e.HealthMessage,
		SyncStatus: syncMessage(fsm.SyncOf(e)), LastUpdated: timestamp(e.LastPoll),
		Pause: pauseMessage(e.Pause), Sequence: e.Sequence, PrivateUntilResume: e.PrivateUntilResume,
		Reconciliations: e.Counters.Total, ReconciliationFailures: e.Counters.Failure,
		PolicyDigest: fsm.PolicyInForce(state, e.Name).Digest(), Policy: policyMessage(state, e), PollError: e.PollError, PollPending: e.PollDone < e.PollRequested,
	}
	m.Operation = operationMessage(e.Operation)
	m.LastOutcome = outcomeMessage(e.LastOutcome)
	m.Transfer = transferMessage(state, e.Name)
	m.DataWarnings = findingTexts(dataProblems(state, e, versions))
	m.Faults = faultMessages(state, e)
	m.RowFindings = rowFindingMessages(state, e.Name)
	addCapturedTables(m, state)
	if p := e.Planning; p != nil {
		m.Planning = &pb.Planning{Commit: p.Commit, Step: p.Step, DoneBytes: p.Done, TotalBytes: p.Total, Since: timestamp(p.Since)}
		if e.Head != p.Commit {
			m.Planning.NewerHead = e.Head
		}
		m.Planning.Description = attention.DescribePlanning(m.GetPlanning())
	}
	if a := e.Active; a != nil {
		m.DeployedCommit = a.Commit
		m.ActiveDigest = a.Digest
		m.ActivationIndex = a.Index
		m.ActiveDeploymentId = a.DeploymentID
	}
	if target := state.PreviousVersion(e); target != nil {
		m.RollbackTargetId = target.ID
	}
	for h := range state.Holds(e.Name) {
		if h.Reviewable() && e.Active != nil && h.Commit == e.Active.Commit {
			continue // an earlier build refused the commit, and left this behind
		}
		m.Holds = append(m.Holds, &pb.Hold{
			Digest: h.Digest, Commit: h.Commit, Reason: h.Reason, DeploymentId: h.DeploymentID, Since: timestamp(h.Since),
		})
	}
	m.LayerHolds = layerHoldMessages(state, e, versions)
	m.Withheld = withheldMessages(planning.WithheldIn(e))
	m.TestResults = newestTestResults(state, e.Name)
	for _, id := range e.Waiting {
		if d := state.Deployment(id); d != nil {
			m.Waiting = append(m.Waiting, deploymentMessage(state, d))
		}
	}
	for n := range state.Nodes() {
		m.ServedBy = append(m.ServedBy, servedBy(state, n, e.Name))
	}
	return m
}

// servedBy returns what a node reported last about an environment.
func servedBy(state *fsm.State, n *fsm.Node, environment string) *pb.ServedBy {
	m := &pb.ServedBy{NodeId: n.ID, Available: n.Available, Environment: environment}
	if served, ok := n.Serving(environment); ok {
		m.ActivationIndex = served.Index
		m.Digest = served.Digest
		m.Message = served.Message
		if a := state.Activation(environment, served.Index); a != nil && a.Digest == served.Digest {
			m.Commit = a.Commit
		}
	}
	return m
}

func pauseMessage(p *fsm.Pause) *pb.Pause {
	if p == nil {
		return nil
	}
	m := &pb.Pause{Reason: p.Reason, Actor: p.Actor, Since: timestamp(p.Since), Until: timestamp(p.Until)}
	for _, other := range p.All() {
		if other.Actor != p.Actor {
			m.Others = append(m.Others, pauseMessage(&other))
		}
	}
	return m
}

func activationMessage(a *fsm.Activation) *pb.Activation {
	return &pb.Activation{
		Index: a.Index, Epoch: a.Epoch, Kind: a.Kind.String(), DeploymentId: a.DeploymentID,
		Commit: a.Commit, Digest: a.Digest, At: timestamp(a.At), Reason: a.Reason, Actor: a.Actor,
	}
}

// operationMessage converts the operation that is under way, or returns nil.
func operationMessage(op *fsm.Operation) *pb.Operation {
	if op == nil {
		return nil
	}
	return &pb.Operation{
		Id: op.ID, Kind: op.Kind.String(), DeploymentId: op.DeploymentID, TargetId: op.TargetID,
		Phase: phaseMessage(op.Phase), AwaitingApproval: op.Gated, Approvals: approvalMessages(op.Approvals),
		Automatic: op.Automatic, Actor: op.Actor, Reason: op.Reason,
		BegunAt: timestamp(op.Begun), Deadline: timestamp(op.Deadline),
	}
}

func outcomeMessage(o *fsm.Outcome) *pb.Outcome {
	if o == nil {
		return nil
	}
	return &pb.Outcome{
		OperationId: o.Operation, Kind: o.Kind.String(), DeploymentId: o.DeploymentID, TargetId: o.TargetID,
		Ok: o.OK, Message: o.Message, At: timestamp(o.At),
	}
}
