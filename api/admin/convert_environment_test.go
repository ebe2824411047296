package admin

import (
	"crypto/sha256"
	"testing"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/prototest"
)

func TestEnvironmentShowsCountersHoldsAndOperations(t *testing.T) {
	a := serve(t)
	a.node.Deploy("first")
	cancelled := a.node.Create("development", "bad")
	a.node.Call(&pb.Payload{Command: &pb.Payload_Cancel{Cancel: &pb.CancelCommand{DeploymentId: cancelled, Reason: "no"}}})
	a.node.Call(&pb.Payload{Command: &pb.Payload_Pause{Pause: &pb.PauseCommand{All: true, Reason: "holidays"}}})
	env := a.node.Environment("development")
	digest := a.state().Deployment(cancelled).Digest
	env.Counters.Total = 5
	env.Counters.Failure = 2
	env.Operation = &fsm.Operation{Kind: fsm.Deploy}
	a.node.Environment("production").Retired = true
	prototest.Has(t, must(a.environments.ListEnvironments(t.Context(), &pb.ListEnvironmentsRequest{}))(t), `freeze { reason: "holidays" } environments {
		reconciliations: 5 reconciliation_failures: 2 policy_digest: "%x" sync_status: SYNC_STATUS_SYNCING
		holds { digest: %q commit: %q reason: "cancelled" deployment_id: %q since { seconds: %d } }
		operation { kind: "deploy" } last_outcome { kind: "deploy" } served_by { node_id: "n1" available: true commit: %q } }`,
		sha256.Sum256([]byte("open")), digest, admintest.Commit("bad"), cancelled, epoch.Unix()+2, admintest.Commit("first"))

	a.state().Hold("development", digest).Commit = env.Active.Commit
	if holds := environmentMessage(a.state(), env, nil).GetHolds(); len(holds) != 1 {
		t.Errorf("a decision about the active commit is not shown: %v", holds)
	}
}

func TestNodeThatServesAnotherVersionHasNoCommit(t *testing.T) {
	a := serve(t)
	a.node.Deploy("first")
	for _, served := range []fsm.Served{{Environment: "development", Index: 1, Digest: "from before a restore"}, {Environment: "development", Index: 9}} {
		if m := servedBy(a.state(), &fsm.Node{Serves: []fsm.Served{served}}, "development"); m.GetCommit() != "" {
			t.Errorf("%v", m)
		}
	}
}
