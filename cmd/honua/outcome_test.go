package main

import (
	"regexp"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestSync(t *testing.T) {
	t.Parallel()
	api := sampleAPI()
	held := &pb.Environment{
		Name: "development", DeployedCommit: commitA, LatestCommit: commitB, Holds: []*pb.Hold{{Commit: commitB, Reason: "rejected by bob"}},
	}
	failed := &pb.Environment{Name: "development", DeployedCommit: commitA, LatestCommit: commitB, CurrentDeployment: sampleDeployments()[2]}
	awaiting := &pb.Environment{Name: "production", DeployedCommit: commitA, LatestCommit: commitB, CurrentDeployment: sampleDeployments()[0]}
	synced := &pb.Environment{Name: "development", DeployedCommit: commitB, LatestCommit: commitB}
	disguised := &pb.Environment{
		Name: "development", DeployedCommit: commitA, LatestCommit: commitB, Holds: []*pb.Hold{{Commit: "0123456789", Reason: "rolled_back"}},
	}
	tests := []struct {
		name string
		last *pb.Environment
		args string
		code int
		says string
	}{
		{"synced", synced, "", cli.ExitDone, "development serves abc789b"},
		{"awaiting", awaiting, "", cli.ExitDone, "honua deployment approve production-20261121-143022"},
		{"awaiting with exit code", awaiting, "--exit-code", cli.ExitPending, "awaits approval"},
		{"failed", failed, "", cli.ExitError, "metadata.json:3:5"},
		{"held", held, "", cli.ExitError, "--lift-hold"},
		{"held under another commit's name", disguised, "", cli.ExitError, "0123456 (rolled_back)"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			api.watched = []*pb.WatchEnvironmentsResponse{
				{Index: 40, Environment: &pb.Environment{Name: "development"}, PollGeneration: 1},
				{Index: 43, Environment: test.last, PollGeneration: 2},
			}
			args := append(strings.Fields("environment sync development "+test.args), "--address", api.serve(t))
			got := honua(t, args...)
			if got.code != test.code || !strings.Contains(got.out+got.err, test.says) {
				t.Errorf("exit code %d\n%s%s", got.code, got.out, got.err)
			}
		})
	}
}

// After a revert, the newest commit has the files of the active deployment, and gets no deployment of its own.
func TestCommandsNameTheSameServedCommit(t *testing.T) {
	api := sampleAPI()
	reverted := &pb.Environment{Name: "production", DeployedCommit: commitA, SyncedCommit: commitB, LatestCommit: commitB}
	api.environments = []*pb.Environment{reverted}
	api.watched = []*pb.WatchEnvironmentsResponse{{Index: 43, Environment: reverted, PollGeneration: 2}}
	address := api.serve(t)
	for _, line := range []string{"environment sync production", "environment wait production --commit abc789b"} {
		if got := honuaAt(t, address, line); got.out != "production serves def456a, which has the same files as abc789b\n" {
			t.Errorf("honua %s: %+v", line, got)
		}
	}
	status := honuaAt(t, address, "status").out
	if !regexp.MustCompile(`(?m)^production +(\w+ +)*?def456a`).MatchString(status) {
		t.Errorf("honua status:\n%s", status)
	}
}

func TestWait(t *testing.T) {
	api := sampleAPI()
	api.watched = []*pb.WatchEnvironmentsResponse{{Index: 40, Environment: &pb.Environment{Name: "production", DeployedCommit: commitA}}}
	address := api.serve(t)
	tests := []struct {
		commit string
		code   int
	}{
		{"def456a", cli.ExitDone},
		{"DEF456A", cli.ExitDone},
		{commitA, cli.ExitDone},
		{"abc789b", cli.ExitTimeout},
		{"abc", cli.ExitError},
		{"not-hex", cli.ExitError},
	}
	for _, test := range tests {
		got := honua(t, "environment", "wait", "production", "--commit", test.commit, "--timeout", "200ms", "--address", address)
		if got.code != test.code {
			t.Errorf("%s: exit code %d\n%s", test.commit, got.code, got.err)
		}
	}
}

