package client

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/internal/network/connection"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/testports"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

func TestStaysWithTheNodeThatAnswers(t *testing.T) {
	first := startNode(t, &fakeNode{})
	second := startNode(t, &fakeNode{})
	c := newTestClient(t, Config{Addresses: []string{testports.Address(t), first.address, second.address}})
	for range 5 {
		if _, err := c.Deployments().ListDeployments(withDeadline(t, 5*time.Second), &pb.ListDeploymentsRequest{}); err != nil {
			t.Fatal(err)
		}
	}
	if calls, _ := first.seen(); calls != 5 {
		t.Errorf("the first node that answers got %d of 5 calls", calls)
	}
	if calls, _ := second.seen(); calls != 0 {
		t.Errorf("the second node got %d calls", calls)
	}
}

func TestGoesOnWhenItsNodeIsKilled(t *testing.T) {
	first := startNode(t, &fakeNode{})
	second := startNode(t, &fakeNode{})
	c := newTestClient(t, Config{Addresses: []string{first.address, second.address}})
	approve := func() error {
		_, err := c.Deployments().ApproveDeployment(withDeadline(t, 5*time.Second), &pb.ApproveDeploymentRequest{Id: "d"})
		return err
	}
	if err := approve(); err != nil {
		t.Fatal(err)
	}
	first.server.Stop()
	if err := approve(); err != nil {
		t.Fatal(err)
	}
	if calls, _ := second.seen(); calls != 1 {
		t.Errorf("the second node got %d calls", calls)
	}
}

// A single address can be that of a load balancer. If the node behind it cannot help, the client connects anew, and reaches another one.
func TestReachesAnotherNodeBehindOneAddress(t *testing.T) {
	lost := startNode(t, &fakeNode{approve: func(context.Context, *pb.ApproveDeploymentRequest) (*pb.ApproveDeploymentResponse, error) {
		return nil, noLeader("")
	}})
	good := startNode(t, &fakeNode{})
	behind := make(chan string, 2)
	behind <- lost.address
	behind <- good.address
	balance := grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", <-behind)
	})
	c := newTestClient(t, Config{Addresses: []string{"honua-admin:7700"}, DialOptions: []grpc.DialOption{balance}})
	if _, err := c.Deployments().ApproveDeployment(withDeadline(t, 5*time.Second), &pb.ApproveDeploymentRequest{Id: "d"}); err != nil {
		t.Fatal(err)
	}
}

// If the outcome of a change is unknown, the client repeats the change with the
// same request id (I3).
func TestRepeatsUnknownOutcomesUnderTheSameID(t *testing.T) {
	var failures atomic.Int32
	flaky := func(context.Context, *pb.ApproveDeploymentRequest) (*pb.ApproveDeploymentResponse, error) {
		if failures.Add(1) <= 3 {
			return nil, status.Error(codes.Unknown, "leadership lost; retry with the same request id")
		}
		return &pb.ApproveDeploymentResponse{}, nil
	}
	first := startNode(t, &fakeNode{approve: flaky})
	second := startNode(t, &fakeNode{approve: flaky})
	c := newTestClient(t, Config{Addresses: []string{first.address, second.address}})
	request := &pb.ApproveDeploymentRequest{Id: "d"}
	if _, err := c.Deployments().ApproveDeployment(withDeadline(t, 5*time.Second), request); err != nil {
		t.Fatal(err)
	}
	_, ids := first.seen()
	_, more := second.seen()
	ids = append(ids, more...)
	if len(ids) != 4 {
		t.Fatalf("%d attempts, not 4", len(ids))
	}
	for _, id := range ids {
		if id == "" || id != ids[0] {
			t.Errorf("request ids differ: %q", ids)
		}
	}
	if request.GetRequestId() != "" {
		t.Error("the caller's message was changed")
	}
}

