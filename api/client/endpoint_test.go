package client

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// busyNode refuses the first read as overloaded, and holds transfers and watches until finish is closed.
type busyNode struct {
	*fakeNode

	arrived, finish chan struct{}
}

func startBusyNode(t *testing.T) (*busyNode, *Client) {
	t.Helper()
	n := &busyNode{arrived: make(chan struct{}, 2), finish: make(chan struct{})}
	hold := func(ctx context.Context) error {
		n.arrived <- struct{}{}
		select {
		case <-n.finish:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	var refused atomic.Bool
	n.fakeNode = startNode(t, &fakeNode{
		transfer: hold,
		list: func(context.Context) (*pb.ListDeploymentsResponse, error) {
			if refused.CompareAndSwap(false, true) {
				return nil, answer(codes.ResourceExhausted, "overloaded", "busy", map[string]string{"outcome": "not_executed"})
			}
			return &pb.ListDeploymentsResponse{}, nil
		},
		watch: func(_ *pb.WatchDeploymentsRequest, stream pb.DeploymentService_WatchDeploymentsServer) error {
			if err := hold(stream.Context()); err != nil {
				return err
			}
			return stream.Send(&pb.WatchDeploymentsResponse{Index: 1})
		},
	})
	return n, newTestClient(t, Config{Addresses: []string{n.address}, AttemptTimeout: time.Minute})
}

// retireDuring starts a call, and makes a read beside it that retires their connection.
func (n *busyNode) retireDuring(ctx context.Context, t *testing.T, c *Client, call func() error) (retired *grpc.ClientConn, result <-chan error) {
	t.Helper()
	done := make(chan error, 1)
	go func() { done <- call() }()
	select {
	case <-n.arrived:
	case err := <-done:
		t.Fatalf("the call did not reach the node: %v", err)
	}
	node := c.pool.endpoints[0]
	conn, err := node.acquire()
	if err != nil {
		t.Fatal(err)
	}
	node.release(conn)
	if _, err := c.Deployments().ListDeployments(ctx, &pb.ListDeploymentsRequest{}); err != nil {
		t.Fatal(err)
	}
	return conn, done
}

func heldCalls() map[string]func(context.Context, *Client) error {
	return map[string]func(context.Context, *Client) error{
		"unary": func(ctx context.Context, c *Client) error {
			_, err := c.Cluster().TransferLeadership(ctx, &pb.TransferLeadershipRequest{})
			return err
		},
		"stream": func(ctx context.Context, c *Client) error {
			ctx, cancel := context.WithCancel(ctx)
			defer cancel()
			stream, err := c.Deployments().WatchDeployments(ctx, &pb.WatchDeploymentsRequest{})
			if err != nil {
				return err
			}
			_, err = stream.Recv()
			return err
		},
	}
}

func TestRetiredConnectionClosesAfterItsLastCall(t *testing.T) {
	for name, call := range heldCalls() {
		t.Run(name, func(t *testing.T) {
			ctx := withDeadline(t, 30*time.Second)
			node, c := startBusyNode(t)
			conn, result := node.retireDuring(ctx, t, c, func() error { return call(ctx, c) })
			close(node.finish)
			if err := wait.Receive(t, result); err != nil {
				t.Fatalf("the retry of another call broke this one: %v", err)
			}
			for state := conn.GetState(); state != connectivity.Shutdown; state = conn.GetState() {
				if !conn.WaitForStateChange(ctx, state) {
					t.Fatal("the retired connection stays open")
				}
			}
		})
	}
}

func TestCloseEndsCallsOnRetiredConnections(t *testing.T) {
	for name, call := range heldCalls() {
		t.Run(name, func(t *testing.T) {
			ctx := withDeadline(t, 30*time.Second)
			node, c := startBusyNode(t)
			_, result := node.retireDuring(ctx, t, c, func() error { return call(ctx, c) })
			c.Close()
			if err := wait.Receive(t, result); err == nil || ctx.Err() != nil {
				t.Errorf("the call ended with %v, and its context with %v", err, ctx.Err())
			}
		})
	}
}

func TestCallsAfterCloseAreRefused(t *testing.T) {
	for name, call := range heldCalls() {
		t.Run(name, func(t *testing.T) {
			node, c := startBusyNode(t)
			close(node.finish)
			c.Close()
			err := call(withDeadline(t, 30*time.Second), c)
			if !errors.Is(err, ErrClosed) || OutcomeOf(err) != NotExecuted || len(node.arrived) > 0 {
				t.Errorf("%v, and %d calls reached the node", err, len(node.arrived))
			}
		})
	}
}

func TestCloseEndsAWatch(t *testing.T) {
	node := startNode(t, &fakeNode{watch: func(_ *pb.WatchDeploymentsRequest, stream pb.DeploymentService_WatchDeploymentsServer) error {
		if err := stream.Send(&pb.WatchDeploymentsResponse{Index: 1}); err != nil {
			return err
		}
		<-stream.Context().Done()
		return nil
	}})
	c := newTestClient(t, Config{Addresses: []string{node.address}})
	var last error
	for _, last = range c.WatchDeployments(withDeadline(t, 30*time.Second), &pb.WatchDeploymentsRequest{}) {
		c.Close()
	}
	if !errors.Is(last, ErrClosed) {
		t.Errorf("the watch ended with %v", last)
	}
}
