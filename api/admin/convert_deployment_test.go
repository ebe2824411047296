package admin

import (
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/prototest"
)

func TestNodesOfADeployment(t *testing.T) {
	a := serve(t)
	first := a.node.Deploy("first")
	second := a.node.Deploy("second")
	next := a.node.Create("development", "next")
	env := a.node.Environment("development")
	nodes := func(id string) *pb.Deployment {
		return &pb.Deployment{Nodes: deploymentMessage(a.state(), a.state().Deployment(id)).GetNodes()}
	}
	a.state().Node("n1").Serves = nil
	for _, id := range []string{first, second, next} {
		a.state().Deployment(id).Participants = nil
	}
	env.CurrentID = next
	prototest.Equal(t, nodes(first), ``)
	prototest.Equal(t, nodes(second), `nodes { node_id: "n1" }`) // it is active
	prototest.Equal(t, nodes(next), `nodes { node_id: "n1" }`)

	a.state().Deployment(first).Participants = []fsm.Participant{{NodeID: "n1", Staged: fsm.AnswerYes, Verified: fsm.AnswerYes}}
	prototest.Equal(t, nodes(first), `nodes { node_id: "n1" participant: true staged: true verified: true }`)

	env.Operation = &fsm.Operation{Kind: fsm.Rollback, DeploymentID: second, TargetID: first, Participants: []fsm.Participant{{NodeID: "n1", Staged: fsm.AnswerNo, Abstained: true}}}
	prototest.Equal(t, nodes(first), `nodes { node_id: "n1" participant: true abstained: true }`)
	prototest.Equal(t, nodes(second), `nodes { node_id: "n1" participant: true abstained: true }`)
	prototest.Equal(t, nodes(next), `nodes { node_id: "n1" }`)
}

func TestApprovalsOfARollbackAreShownOnTheReplacedDeployment(t *testing.T) {
	a := serve(t)
	first := a.node.Deploy("first")
	second := a.node.Deploy("second")
	op := &fsm.Operation{Kind: fsm.Rollback, DeploymentID: second, TargetID: first, Gated: true, Approvals: []fsm.Approval{{Approver: "grace"}}}
	a.node.Environment("development").Operation = op
	approvals := func(id string) *pb.Deployment {
		m := deploymentMessage(a.state(), a.state().Deployment(id))
		return &pb.Deployment{Approvals: m.GetApprovals(), ApprovalReasons: m.GetApprovalReasons(), RequiredApprovers: m.GetRequiredApprovers()}
	}
	prototest.Equal(t, approvals(second), `approvals { approver: "grace" } approval_reasons: "rollback" required_approvers: 1`)
	prototest.Equal(t, approvals(first), ``)
	op.Gated = false
	prototest.Equal(t, approvals(second), ``)
}

func TestWhichContributorsAreUnidentified(t *testing.T) {
	a := serve(t)
	id := a.node.Create("production", "roads")
	a.node.Call(&pb.Payload{Command: &pb.Payload_Pause{Pause: &pb.PauseCommand{Environment: "development", Reason: "tests"}}})
	d := a.state().Deployment(id)
	a.state().Settings().Identities = map[string]string{"a@example.org": "a", "b": "b"}
	d.Contributors = []fsm.Contributor{{Name: "x", Email: "A@example.org"}, {Name: "B", Email: "x"}, {Name: "Grace"}, {Name: "c", Role: "committer", Commit: "c1"}}
	contributions := func() *pb.Deployment {
		return &pb.Deployment{Contributions: deploymentMessage(a.state(), d).GetContributions()}
	}
	const want = `contributions { name: "x" email: "A@example.org" } contributions { name: "B" email: "x" } contributions { name: "Grace" }
		contributions { name: "c" role: "committer" commit: "c1" unidentified: %t }`
	prototest.Equal(t, contributions(), want, true)
	d.State = fsm.Pending
	prototest.Equal(t, contributions(), want, false)
	d.State = fsm.AwaitingApproval
	d.Policy = &fsm.Policy{}
	d.NextPolicy = nil
	prototest.Equal(t, contributions(), want, false)
}