func TestWaitEndsWhenItsOwnCommitWillNotBeServed(t *testing.T) {
	for _, state := range []pb.DeploymentState{pb.DeploymentState_DEPLOYMENT_STATE_FAILED, pb.DeploymentState_DEPLOYMENT_STATE_ROLLED_BACK} {
		api := sampleAPI()
		d := &pb.Deployment{Id: "production-2", Commit: "abc789b0", State: state, ErrorMessage: "no such table"}
		api.watched = []*pb.WatchEnvironmentsResponse{{Index: 40, Environment: &pb.Environment{Name: "production", DeployedCommit: commitA, CurrentDeployment: d}}}
		wait := []string{"environment", "wait", "production", "--address", api.serve(t), "--commit"}
		if got := honua(t, append(wait, "abc789b")...); got.code != cli.ExitError || !strings.Contains(got.err, "no such table") {
			t.Errorf("%v: exit code %d\n%s", state, got.code, got.err)
		}
		if got := honua(t, append(wait, "0123456", "--timeout", "200ms")...); got.code == cli.ExitDone || got.code == cli.ExitError {
			t.Errorf("%v, and another commit: exit code %d\n%s", state, got.code, got.err)
		}
	}
}

// A command that changes something waits for the outcome, and shows the
// progress.
func TestApproveWaits(t *testing.T) {
	step := func(state pb.DeploymentState, phase pb.DeploymentPhase, nodes ...*pb.NodeProgress) *pb.Deployment {
		return &pb.Deployment{Id: "d", State: state, Phase: phase, Nodes: nodes}
	}
	applying := pb.DeploymentState_DEPLOYMENT_STATE_APPLYING
	api := &fakeAPI{
		approve: func(*pb.ApproveDeploymentRequest) (*pb.ApproveDeploymentResponse, error) {
			return &pb.ApproveDeploymentResponse{Deployment: step(pb.DeploymentState_DEPLOYMENT_STATE_PENDING, 0), AppliedIndex: 40}, nil
		},
		followed: []*pb.WatchDeploymentsResponse{
			{Index: 41, Deployment: step(applying, pb.DeploymentPhase_DEPLOYMENT_PHASE_STAGING, &pb.NodeProgress{NodeId: "node1", Staged: true})},
			{Index: 42, Deployment: step(pb.DeploymentState_DEPLOYMENT_STATE_COMPLETED, 0, &pb.NodeProgress{NodeId: "node1", Staged: true, Verified: true})},
		},
	}
	address := api.serve(t)
	got := honua(t, "deployment", "approve", "d", "--address", address)
	if got.code != cli.ExitDone || got.out != "d: Completed\n" {
		t.Errorf("exit code %d, %q", got.code, got.out)
	}
	for _, text := range []string{"Applying / Staging;   node1 staged", "Completed;   node1 verified"} {
		if !strings.Contains(got.err, text) {
			t.Errorf("%q does not show %q", got.err, text)
		}
	}
	if got := honua(t, "deployment", "approve", "d", "--async", "--address", address); got.out != "d: Pending\n" || got.err != "" {
		t.Errorf("--async waited: %q %q", got.out, got.err)
	}
}

func TestRemoveOfAVoterAsks(t *testing.T) {
	api := sampleAPI()
	removed := 0
	api.remove = func(*pb.RemoveServerRequest) (*pb.RemoveServerResponse, error) {
		removed++
		return &pb.RemoveServerResponse{AppliedIndex: 50}, nil
	}
	address := api.serve(t)
	tests := []struct {
		name, input string
		args        []string
		code        int
		asks        bool
	}{
		{"no answer", "", []string{"node2"}, cli.ExitError, true},
		{"no", "no\n", []string{"node2"}, cli.ExitError, true},
		{"yes", "yes\n", []string{"node2"}, cli.ExitDone, true},
		{"--yes", "", []string{"node2", "--yes"}, cli.ExitDone, false},
		{"a learner", "", []string{"node3"}, cli.ExitDone, false},
	}
	for _, test := range tests {
		before := removed
		got := honuaWith(t.Context(), t, test.input, append([]string{"cluster", "remove", "--address", address}, test.args...)...)
		if got.code != test.code || (removed > before) != (test.code == cli.ExitDone) {
			t.Errorf("%s: exit code %d, removed %d\n%s", test.name, got.code, removed-before, got.err)
		}
		if strings.Contains(got.err, "Remove the voter") != test.asks {
			t.Errorf("%s: %q", test.name, got.err)
		}
	}
}

func TestLongAnswerIsNotAConfirmation(t *testing.T) {
	t.Parallel()
	long := honuaWith(t.Context(), t, strings.Repeat("y", 1<<20), "cluster", "remove", "n1", "--address", "127.0.0.1:1")
	if long.code == 0 {
		t.Error("a megabyte is a yes")
	}
}
