package client

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/internal/network/connection"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/testports"
)

var errEnough = errors.New("enough")

// A watch that breaks on one node resumes on another after the last index that arrived.
func TestWatchResumesWithoutAGap(t *testing.T) {
	const events = 20
	var starts atomic.Int32
	serve := func(request *pb.WatchDeploymentsRequest, stream pb.DeploymentService_WatchDeploymentsServer) error {
		if starts.Add(1) > 1 && request.GetResumeToken() != fmt.Sprint("token", request.GetAfterIndex()) {
			t.Errorf("the watch resumes without the token of its index: %v", request)
		}
		for i := request.GetAfterIndex() + 1; i <= events; i++ {
			if err := stream.Send(&pb.WatchDeploymentsResponse{Index: i, ResumeToken: fmt.Sprint("token", i)}); err != nil {
				return err
			}
			if i%5 == 0 {
				return status.Error(codes.Unavailable, "shutting down")
			}
		}
		<-stream.Context().Done()
		return stream.Context().Err()
	}
	first := startNode(t, &fakeNode{watch: serve})
	second := startNode(t, &fakeNode{watch: serve})
	c := newTestClient(t, Config{Addresses: []string{first.address, second.address}})
	var got []uint64
	err := connection.Each(c.WatchDeployments(withDeadline(t, 5*time.Second), &pb.WatchDeploymentsRequest{}), func(m *pb.WatchDeploymentsResponse) error {
		got = append(got, m.GetIndex())
		if len(got) == events {
			return errEnough
		}
		return nil
	})
	if !errors.Is(err, errEnough) {
		t.Fatal(err)
	}
	want := make([]uint64, events)
	for i := range want {
		want[i] = uint64(i + 1)
	}
	if !slices.Equal(got, want) {
		t.Errorf("received %v", got)
	}
	if starts.Load() < 4 {
		t.Errorf("the watch was opened %d times only", starts.Load())
	}
}

func TestWatchEnds(t *testing.T) {
	tests := []struct {
		name   string
		answer error
		reason error
	}{
		{"too old an index is an explicit gap", status.Error(codes.OutOfRange, "begins at 40"), ErrGap},
		{"denied", status.Error(codes.PermissionDenied, "no"), ErrRefused},
		{"not found", status.Error(codes.NotFound, "no such deployment"), ErrRefused},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			node := startNode(t, &fakeNode{watch: func(*pb.WatchDeploymentsRequest, pb.DeploymentService_WatchDeploymentsServer) error {
				return test.answer
			}})
			c := newTestClient(t, Config{Addresses: []string{node.address}})
			err := connection.Each(c.WatchDeployments(withDeadline(t, 5*time.Second), &pb.WatchDeploymentsRequest{AfterIndex: 3}), func(*pb.WatchDeploymentsResponse) error { return nil })
			if !errors.Is(err, test.reason) {
				t.Errorf("%v", err)
			}
		})
	}
}

func TestWatchOfNothingThatAnswers(t *testing.T) {
	c := newTestClient(t, Config{Addresses: []string{testports.Address(t)}, GiveUp: 30 * time.Millisecond})
	err := connection.Each(c.WatchDeployments(withDeadline(t, 5*time.Second), &pb.WatchDeploymentsRequest{}), func(*pb.WatchDeploymentsResponse) error { return nil })
	if !errors.Is(err, ErrUnreachable) {
		t.Errorf("%v", err)
	}
}

