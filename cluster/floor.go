package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// floorBackupBackoff is the time between two attempts at the backup that precedes format.Floor. Each may fill the disk
// for a moment.
const floorBackupBackoff = 30 * time.Second

// hasFloor reports whether a state has a format in which a cluster can run.
func hasFloor(state *fsm.State) bool { return state.FormatEnabled(format.Floor) }

// upgradeStoredState saves a backup of a state that an earlier release has left, and then enables format.Floor. The
// term's barrier has already applied that release's entries, by their own rules. While the backup fails,
// upgradeStoredState tries it again, until an operator enables the format without one.
func (n *Node) upgradeStoredState(ctx context.Context, term Term) error {
	defer n.floorBackupError.Store(nil)
	for state := n.store.State(); !hasFloor(state); state = n.store.State() {
		err := n.cfg.BackUpBeforeUpgrade(ctx, state)
		if err == nil {
			return n.raiseToFloor(ctx, term.Number, nil)
		}
		if ctx.Err() != nil {
			return err
		}
		n.floorBackupError.Store(new(err.Error()))
		n.log.Error("the stored state is not upgraded, because its backup failed", "format", state.Meta().Format, "error", err)
		wait, cancel := context.WithTimeout(ctx, floorBackupBackoff)
		_, _ = n.store.Until(wait, hasFloor) // the loop looks at the state again
		cancel()
	}
	return nil
}

// UpgradeBackupError returns why this leader could not save the backup that precedes the upgrade of the stored state,
// or "".
func (n *Node) UpgradeBackupError() string {
	if cause := n.floorBackupError.Load(); cause != nil {
		return *cause
	}
	return ""
}

// raiseToFloor enables format.Floor, whether the other nodes run or not. It can be repeated after any of its entries.
//
// The state machine enables only a format that is on record for every node, so raiseToFloor first records it as the
// least that each node needs from now on. A command of its own would halt the release that introduced the format, to
// which any node may still go back. A node that returns with an even older release halts when the format is enabled.
func (n *Node) raiseToFloor(ctx context.Context, term uint64, caller *pb.Caller) error {
	for node := range n.store.State().Nodes() {
		if node.Format >= format.Floor {
			continue
		}
		err := n.proposeInTerm(ctx, term, &pb.Payload{Command: &pb.Payload_ObserveNode{ObserveNode: &pb.ObserveNode{
			NodeId: node.ID, Incarnation: node.Incarnation, Version: node.Version, SettingsDigest: node.SettingsDigest,
			Available: true, // or the format is not recorded; the control loop then corrects it
			Format:    format.Floor,
		}}})
		if err != nil {
			return err
		}
	}
	result, err := n.Propose(ctx, raiseFormatCommand(term, format.Floor, caller))
	if err != nil || hasFloor(n.store.State()) { // an operator may have been faster
		return err
	}
	return result.Err()
}

// awaitFloor waits until the leader has enabled format.Floor. It fails at once if that needs an operator.
func (n *Node) awaitFloor(ctx context.Context) error {
	for {
		changed := n.store.Changed()
		if hasFloor(n.store.State()) {
			return nil
		}
		if n.leading.Load() == nil {
			return ErrNotLeader
		}
		if cause := n.UpgradeBackupError(); cause != "" {
			return fmt.Errorf("%w: %s: fix that, or run honua cluster finish-upgrade to upgrade without a backup", errNotUpgraded, cause)
		}
		if !n.awaitChange(ctx, changed) {
			return ErrNoLeader
		}
	}
}

// awaitReadable holds back the leader's linearizable reads until format.Floor is enabled, so that nobody derives a command
// from an earlier format. If the backup has failed, commands are refused anyway, and an operator may want to save one.
func (n *Node) awaitReadable(ctx context.Context) error {
	if err := n.awaitFloor(ctx); !errors.Is(err, errNotUpgraded) {
		return err
	}
	return nil
}

// admitBelowFloor holds back every command until format.Floor is enabled, except those with which the leader founds a
// cluster or enables the format. term is 0 unless the command is the leader's own.
func (n *Node) admitBelowFloor(ctx context.Context, data []byte, term uint64) error {
	if hasFloor(n.store.State()) {
		return nil
	}
	_, payload, _ := fsm.Peek(data) // the dry run refuses an entry that cannot be read
	switch payload.GetCommand().(type) {
	case *pb.Payload_InitCluster, *pb.Payload_Pause, *pb.Payload_ObserveNode, *pb.Payload_RaiseFormat:
		if term != 0 {
			return nil
		}
	}
	return n.awaitFloor(ctx)
}
