package admin

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// commitSummary formats a response as its state, followed by the codes of its reasons.
func commitSummary(response *pb.WaitForCommitResponse) string {
	summary := strings.TrimPrefix(response.GetState().String(), "COMMIT_STATE_")
	for _, reason := range response.GetReasons() {
		summary += " " + reason.GetCode()
	}
	return summary
}

func (a *api) wantCommit(t *testing.T, environment, word, want string) {
	t.Helper()
	request := &pb.WaitForCommitRequest{Environment: environment, Commit: admintest.Commit(word), Timeout: durationpb.New(0)}
	response := must(pb.NewCommitServiceClient(a.conn).WaitForCommit(t.Context(), request))(t)
	if got := commitSummary(response); got != want {
		t.Errorf("commit %s is %s, want %s: %v", word, got, want, response.GetReasons())
	}
}

// recordBranch records a linear Git history for development. Each argument names one commit, starting with the head.
// Commits whose names begin with the same letter, such as "a1" and "a2", have the same files.
func (a *api) recordBranch(words ...string) {
	graph := &pb.CommitGraphValue{Environment: "development"}
	for i, word := range words {
		commit := &pb.CommitValue{Id: admintest.Commit(word), Files: word[:1]}
		if i+1 < len(words) {
			commit.Parents = []string{admintest.Commit(words[i+1])}
		}
		graph.Commits = append(graph.Commits, commit)
	}
	a.node.Lead(&pb.Payload{Command: &pb.Payload_RecordCommits{RecordCommits: &pb.RecordCommits{Graphs: []*pb.CommitGraphValue{graph}}}})
}

func TestCommitIsServedOnlyAfterItsVerification(t *testing.T) {
	a := serve(t)
	const env = "development"
	a.node.Deploy("a1")
	a.node.Stage(env, a.node.Create(env, "b2"))
	a.recordBranch("b3", "b2", "b1", "a2", "a1", "z1")
	for word, want := range map[string]string{
		"z1": "SERVED", "a1": "SERVED", "a2": "SERVED", "x1": "UNKNOWN unknown_commit",
		"b1": "WAITING applying", "b2": "WAITING applying", "b3": "WAITING applying",
	} {
		a.wantCommit(t, env, word, want)
	}

	a.node.Lead(&pb.Payload{Command: &pb.Payload_Activate{Activate: &pb.Activate{
		Environment: env, ExpectedSequence: a.node.Environment(env).Sequence, Operation: a.node.Environment(env).Operation.ID, Voters: []string{"n1"},
	}}})
	a.wantCommit(t, env, "b1", "WAITING applying")
	a.wantCommit(t, env, "a2", "SERVED")

	a.node.Lead(&pb.Payload{Command: &pb.Payload_FinishDeployment{FinishDeployment: &pb.FinishDeployment{
		Environment: env, ExpectedSequence: a.node.Environment(env).Sequence, Operation: a.node.Environment(env).Operation.ID,
		Answers: []*pb.AnswerValue{{NodeId: "n1", Incarnation: "i1", Problems: []string{"the table is gone"}}},
	}}})
	request := &pb.WaitForCommitRequest{Environment: env, Commit: admintest.Commit("b1"), Timeout: durationpb.New(0)}
	if response := must(pb.NewCommitServiceClient(a.conn).WaitForCommit(t.Context(), request))(t); commitSummary(response) == "SERVED" {
		t.Error("a commit that failed its verification is served")
	}
	a.wantCommit(t, env, "a2", "SERVED")
}

func TestCommitsAreKnownByTheirDeploymentsBeforeTheGraph(t *testing.T) {
	a := serve(t)
	a.node.Deploy("roads")
	a.node.Create("production", "roads")
	a.wantCommit(t, "development", "roads", "SERVED")
	a.wantCommit(t, "production", "roads", "WAITING awaiting_approval")
}

// I21
func TestFormat13RevertedCommitHasFailed(t *testing.T) {
	a := serve(t)
	id := a.node.Create("production", "roads")
	a.node.Lead(&pb.Payload{Command: &pb.Payload_CompareHead{CompareHead: &pb.CompareHead{
		Environment: "production", ExpectedSequence: a.node.Environment("production").Sequence,
		Corrections: []*pb.CorrectionValue{{DeploymentId: id, Digest: "d", Summary: "reverts roads", Reverted: []string{"roads"}}},
	}}})
	a.wantCommit(t, "production", "roads", "FAILED reverted")
}

