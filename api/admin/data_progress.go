package admin

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func progressMessage(p fsm.Progress) *pb.DataProgress {
	return &pb.DataProgress{NodeId: p.NodeID, Step: p.Step, DoneBytes: p.Done, TotalBytes: p.Total}
}

// stagingProgress returns a node's progress with the data of a deployment that it stages, or nil.
func stagingProgress(op *fsm.Operation, deployment, node string) *pb.DataProgress {
	if op == nil || op.Phase == fsm.Verifying {
		return nil
	}
	forDeployment := op.DeploymentID == deployment || op.TargetID == deployment
	responded := slices.ContainsFunc(op.Participants, func(p fsm.Participant) bool { return p.NodeID == node && p.Staged != fsm.AnswerNone })
	if !forDeployment || responded {
		return nil
	}
	for _, p := range op.Progress {
		if p.NodeID == node {
			return progressMessage(p)
		}
	}
	return nil
}

// transferMessage describes the files for which an environment's next deployment waits, or returns nil.
func transferMessage(state *fsm.State, environment string) *pb.DataTransfer {
	r := state.Reservation(environment)
	if !r.Granted() {
		return nil
	}
	m := &pb.DataTransfer{Environment: environment, Commit: r.Commit}
	for _, p := range r.Progress {
		m.Nodes = append(m.Nodes, progressMessage(p))
	}
	return m
}

// sendProgress sends the progress with data files that has changed since it was sent last. The messages have no index,
// because a client that resumes needs only the newest.
func (w *deploymentWatch) sendProgress(state *fsm.State) error {
	for env := range state.Environments() {
		if !w.covers(env.Name) {
			continue
		}
		var d *fsm.Deployment
		var transfer *pb.DataTransfer
		if op := env.Operation; op != nil && (w.id == "" || w.id == op.DeploymentID) {
			d = state.Deployment(op.DeploymentID)
			transfer = stagingTransfer(state, env)
		}
		if len(transfer.GetNodes()) == 0 && w.id == "" {
			d = nil
			transfer = transferMessage(state, env.Name)
		}
		if len(transfer.GetNodes()) == 0 || proto.Equal(transfer, w.progress[env.Name]) {
			continue
		}
		w.progress[env.Name] = transfer
		if err := w.send(&pb.WatchDeploymentsResponse{Deployment: deploymentMessage(state, d), Transfer: transfer}); err != nil {
			return err
		}
	}
	return nil
}

// stagingTransfer describes the nodes that are busy with the data of an environment's operation.
func stagingTransfer(state *fsm.State, env *fsm.Environment) *pb.DataTransfer {
	op := env.Operation
	m := &pb.DataTransfer{Environment: env.Name}
	if target := state.Deployment(op.TargetID); target != nil {
		m.Commit = target.Commit
	}
	for _, p := range op.Progress {
		if busy := stagingProgress(op, op.TargetID, p.NodeID); busy != nil {
			m.Nodes = append(m.Nodes, busy)
		}
	}
	return m
}