func TestOutcomes(t *testing.T) {
	unknown := status.Error(codes.Unknown, "leadership lost")
	refused := answer(codes.FailedPrecondition, "wrong_state", "it is Completed", map[string]string{"outcome": "not_executed", "decided": "true"})
	revoked := answer(codes.Unauthenticated, "unauthenticated", "the token is revoked", map[string]string{"outcome": "not_executed"})
	tooOld := answer(codes.InvalidArgument, "request_too_old", "request id-1 is older than what is remembered", nil)
	tests := []struct {
		name    string
		answers []error
		reason  error
		outcome Outcome
		text    string
	}{
		{"refused", []error{refused}, ErrRefused, NotExecuted, "it is Completed"},
		{"refused after unknown is the first attempt's answer", []error{unknown, refused}, ErrRefused, NotExecuted, "it is Completed"},
		{"too old to tell", []error{tooOld}, ErrUndecided, Unknown, "the outcome is unknown: request id-1 is older"},
		{"too old to tell after unknown", []error{unknown, tooOld}, ErrUndecided, Unknown, "is older"},
		{"refused on the way", []error{revoked}, ErrRefused, NotExecuted, "the token is revoked"},
		{"refused on the way after unknown stays unknown", []error{unknown, revoked}, ErrRefused, Unknown, "the token is revoked"},
		{"denied", []error{status.Error(codes.PermissionDenied, "needs admin")}, ErrRefused, NotExecuted, "needs admin"},
		{"no quorum cannot rule out an earlier call", []error{noLeader("")}, ErrNoLeader, Unknown, "no quorum"},
		{"no quorum after unknown stays unknown", []error{unknown, noLeader("")}, ErrTimeout, Unknown, "unknown"},
		{"unknown", []error{unknown}, ErrTimeout, Unknown, "the outcome is unknown"},
		{"broken", []error{status.Error(codes.Internal, "a bug")}, ErrFailed, Unknown, "a bug"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			var count atomic.Int32
			node := startNode(t, &fakeNode{approve: func(context.Context, *pb.ApproveDeploymentRequest) (*pb.ApproveDeploymentResponse, error) {
				i := min(int(count.Add(1)), len(test.answers)) - 1
				return nil, test.answers[i]
			}})
			c := newTestClient(t, Config{Addresses: []string{node.address}})
			_, err := c.Deployments().ApproveDeployment(withDeadline(t, 300*time.Millisecond), &pb.ApproveDeploymentRequest{RequestId: "id-1"})
			failure, ok := errors.AsType[*Error](err)
			if !ok {
				t.Fatalf("%T is not an *Error", err)
			}
			if !errors.Is(err, test.reason) || failure.Outcome != test.outcome || failure.RequestID != "id-1" {
				t.Errorf("%v, outcome %v, id %q", failure.Reason, failure.Outcome, failure.RequestID)
			}
			if !strings.Contains(err.Error(), test.text) {
				t.Errorf("%q does not say %q", err, test.text)
			}
		})
	}
}

func TestChangesWithoutAnIDAreNotRepeated(t *testing.T) {
	node := startNode(t, &fakeNode{})
	c := newTestClient(t, Config{Addresses: []string{node.address}})
	_, err := c.Cluster().TransferLeadership(withDeadline(t, 5*time.Second), &pb.TransferLeadershipRequest{})
	if failure, ok := errors.AsType[*Error](err); !ok || failure.Outcome != Unknown {
		t.Fatalf("%v", err)
	}
	if calls, _ := node.seen(); calls != 1 {
		t.Errorf("%d attempts", calls)
	}
}

func TestFollowsTheLeaderHint(t *testing.T) {
	leader := startNode(t, &fakeNode{})
	follower := startNode(t, &fakeNode{approve: func(context.Context, *pb.ApproveDeploymentRequest) (*pb.ApproveDeploymentResponse, error) {
		return nil, noLeader(leader.address)
	}})
	c := newTestClient(t, Config{Addresses: []string{follower.address}})
	if _, err := c.Deployments().ApproveDeployment(withDeadline(t, 5*time.Second), &pb.ApproveDeploymentRequest{}); err != nil {
		t.Fatal(err)
	}
	if calls, _ := leader.seen(); calls != 1 {
		t.Errorf("the leader got %d calls", calls)
	}
}

func TestGivesUpWhenNoNodeAnswers(t *testing.T) {
	c := newTestClient(t, Config{Addresses: []string{testports.Address(t), testports.Address(t)}, GiveUp: 50 * time.Millisecond})
	_, err := c.Deployments().ApproveDeployment(withDeadline(t, 10*time.Second), &pb.ApproveDeploymentRequest{})
	if failure, ok := errors.AsType[*Error](err); !errors.Is(err, ErrUnreachable) || !ok || failure.Outcome != NotExecuted {
		t.Fatalf("%v", err)
	}
}

// A node that accepts connections and does not answer must not delay a call: the client asks another node.
func TestPassesOverASilentNode(t *testing.T) {
	deaf := testports.Listen(t)
	silent := startNode(t, &fakeNode{list: func(ctx context.Context) (*pb.ListDeploymentsResponse, error) {
		<-ctx.Done()
		return nil, ctx.Err()
	}})
	healthy := startNode(t, &fakeNode{})
	c := newTestClient(t, Config{
		Addresses:      []string{deaf.Addr().String(), silent.address, healthy.address},
		ConnectTimeout: 100 * time.Millisecond, AttemptTimeout: 100 * time.Millisecond,
	})
	if _, err := c.Deployments().ListDeployments(withDeadline(t, 5*time.Second), &pb.ListDeploymentsRequest{}); err != nil {
		t.Fatal(err)
	}
}

