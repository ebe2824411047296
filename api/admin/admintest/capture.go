package admintest

import (
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const capturedTable = "db:roads"

// FailCapture records a failed capture of the table db:roads for a new, approved deployment, and returns its id.
func (n *Node) FailCapture(environment string) string {
	n.t.Helper()
	owner := n.Create(environment, "captured")
	n.Call(&pb.Payload{Command: &pb.Payload_Approve{Approve: &pb.ApproveCommand{DeploymentId: owner}}})
	return n.Lead(&pb.Payload{Command: &pb.Payload_CreateCapture{CreateCapture: &pb.CreateCapture{
		Fence:        &pb.CaptureFence{Environment: environment, Table: capturedTable, Activation: n.Environment(environment).LastActivation},
		DeploymentId: owner,
		Comparison:   &pb.CaptureComparison{Problems: []string{"a column is missing"}},
	}}}).CaptureID()
}

// HoldCapture deploys to development with a capture of db:roads, and records another one that lacks 40 rows and awaits approval.
func (n *Node) HoldCapture() {
	n.t.Helper()
	const environment = "development"
	owner := n.Create(environment, "captured")
	first := n.createCapture(environment, owner, "a", &pb.CaptureComparison{Covered: true})
	n.Stage(environment, owner)
	n.finish(environment, &pb.CaptureUse{
		Environment: environment, Table: capturedTable, CaptureId: first, Serving: []string{first},
		Sequence: n.store.State().CapturedTable(environment, capturedTable).Sequence,
	})
	n.createCapture(environment, "", "b", &pb.CaptureComparison{Risk: uint32(fsm.High), Removed: 40})
}

// createCapture stores a file whose hash repeats a digit, and returns the id of its capture.
func (n *Node) createCapture(environment, owner, digit string, comparison *pb.CaptureComparison) string {
	n.t.Helper()
	hash := strings.Repeat(digit, 64)
	files := []versioncodec.Reference{{SHA256: hash, Size: 1, Path: "capture"}}
	n.Lead(fsm.ReserveData(fsm.CaptureReservation(environment, capturedTable), hash, "capture", files)[0])
	n.Lead(&pb.Payload{Command: &pb.Payload_RecordData{RecordData: &pb.RecordData{
		NodeId: "n1", Incarnation: "i1", Index: n.store.State().Index(), Held: []string{hash},
	}}})
	fence := &pb.CaptureFence{Environment: environment, Table: capturedTable, Activation: n.Environment(environment).LastActivation}
	if known := n.store.State().CapturedTable(environment, capturedTable); known != nil {
		fence.Sequence = known.Sequence
	}
	return n.Lead(&pb.Payload{Command: &pb.Payload_CreateCapture{CreateCapture: &pb.CreateCapture{
		Fence: fence, DeploymentId: owner, Sha256: hash, Size: 1, Voters: []string{"n1"}, Comparison: comparison,
	}}}).CaptureID()
}
