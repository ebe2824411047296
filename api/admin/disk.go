package admin

import (
	"context"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/network/connection"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

// diskCheckInterval is how often a waiting read checks whether this node's disk has begun to hang.
const diskCheckInterval = 250 * time.Millisecond

// diskGuard knows when this node's disk hangs. Such a node applies no log entries, so it refuses the calls that need
// them, and the client moves on.
type diskGuard interface {
	DiskError() error
	ProbeDisk(ctx context.Context) error
	DiskSlow() bool
}

// checkDisk returns a refusal if this node's disk is known to hang.
func (c *core) checkDisk() error {
	return c.diskRefusal(c.DiskGuard.DiskError())
}

// probeDisk is like checkDisk, but tries a write, because an idle node does not know yet that its disk hangs. It precedes
// the calls that a client cannot repeat at another node once they have begun.
func (c *core) probeDisk(ctx context.Context) error {
	return c.diskRefusal(c.DiskGuard.ProbeDisk(ctx))
}

// recommendLeader tells the client of a follower with a slow disk where to send its next calls. The follower responds
// to a change only once it has stored it, although the cluster does not wait for that.
func (c *core) recommendLeader(ctx context.Context) {
	if !c.DiskGuard.DiskSlow() {
		return
	}
	if leader := c.Membership.Status().LeaderAddress; leader != "" {
		_ = grpc.SetTrailer(ctx, metadata.Pairs(connection.PreferTrailer, leader)) // it fails only outside of a gRPC call
	}
}

func (c *core) diskRefusal(err error) error {
	if err == nil {
		return nil
	}
	return c.withLeader(&problem{failure: NoQuorum, reason: codeDiskHangs, message: err.Error() + "; ask another node"})
}

// linearize returns a current state (I8), unless that state has revoked the caller's credentials.
func (c *core) linearize(ctx context.Context) (*fsm.State, error) {
	state, err := c.awaitCurrentState(ctx)
	if err != nil {
		return nil, err
	}
	if err := c.checkNotRevoked(ctx); err != nil {
		return nil, err
	}
	return state, nil
}

// awaitCurrentState gives up once another node would serve the caller better.
func (c *core) awaitCurrentState(ctx context.Context) (*fsm.State, error) {
	if err := c.checkUsable(ctx); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	refusal := make(chan error, 1)
	watcher := time.AfterFunc(diskCheckInterval, func() { // most reads end before they need a goroutine
		refusal <- c.awaitUnusable(ctx)
		cancel()
	})
	state, err := c.Reader.Linearize(ctx)
	cancel()
	if watcher.Stop() {
		return state, err
	}
	if refused := <-refusal; refused != nil && err != nil {
		return nil, refused
	}
	return state, err
}

// awaitUnusable returns a refusal once a waiting read is better served by another node, or nil when the context ends.
func (c *core) awaitUnusable(ctx context.Context) error {
	for {
		if err := c.checkUsable(ctx); err != nil {
			return err
		}
		if !clock.Sleep(ctx, diskCheckInterval) {
			return nil
		}
		// The read has taken half a second. A link that loses packets, or has just failed, is not reported as failing.
		if status := c.Membership.Status(); failsFast(ctx) && status.LeaderID != status.NodeID {
			return c.cutOffRefusal()
		}
	}
}
