package admintest

import (
	"github.com/honua-io/honua-gitops/internal/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// FailCapture records a failed capture of the table db:roads for a new, approved deployment, and returns its id.
func (n *Node) FailCapture(environment string) string {
	n.t.Helper()
	n.Raise(format.Captures)
	owner := n.Create(environment, "captured")
	n.Call(&pb.Payload{Command: &pb.Payload_Approve{Approve: &pb.ApproveCommand{DeploymentId: owner}}})
	return n.Lead(&pb.Payload{Command: &pb.Payload_CreateCapture{CreateCapture: &pb.CreateCapture{
		Fence:        &pb.CaptureFence{Environment: environment, Table: "db:roads", Activation: n.Environment(environment).LastActivation},
		DeploymentId: owner,
		Comparison:   &pb.CaptureComparison{Problems: []string{"a column is missing"}},
	}}}).Message
}
