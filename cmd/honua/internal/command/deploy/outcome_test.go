package deploy

import (
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestSyncOutcome(t *testing.T) {
	deployment := func(commit string, state pb.DeploymentState) *pb.Deployment {
		return &pb.Deployment{Id: "d", Commit: commit, State: state}
	}
	waiting := func(commit, code, words string) *pb.Deployment {
		d := deployment(commit, pb.DeploymentState_DEPLOYMENT_STATE_PENDING)
		d.WaitingCode = code
		d.WaitingFor = words
		return d
	}
	tests := []struct {
		name   string
		e      *pb.Environment
		polled uint64
		want   syncResult
	}{
		{"the poll is not done", &pb.Environment{DeployedCommit: "a", LatestCommit: "a"}, 1, syncRunning},
		{"nothing new", &pb.Environment{DeployedCommit: "a", LatestCommit: "a"}, 2, syncDone},
		{"the same content", &pb.Environment{DeployedCommit: "a", SyncedCommit: "b", LatestCommit: "b"}, 2, syncDone},
		{"seen, and not created yet", &pb.Environment{
			DeployedCommit: "a", LatestCommit: "b",
			CurrentDeployment: deployment("a", pb.DeploymentState_DEPLOYMENT_STATE_COMPLETED),
		}, 2, syncRunning},
		{"applying", &pb.Environment{
			DeployedCommit: "b", LatestCommit: "b",
			CurrentDeployment: deployment("b", pb.DeploymentState_DEPLOYMENT_STATE_APPLYING),
		}, 2, syncRunning},
		{"completed", &pb.Environment{
			DeployedCommit: "b", LatestCommit: "b",
			CurrentDeployment: deployment("b", pb.DeploymentState_DEPLOYMENT_STATE_COMPLETED),
		}, 3, syncDone},
		{"awaiting approval", &pb.Environment{
			DeployedCommit: "a", LatestCommit: "b",
			CurrentDeployment: deployment("b", pb.DeploymentState_DEPLOYMENT_STATE_AWAITING_APPROVAL),
		}, 2, syncAwaiting},
		{"pending", &pb.Environment{
			DeployedCommit: "a", LatestCommit: "b",
			CurrentDeployment: deployment("b", pb.DeploymentState_DEPLOYMENT_STATE_PENDING),
		}, 2, syncRunning},
		{"its turn", &pb.Environment{
			DeployedCommit: "a", LatestCommit: "b",
			CurrentDeployment: waiting("b", "turn", "the deploy of d-a comes first"),
		}, 2, syncRunning},
		{"paused", &pb.Environment{
			DeployedCommit: "a", LatestCommit: "b", Pause: &pb.Pause{Reason: "census"},
			CurrentDeployment: waiting("b", "paused", "production is paused by ann: census"),
		}, 2, syncWaiting},
		{"outside its window", &pb.Environment{
			DeployedCommit: "a", LatestCommit: "b",
			CurrentDeployment: waiting("b", "window", "its window opens at 2026-11-23T06:00:00Z"),
		}, 2, syncWaiting},
		{"failed", &pb.Environment{
			DeployedCommit: "a", LatestCommit: "b",
			CurrentDeployment: deployment("b", pb.DeploymentState_DEPLOYMENT_STATE_FAILED),
		}, 2, syncFailed},
		{"failed after it was activated", &pb.Environment{
			DeployedCommit: "b", LatestCommit: "b",
			CurrentDeployment: deployment("b", pb.DeploymentState_DEPLOYMENT_STATE_FAILED),
		}, 2, syncFailed},
		{"held", &pb.Environment{
			DeployedCommit: "a", LatestCommit: "b", Holds: []*pb.Hold{{Commit: "b", Reason: "rejected"}},
			CurrentDeployment: deployment("a", pb.DeploymentState_DEPLOYMENT_STATE_COMPLETED),
		}, 2, syncHeld},
		{"awaits approval since an earlier commit with the same files", &pb.Environment{
			DeployedCommit: "a", LatestCommit: "d", LatestDigest: "2", Holds: []*pb.Hold{{Commit: "b", Reason: "validation_failed"}},
			CurrentDeployment: &pb.Deployment{Id: "x", Commit: "c", Digest: "2", State: pb.DeploymentState_DEPLOYMENT_STATE_AWAITING_APPROVAL},
		}, 2, syncAwaiting},
		{"other files await approval", &pb.Environment{
			DeployedCommit: "a", LatestCommit: "d", LatestDigest: "3",
			CurrentDeployment: &pb.Deployment{Id: "x", Commit: "c", Digest: "2", State: pb.DeploymentState_DEPLOYMENT_STATE_AWAITING_APPROVAL},
		}, 2, syncRunning},
		{"rolled back", &pb.Environment{
			DeployedCommit: "a", LatestCommit: "b",
			CurrentDeployment: deployment("b", pb.DeploymentState_DEPLOYMENT_STATE_ROLLED_BACK),
		}, 2, syncHeld},
		{"another content is on its way", &pb.Environment{
			DeployedCommit: "a", LatestCommit: "a", Operation: &pb.Operation{Kind: "rollback", DeploymentId: "d"},
		}, 2, syncRunning},
		{"a rollback waits for an approval", &pb.Environment{
			DeployedCommit: "a", LatestCommit: "b", Operation: &pb.Operation{Kind: "rollback", DeploymentId: "d", AwaitingApproval: true},
		}, 2, syncAwaiting},
		{"the repository is away", &pb.Environment{DeployedCommit: "a", LatestCommit: "a", PollError: "gone"}, 2, syncUnread},
	}
	for _, test := range tests {
		if got, text := syncOutcome(test.e, test.polled, 2); got != test.want || text == "" {
			t.Errorf("%s: %v, %q", test.name, got, text)
		}
	}
}

func TestNothingMoves(t *testing.T) {
	holds := []*pb.Hold{{Commit: "a", Reason: "rolled_back"}}
	pending := &pb.Deployment{State: pb.DeploymentState_DEPLOYMENT_STATE_PENDING}
	tests := []struct {
		name   string
		e      *pb.Environment
		polled bool
		want   bool
	}{
		{"another commit has the held content", &pb.Environment{LatestCommit: "b", Holds: holds}, true, true},
		{"the poll is not done", &pb.Environment{LatestCommit: "b", Holds: holds}, false, false},
		{"nothing is held", &pb.Environment{LatestCommit: "b"}, true, false},
		{"an operation", &pb.Environment{LatestCommit: "b", Holds: holds, Operation: &pb.Operation{}}, true, false},
		{"a deployment waits", &pb.Environment{LatestCommit: "b", Holds: holds, CurrentDeployment: pending}, true, false},
	}
	for _, test := range tests {
		if got := nothingMoves(test.e, test.polled); got != test.want {
			t.Errorf("%s: %v", test.name, got)
		}
	}
}

func TestRolledBack(t *testing.T) {
	answer := &pb.RollbackDeploymentResponse{OperationId: 7, TargetId: "t", Deployment: &pb.Deployment{Id: "d"}}
	tests := []struct {
		name  string
		e     *pb.Environment
		done  bool
		fails bool
	}{
		{"seen before it began", &pb.Environment{LastOutcome: &pb.Outcome{OperationId: 3, Ok: true}}, false, false},
		{"on its way", &pb.Environment{Operation: &pb.Operation{Id: 7}}, false, false},
		{"gated", &pb.Environment{Operation: &pb.Operation{Id: 7, AwaitingApproval: true}}, true, true},
		{"served", &pb.Environment{LastOutcome: &pb.Outcome{OperationId: 7, Ok: true}}, true, false},
		{"refused by a node", &pb.Environment{LastOutcome: &pb.Outcome{OperationId: 7, Message: "staging was rejected"}}, true, true},
		{"something else since", &pb.Environment{LastOutcome: &pb.Outcome{OperationId: 9, Ok: true}}, true, false},
	}
	for _, test := range tests {
		if done, err := rolledBack(test.e, answer); done != test.done || (err != nil) != test.fails {
			t.Errorf("%s: %v, %v", test.name, done, err)
		}
	}
}