func TestCommitThatWasForcedAwayHasFailed(t *testing.T) {
	a := serve(t)
	a.node.Deploy("a1")
	a.recordBranch("b1", "a1")
	a.recordBranch("c1", "a1")
	a.wantCommit(t, "development", "b1", "FAILED not_on_branch")
}

func TestCommitThatLeftTheBranchVouchesForNoAncestor(t *testing.T) {
	a := serve(t)
	a.node.Deploy("a1")
	a.node.Deploy("b1")
	a.recordBranch("b1", "a1")
	a.recordBranch("b2", "a1") // only the message was amended
	a.wantCommit(t, "development", "a1", "SERVED")

	a.recordBranch("c1", "a1")
	a.node.Stage("development", a.node.Create("development", "c1"))
	a.wantCommit(t, "development", "a1", "WAITING applying")
}

func TestWaitForCommitRefusesBadRequests(t *testing.T) {
	a := serve(t)
	a.recordBranch("abc", "abd")
	for name, request := range map[string]*pb.WaitForCommitRequest{
		"too short": {Commit: "616"},
		"a branch":  {Commit: "main"},
		"too long":  {Commit: strings.Repeat("a", 65)},
		"ambiguous": {Commit: "6162"},
		"negative":  {Commit: "616263", Timeout: durationpb.New(-time.Second)},
	} {
		t.Run(name, func(t *testing.T) {
			request.Environment = "development"
			_, err := pb.NewCommitServiceClient(a.conn).WaitForCommit(t.Context(), request)
			wantCode(t, err, codes.InvalidArgument, "INVALID_REQUEST")
		})
	}
}

func TestWaitForCommitIsALongPoll(t *testing.T) {
	for name, c := range map[string]struct {
		timeout  *durationpb.Duration
		deadline time.Duration
		follow   bool
		after5s  func(*api)
		want     string
	}{
		"by default":          {want: "20s UNKNOWN unknown_commit"},
		"at most":             {timeout: durationpb.New(time.Hour), want: "30s UNKNOWN unknown_commit"},
		"within the deadline": {deadline: 10 * time.Second, want: "9s UNKNOWN unknown_commit"},
		"until it is served":  {after5s: func(a *api) { a.node.Deploy("roads") }, want: "5s SERVED"},
		"through progress":    {after5s: func(a *api) { a.node.Stage("development", a.node.Create("development", "roads")) }, want: "20s WAITING applying"},
		"until progress":      {after5s: func(a *api) { a.node.Deploy("rivers") }, follow: true, want: "5s UNKNOWN unknown_commit"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				a := serve(t)
				request := &pb.WaitForCommitRequest{Environment: "development", Commit: admintest.Commit("roads"), Timeout: c.timeout}
				if c.follow {
					request.AfterIndex = a.state().Index()
				}
				if c.after5s != nil {
					time.AfterFunc(5*time.Second, func() { c.after5s(a) })
				}
				ctx := t.Context()
				if c.deadline > 0 {
					var cancel context.CancelFunc
					ctx, cancel = context.WithTimeout(ctx, c.deadline)
					defer cancel()
				}
				start := time.Now()
				response := must(pb.NewCommitServiceClient(a.conn).WaitForCommit(ctx, request))(t)
				if got := fmt.Sprint(time.Since(start), " ", commitSummary(response)); got != c.want {
					t.Errorf("got %s, want %s", got, c.want)
				}
			})
		})
	}
}

func TestUnknownCommitNamesAFailedPoll(t *testing.T) {
	state := admintest.New(t).Store().State()
	env := *state.Environment("development")
	env.PollError = "connection refused"
	response := &pb.WaitForCommitResponse{}
	response.State, response.Reasons = judgeCommit(state, &env, &pb.Environment{}, "")
	if got := commitSummary(response); got != "UNKNOWN unknown_commit poll_failed" {
		t.Errorf("got %s", got)
	}
}

func TestCommitIsNotServedWhileAVersionWithoutItIsStaged(t *testing.T) {
	a := serve(t)
	a.node.Deploy("a1")
	a.node.Deploy("b1")
	a.recordBranch("b1", "a1")
	a.recordBranch("c1", "a1")
	a.node.Stage("development", a.node.Create("development", "c1"))
	a.recordBranch("b1", "a1")
	a.wantCommit(t, "development", "b1", "WAITING applying")
}
