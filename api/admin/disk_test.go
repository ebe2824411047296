package admin

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/network/connection"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// hungNode is a node whose disk hangs. It finds that out at its next write, which a probe or a current read causes.
type hungNode struct {
	noticed atomic.Bool
}

func (n *hungNode) DiskError() error {
	if n.noticed.Load() {
		return errors.New("this node's disk hangs")
	}
	return nil
}

func (n *hungNode) ProbeDisk(context.Context) error {
	n.noticed.Store(true)
	return n.DiskError()
}

func (*hungNode) DiskSlow() bool { return false }

func (n *hungNode) Linearize(ctx context.Context) (*fsm.State, error) {
	n.noticed.Store(true)
	<-ctx.Done()
	return nil, ctx.Err()
}

func serveHung(t *testing.T) *api {
	t.Helper()
	node := &hungNode{}
	return serve(t, func(c *Config) {
		c.DiskGuard = node
		c.Reader = node
	})
}

func wantDiskRefusal(t *testing.T, call string, err error) {
	t.Helper()
	if got := clientErrorOf(t, err); got.code != codes.Unavailable || got.reason != "DISK_HANGS" || got.metadata[metaOutcome] != outcomeNotExecuted {
		t.Errorf("%s: %+v", call, got)
	}
}

func TestNodeNoticesItsHungDiskDuringACall(t *testing.T) {
	for name, call := range map[string]func(*api) error{
		"drift": func(a *api) error {
			_, err := a.environments.CheckDrift(t.Context(), &pb.CheckDriftRequest{Environment: "development"})
			return err
		},
		"lookup": func(a *api) error {
			_, err := a.deployments.RetryDeployment(t.Context(), &pb.RetryDeploymentRequest{Id: "newer-than-this-node"})
			return err
		},
		"transfer": func(a *api) error {
			_, err := a.clusters.TransferLeadership(t.Context(), &pb.TransferLeadershipRequest{})
			return err
		},
		"save": func(a *api) error {
			_, err := must(a.clusters.SaveSnapshot(t.Context(), &pb.SaveSnapshotRequest{}))(t).Recv()
			return err
		},
		"restore": func(a *api) error {
			_, err := must(a.clusters.RestoreSnapshot(t.Context()))(t).CloseAndRecv()
			return err
		},
	} {
		wantDiskRefusal(t, name, call(serveHung(t)))
	}
}

func TestHungNodeEndsWatchesAndRefusesChanges(t *testing.T) {
	node := &hungNode{}
	a := serve(t, func(c *Config) { c.DiskGuard = node })
	watch := must(a.environments.WatchEnvironments(t.Context(), &pb.WatchEnvironmentsRequest{Name: "development"}))(t)
	must(watch.Recv())(t)
	node.noticed.Store(true)
	_, err := watch.Recv()
	wantDiskRefusal(t, "watch", err)

	before := a.state().Index()
	_, err = a.environments.PauseEnvironment(t.Context(), &pb.PauseEnvironmentRequest{Environment: "development", Reason: "test"})
	wantDiskRefusal(t, "pause", err)
	if a.state().Index() != before {
		t.Error("I3: a change that was reported as not executed is in the log")
	}
	must(a.clusters.GetStatus(t.Context(), &pb.GetStatusRequest{}))(t)
	must(a.environments.ListEnvironments(t.Context(), &pb.ListEnvironmentsRequest{Consistency: pb.Consistency_CONSISTENCY_STALE}))(t)
}

// slowNode is a follower whose disk is slow if it says so.
type slowNode struct {
	Membership
	hungNode
	slow bool
}

func (n *slowNode) DiskSlow() bool { return n.slow }

func (*slowNode) Status() Status { return Status{LeaderID: "n2", LeaderAddress: "127.0.0.2:7700"} }

func TestSlowFollowerRecommendsTheLeader(t *testing.T) {
	for slow, want := range map[bool][]string{true: {"127.0.0.2:7700"}, false: nil} {
		a := serve(t, func(c *Config) {
			node := &slowNode{Membership: c.Membership, slow: slow}
			c.Membership = node
			c.DiskGuard = node
		})
		var trailer metadata.MD
		request := &pb.PauseEnvironmentRequest{Environment: "development", Reason: "test"}
		must(a.environments.PauseEnvironment(t.Context(), request, grpc.Trailer(&trailer)))(t)
		if got := trailer.Get(connection.PreferTrailer); !slices.Equal(got, want) {
			t.Errorf("slow %t: the trailer is %q", slow, got)
		}
	}
}