func TestCanceledByTheCaller(t *testing.T) {
	entered := make(chan struct{})
	node := startNode(t, &fakeNode{approve: func(ctx context.Context, _ *pb.ApproveDeploymentRequest) (*pb.ApproveDeploymentResponse, error) {
		close(entered)
		<-ctx.Done()
		return nil, ctx.Err()
	}})
	c := newTestClient(t, Config{Addresses: []string{node.address}})
	ctx, cancel := context.WithCancel(t.Context())
	go func() {
		wait.Receive(t, entered)
		cancel()
	}()
	_, err := c.Deployments().ApproveDeployment(ctx, &pb.ApproveDeploymentRequest{})
	if failure, ok := errors.AsType[*Error](err); !errors.Is(err, ErrCanceled) || !ok || failure.Outcome != Unknown {
		t.Fatalf("%v", err)
	}
}

// Message returns what the cluster said, without the words that gRPC adds, and with those of errors that wrap it.
func TestMessage(t *testing.T) {
	denied := status.Error(codes.PermissionDenied, "this needs the role admin")
	for err, want := range map[error]string{
		nil: "", denied: "this needs the role admin", fmt.Errorf("writing backup.snap: %w", denied): "writing backup.snap: this needs the role admin",
		errors.New("plain"): "plain", &Error{Reason: ErrRefused, Cause: denied}: "this needs the role admin",
	} {
		if got := Message(err); got != want {
			t.Errorf("%v: %q, want %q", err, got, want)
		}
	}
}

// I3: a call that fails for lack of a quorum is NotExecuted only if the client generated the request id itself. If the
// caller supplied the id, an earlier call with that id may have been executed, so the outcome is Unknown.
func TestOnlyANewRequestIsNotExecutedWithoutAQuorum(t *testing.T) {
	refused := answer(codes.Unavailable, "no_quorum", "no quorum; reads go on", map[string]string{"outcome": "not_executed"})
	node := startNode(t, &fakeNode{approve: func(context.Context, *pb.ApproveDeploymentRequest) (*pb.ApproveDeploymentResponse, error) {
		return nil, refused
	}})
	c := newTestClient(t, Config{Addresses: []string{node.address}})
	for id, want := range map[string]Outcome{"": NotExecuted, "sent-before": Unknown} {
		_, err := c.Deployments().ApproveDeployment(withDeadline(t, 300*time.Millisecond), &pb.ApproveDeploymentRequest{RequestId: id})
		if OutcomeOf(err) != want || strings.Contains(err.Error(), "the outcome is unknown") != (want == Unknown) {
			t.Errorf("with the id %q: %v: %v", id, OutcomeOf(err), err)
		}
	}
}

// A read that is refused counts as not executed even if the answer does not mention an outcome. The refusal also ends a
// watch.
func TestReadsHaveNoOutcome(t *testing.T) {
	refused := answer(codes.InvalidArgument, "bad_filter", "no such filter", nil)
	node := startNode(t, &fakeNode{
		list: func(context.Context) (*pb.ListDeploymentsResponse, error) { return nil, refused },
	})
	c := newTestClient(t, Config{Addresses: []string{node.address}})
	_, err := c.Deployments().ListDeployments(withDeadline(t, 5*time.Second), &pb.ListDeploymentsRequest{})
	if failure, ok := errors.AsType[*Error](err); !ok || !errors.Is(err, ErrRefused) || failure.Outcome != NotExecuted {
		t.Errorf("of a read: %v", err)
	}
	if judged := judge(refused); judged != open || !judged.refused() {
		t.Errorf("it is judged %v", judged)
	}
}

// attempt returns a change that was begun ten seconds ago.
func attempt(c *Client, a attempts) *attempts {
	a.client = c
	a.started = time.Now().Add(-10 * time.Second)
	a.silence = time.Second
	a.call.method = pb.DeploymentService_ApproveDeployment_FullMethodName
	a.call.message = &pb.ApproveDeploymentRequest{}
	return &a
}