// Nothing is sent for a caller that has given up, so nothing can have been executed.
func TestCallsAndWatchesThatNobodyWaitsFor(t *testing.T) {
	node := startNode(t, &fakeNode{})
	c := newTestClient(t, Config{Addresses: []string{node.address}})
	if _, err := c.Deployments().ListDeployments(withDeadline(t, 5*time.Second), &pb.ListDeploymentsRequest{}); err != nil {
		t.Fatal(err) // now there is a connection
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := c.Deployments().ApproveDeployment(ctx, &pb.ApproveDeploymentRequest{})
	if failure, ok := errors.AsType[*Error](err); !ok || !errors.Is(err, ErrCanceled) || failure.Outcome != NotExecuted {
		t.Errorf("a change: %v", err)
	}
	if _, err := c.Deployments().WatchDeployments(ctx, &pb.WatchDeploymentsRequest{}); !errors.Is(err, ErrCanceled) {
		t.Errorf("a stream: %v", err)
	}
	if err := connection.Each(c.WatchDeployments(ctx, &pb.WatchDeploymentsRequest{}), nil); !errors.Is(err, context.Canceled) {
		t.Errorf("a watch: %v", err)
	}
	if calls, _ := node.seen(); calls != 1 {
		t.Errorf("the node got %d calls", calls)
	}
}

// Credentials that expire during a watch may have been renewed, so the watch is opened again. Revoked ones end it.
func TestWatchIsOpenedAgainAfterItsCredentialsExpired(t *testing.T) {
	var starts atomic.Uint64
	node := startNode(t, &fakeNode{watch: func(_ *pb.WatchDeploymentsRequest, stream pb.DeploymentService_WatchDeploymentsServer) error {
		if index := starts.Add(1); index <= 2 {
			if err := stream.Send(&pb.WatchDeploymentsResponse{Index: index}); err != nil {
				return err
			}
		}
		return status.Error(codes.Unauthenticated, "the token has expired")
	}})
	c := newTestClient(t, Config{Addresses: []string{node.address}})
	received := 0
	err := connection.Each(c.WatchDeployments(withDeadline(t, time.Minute), &pb.WatchDeploymentsRequest{}), func(*pb.WatchDeploymentsResponse) error {
		received++
		return nil
	})
	if !errors.Is(err, ErrRefused) || received != 2 {
		t.Errorf("%d messages, %v", received, err)
	}
}

// Log entry 8 has three events, and only the last carries its index. Each stream delivers one more event than the previous
// one. The event of entry 10 is not a duplicate, although its sequence number is lower.
func TestWatchRepeatsNoEventOfALogEntry(t *testing.T) {
	history := []*pb.WatchDeploymentsResponse{
		{Index: 7, Event: &pb.AuditRecord{Index: 7, Sequence: 1}},
		{Index: 7, Event: &pb.AuditRecord{Index: 8, Sequence: 2}},
		{Index: 7, Event: &pb.AuditRecord{Index: 8, Sequence: 3}},
		{Index: 8, Event: &pb.AuditRecord{Index: 8, Sequence: 4}},
		{Index: 9, Event: &pb.AuditRecord{Index: 9, Sequence: 5}},
		{Index: 10, Event: &pb.AuditRecord{Index: 10, Sequence: 2}},
		{Index: 11, Event: &pb.AuditRecord{Index: 11, Sequence: 6}},
	}
	var starts atomic.Int32
	node := startNode(t, &fakeNode{watch: func(request *pb.WatchDeploymentsRequest, stream pb.DeploymentService_WatchDeploymentsServer) error {
		for _, m := range history[:min(int(starts.Add(1)), len(history))] {
			if m.GetEvent().GetIndex() <= request.GetAfterIndex() {
				continue
			}
			if err := stream.Send(m); err != nil {
				return err
			}
		}
		return status.Error(codes.Unavailable, "shutting down")
	}})
	c := newTestClient(t, Config{Addresses: []string{node.address}})
	var got []uint64
	err := connection.Each(c.WatchDeployments(withDeadline(t, time.Minute), &pb.WatchDeploymentsRequest{}), func(m *pb.WatchDeploymentsResponse) error {
		got = append(got, m.GetEvent().GetSequence())
		if m.GetIndex() == 11 {
			return errEnough
		}
		return nil
	})
	if !errors.Is(err, errEnough) || !slices.Equal(got, []uint64{1, 2, 3, 4, 5, 2, 6}) {
		t.Errorf("received %v: %v", got, err)
	}
}

func TestWatchLeavesANodeWithoutQuorum(t *testing.T) {
	var opened atomic.Pointer[fakeNode] // the first node that is asked has no quorum
	var addresses []string
	for range 2 {
		node := &fakeNode{}
		node.watch = func(request *pb.WatchDeploymentsRequest, stream pb.DeploymentService_WatchDeploymentsServer) error {
			opened.CompareAndSwap(nil, node)
			if opened.Load() == node {
				return noLeader("")
			}
			return stream.Send(&pb.WatchDeploymentsResponse{Heartbeat: request.GetHeartbeats()})
		}
		addresses = append(addresses, startNode(t, node).address)
	}
	c := newTestClient(t, Config{Addresses: addresses})
	for m, err := range c.WatchDeployments(withDeadline(t, 30*time.Second), &pb.WatchDeploymentsRequest{Heartbeats: true}) {
		if !m.GetHeartbeat() {
			t.Errorf("%v, %v", m, err)
		}
		break
	}
}
