package cluster

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/format"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const (
	// removalMarker is an empty file that keeps a removed node fenced across restarts.
	removalMarker = "removed"
	removalNotice = "this node was removed from the cluster; restart it to let it join again"
	lookInterval  = time.Second
	// steadyLooks in a row make a contact.
	steadyLooks = 3
)

// Fenced reports whether an operator removed this node, and it has not rejoined and caught up since. It cannot learn of
// withdrawals, so it must serve no layers (I26).
func (n *Node) Fenced() bool { return n.fenced.Load() }

// explainAbsence tells a caller why it is not in the configuration. Only an established leader knows.
func (n *Node) explainAbsence(response *pb.GetPeerStateResponse, caller string) {
	if response.GetKnowsCaller() || n.leading.Load() == nil {
		return
	}
	if state := n.store.State(); state.FormatEnabled(format.RecordedRemovals) {
		response.CallerRemoved = state.NodeRemoved(caller)
		response.CallerExpired = !response.GetCallerRemoved()
	}
}

// watchRemoval asks the leader about this node's membership whenever Raft is silent, which it is to a removed node.
func (n *Node) watchRemoval(ctx context.Context) error {
	heard, inTouch := time.Now(), 0
	var readmitted *fsm.State
	for clock.Sleep(ctx, lookInterval) {
		if !n.Status().HasQuorum {
			inTouch = 0
			readmitted = nil
			if err := n.checkMembership(ctx, time.Since(heard)); err != nil {
				return err
			}
			continue
		}
		n.unreached.Store(0)
		if !n.removed.Load() && !n.yielded.Load() {
			n.waitsFor("")
		}
		// A late heartbeat from before the removal may come once.
		inTouch++
		if inTouch >= steadyLooks {
			heard = time.Now()
			if n.removed.Swap(false) {
				n.log.Info("this node is in the cluster again")
			}
		}
		if n.Fenced() {
			readmitted = n.unfenceIfCaughtUp(ctx, readmitted)
		}
	}
	return nil
}

// checkMembership fences this node if it was removed, and asks for admission if it expired.
func (n *Node) checkMembership(ctx context.Context, silence time.Duration) error {
	if n.removed.Load() {
		n.fence() // in case the marker could not be written
		return nil
	}
	replies, err := n.lookAround(ctx)
	if err != nil {
		return err
	}
	leader := n.leaderAmong(replies)
	if leader.GetKnowsCaller() {
		n.unreached.Add(1)
	} else {
		n.unreached.Store(0)
	}
	removed, expired := leader.GetCallerRemoved(), leader.GetCallerExpired()
	if dropped(leader) && leader.GetFormat() < format.RecordedRemovals { // the leader has no record
		expired = !n.cfg.Voter && silence >= n.cfg.NonvoterExpiry*9/10
		removed = !expired
	}
	switch {
	case removed:
		n.fence()
		n.removed.Store(true)
		n.log.Error(removalNotice)
		n.waitsFor(removalNotice)
	case expired:
		if err := n.joinThrough(ctx, leader); err != nil {
			n.log.Warn("not readmitted yet", "error", err)
		}
	}
	return nil
}

func (n *Node) removalMarkerPath() string { return filepath.Join(n.cfg.DataDirectory, removalMarker) }

// hasRemovalMarker fails closed.
func (n *Node) hasRemovalMarker() bool {
	_, err := os.Stat(n.removalMarkerPath())
	return !errors.Is(err, fs.ErrNotExist)
}

func (n *Node) fence() {
	defer n.fenced.Store(true)
	if n.hasRemovalMarker() {
		return
	}
	if err := durable.WriteFile(n.removalMarkerPath(), nil); err != nil {
		n.log.Warn("the removal of this node cannot be stored", "error", err)
	}
}

// unfenceIfCaughtUp lifts the fence once this node serves what was active when it was readmitted. That state is nil at
// first, and is returned for the next call, so that a busy branch does not move the target.
func (n *Node) unfenceIfCaughtUp(ctx context.Context, readmitted *fsm.State) *fsm.State {
	if readmitted == nil {
		ctx, cancel := context.WithTimeout(ctx, joinTimeout)
		defer cancel()
		state, err := n.Linearize(ctx)
		if err != nil || state.Node(n.cfg.NodeID) == nil {
			return nil
		}
		readmitted = state
	}
	if n.cfg.Serves != nil && !n.cfg.Serves(readmitted) {
		return readmitted
	}
	if err := errors.Join(os.RemoveAll(n.removalMarkerPath()), durable.SyncDirectory(n.cfg.DataDirectory)); err != nil {
		n.log.Warn("the readmission of this node cannot be stored", "error", err)
		return readmitted
	}
	n.fenced.Store(false)
	n.log.Info("this node has caught up after its removal, and serves layers again")
	return nil
}