// Shortly before its deadline, a change is not sent again if it is certain until then that nobody has executed it.
func TestLastAttempt(t *testing.T) {
	node := startNode(t, &fakeNode{})
	c := newTestClient(t, Config{Addresses: []string{node.address}})
	soon := withDeadline(t, lastAttempt-time.Millisecond)
	later := withDeadline(t, time.Hour)
	for _, test := range []struct {
		name    string
		ctx     context.Context
		tried   attempts
		tooLate bool
	}{
		{"refused by a node without a leader", soon, attempts{answered: true, call: call{effect: keyed}}, true},
		{"with enough time", later, attempts{answered: true, call: call{effect: keyed}}, false},
		{"never sent", soon, attempts{call: call{effect: keyed}}, false},
		{"perhaps executed", soon, attempts{answered: true, unknown: true, call: call{effect: keyed}}, false},
		{"a read", soon, attempts{answered: true, call: call{effect: reads}}, false},
	} {
		if got := attempt(c, test.tried).tooLate(test.ctx); got != test.tooLate {
			t.Errorf("%s: too late is %t", test.name, got)
		}
	}
	done, err := attempt(c, attempts{answered: true, call: call{effect: keyed}}).next(soon, &pb.ApproveDeploymentResponse{})
	if calls, _ := node.seen(); !done || !errors.Is(err, ErrNoLeader) || calls != 0 {
		t.Errorf("%v after %d calls", err, calls)
	}
}

// The reason for which a call ended is the most exact one that is certain.
func TestWhyACallEnded(t *testing.T) {
	c := newTestClient(t, Config{Addresses: []string{testports.Address(t)}})
	past, cancel := context.WithDeadline(t.Context(), time.Now().Add(-time.Second))
	defer cancel()
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	lost := time.Now().Add(-time.Second)
	for _, test := range []struct {
		name    string
		ctx     context.Context
		tried   attempts
		reason  error
		outcome Outcome
	}{
		{"nobody said anything", past, attempts{}, ErrTimeout, NotExecuted},
		{"all said that there is no leader", past, attempts{answered: true}, ErrNoLeader, NotExecuted},
		{"one may have executed it before", past, attempts{answered: true, unknown: true}, ErrTimeout, Unknown},
		{"nobody could be reached", past, attempts{lost: lost}, ErrUnreachable, NotExecuted},
		{"nobody can be reached any more", past, attempts{lost: lost, unknown: true}, ErrTimeout, Unknown},
		{"the caller gave up", canceled, attempts{answered: true}, ErrCanceled, NotExecuted},
	} {
		err := attempt(c, test.tried).ended(test.ctx)
		if failure, ok := errors.AsType[*Error](err); !ok || !errors.Is(failure.Reason, test.reason) || failure.Outcome != test.outcome {
			t.Errorf("%s: %v", test.name, err)
		}
	}
	// The answer of a node whose caller gave up says nothing about the node.
	node := c.pool.endpoints[0]
	done, err := attempt(c, attempts{call: call{effect: once}}).failed(canceled, node, false, status.Error(codes.Canceled, "context canceled"))
	if !done || !errors.Is(err, ErrCanceled) {
		t.Errorf("%v", err)
	}
}

// A call ends at its deadline, even while the client waits for a connection. Whether a node is there is not known then.
func TestDeadlineBeforeThereIsAConnection(t *testing.T) {
	silent := testports.Listen(t)
	c := newTestClient(t, Config{Addresses: []string{silent.Addr().String()}, ConnectTimeout: time.Minute})
	if _, err := c.Deployments().ListDeployments(withDeadline(t, 20*time.Millisecond), &pb.ListDeploymentsRequest{}); !errors.Is(err, ErrTimeout) {
		t.Errorf("%v", err)
	}
}

func TestTurnsToTheNodeThatASlowOneRecommends(t *testing.T) {
	leader := startNode(t, &fakeNode{})
	unlisted := startNode(t, &fakeNode{})
	for recommended, want := range map[*fakeNode]int{leader: 1, unlisted: 0} {
		slow := startNode(t, &fakeNode{list: func(ctx context.Context) (*pb.ListDeploymentsResponse, error) {
			return &pb.ListDeploymentsResponse{}, grpc.SetTrailer(ctx, metadata.Pairs(connection.PreferTrailer, recommended.address))
		}})
		c := newTestClient(t, Config{Addresses: []string{slow.address, leader.address}, ConnectTimeout: wait.Limit})
		for range 2 {
			if _, err := c.Deployments().ListDeployments(t.Context(), &pb.ListDeploymentsRequest{}); err != nil {
				t.Fatal(err)
			}
		}
		if calls, _ := recommended.seen(); calls != want {
			t.Errorf("the recommended node got %d calls, want %d", calls, want)
		}
	}
}

func TestChangeThatCannotBeRepeatedOutlastsTheAttemptTimeout(t *testing.T) {
	node := startNode(t, &fakeNode{transfer: func(context.Context) error { return nil }})
	c := newTestClient(t, Config{Addresses: []string{node.address}, AttemptTimeout: time.Nanosecond})
	if _, err := c.Cluster().TransferLeadership(t.Context(), &pb.TransferLeadershipRequest{}); err != nil {
		t.Error(err)
	}
}
