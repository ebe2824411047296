package cluster

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const (
	// removalMarker is an empty file that keeps a removed node fenced across restarts.
	removalMarker        = "removed"
	removalNotice        = "this node was removed from the cluster; restart it to let it join again"
	removalCheckInterval = time.Second
	// stableContactChecks is how many consecutive checks must find a leader before the contact counts as restored.
	stableContactChecks = 3
)

// fence keeps a removed node from serving layers. It survives a restart.
type fence struct {
	directory string
	log       *slog.Logger
	raised    atomic.Bool
}

func openFence(directory string, log *slog.Logger) *fence {
	f := &fence{directory: directory, log: log}
	f.raised.Store(f.hasMarker())
	return f
}

func (f *fence) markerPath() string { return filepath.Join(f.directory, removalMarker) }

// hasMarker fails closed.
func (f *fence) hasMarker() bool {
	_, err := os.Stat(f.markerPath())
	return !errors.Is(err, fs.ErrNotExist)
}

func (f *fence) raise() {
	defer f.raised.Store(true)
	if f.hasMarker() {
		return
	}
	if err := durable.WriteFile(f.markerPath(), nil); err != nil {
		f.log.Warn("the removal of this node cannot be stored", "error", err)
	}
}

func (f *fence) lift() error {
	if err := errors.Join(os.RemoveAll(f.markerPath()), durable.SyncDirectory(f.directory)); err != nil {
		return err
	}
	f.raised.Store(false)
	return nil
}

// Fenced reports whether an operator removed this node, and it has not rejoined and caught up since. It cannot learn of
// withdrawals, so it must serve no layers (I26).
func (n *Node) Fenced() bool { return n.fence.raised.Load() }

// explainAbsence tells a caller why it is not in the configuration. Only an established leader knows.
func (n *Node) explainAbsence(response *pb.GetPeerStateResponse, caller string) {
	if response.GetKnowsCaller() || n.leading.Load() == nil {
		return
	}
	state := n.store.State()
	response.CallerRemoved = state.NodeRemoved(caller)
	response.CallerExpired = !response.GetCallerRemoved()
}

// watchRemoval checks this node's membership with the leader whenever Raft is silent, because a removed node gets no
// messages.
func (n *Node) watchRemoval(ctx context.Context) error {
	contactChecks := 0
	var readmitted *fsm.State
	for clock.Sleep(ctx, removalCheckInterval) {
		if !n.Status().HasQuorum {
			contactChecks = 0
			readmitted = nil
			if err := n.checkMembership(ctx); err != nil {
				return err
			}
			continue
		}
		n.cutOffChecks.Store(0)
		if !n.removed.Load() && !n.splitBrainFenced.Load() {
			n.waitReason.set("")
		}
		// A late heartbeat from before the removal may come once.
		contactChecks++
		if contactChecks >= stableContactChecks && n.removed.Swap(false) {
			n.log.Info("this node is in the cluster again")
		}
		if n.Fenced() {
			readmitted = n.unfenceIfCaughtUp(ctx, readmitted)
		}
	}
	return nil
}

// checkMembership fences this node if it was removed, and rejoins if it expired.
func (n *Node) checkMembership(ctx context.Context) error {
	if n.removed.Load() {
		n.fence.raise() // in case the marker could not be written
		return nil
	}
	replies, err := n.pollPeers(ctx)
	if err != nil {
		return err
	}
	leader := n.leaderAmong(replies)
	if leader.GetKnowsCaller() {
		n.cutOffChecks.Add(1)
	} else {
		n.cutOffChecks.Store(0)
	}
	switch {
	case leader.GetCallerRemoved():
		n.fence.raise()
		n.removed.Store(true)
		n.log.Error(removalNotice)
		n.waitReason.set(removalNotice)
	case leader.GetCallerExpired():
		if err := n.joinThrough(ctx, leader); err != nil {
			n.log.Warn("not readmitted yet", "error", err)
		}
	}
	return nil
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
	if err := n.fence.lift(); err != nil {
		n.log.Warn("the readmission of this node cannot be stored", "error", err)
		return readmitted
	}
	n.log.Info("this node has caught up after its removal, and serves layers again")
	return nil
}
