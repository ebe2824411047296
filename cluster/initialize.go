package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"uuid"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// initAndRegister makes the first entries of a new cluster, or upgrades the state of an old one, and registers this node.
func (n *Node) initAndRegister(ctx context.Context, term Term) error {
	if err := n.initialise(ctx, term); err != nil {
		return err
	}
	if err := n.upgradeStoredState(ctx, term); err != nil {
		return fmt.Errorf("upgrading the stored state: %w", err)
	}
	// A removal is recorded before the node leaves the configuration, and the node can win an election in between.
	// Registering would erase that record, and the operator's retry would then succeed without removing anything (I3).
	if n.store.State().NodeRemoved(n.cfg.NodeID) {
		return nil
	}
	return n.handleJoin(ctx, n.joinRequest())
}

// initialise makes the first entries of a new cluster. No node is admitted meanwhile, because only a cluster without
// nodes can begin with the newest format.
func (n *Node) initialise(ctx context.Context, term Term) error {
	if err := n.membership.Lock(ctx); err != nil {
		return err
	}
	defer n.membership.Unlock()
	if n.store.State().Meta().ClusterID == "" {
		settings := &pb.SettingsValue{}
		digest := ""
		if n.cfg.InitialSettings != nil {
			settings, digest = n.cfg.InitialSettings()
		}
		err := n.proposeInTerm(ctx, term.Number, &pb.Payload{Command: &pb.Payload_InitCluster{InitCluster: &pb.InitCluster{
			ClusterId: cmp.Or(n.identity.Lineage().ClusterID, uuid.New().String()), ClusterName: n.cfg.ClusterName, Settings: settings, SettingsDigest: digest,
		}}})
		if err != nil {
			return fmt.Errorf("initialising the cluster: %w", err)
		}
	}
	for range n.store.State().Nodes() {
		return nil // the cluster is not new
	}
	if err := n.initPause(ctx, term); err != nil {
		return fmt.Errorf("beginning paused: %w", err)
	}
	if err := n.initFormat(ctx, term); err != nil {
		return fmt.Errorf("beginning with the newest format: %w", err)
	}
	if err := n.initSettings(ctx, term); err != nil {
		return fmt.Errorf("beginning with all settings: %w", err)
	}
	return nil
}

// initPause pauses a new cluster before it has a node that could stage anything.
func (n *Node) initPause(ctx context.Context, term Term) error {
	state := n.store.State()
	// A cluster that replaces one whose Raft log was lost knows nothing of earlier rollbacks. It starts paused, because
	// it could otherwise redeploy a version that somebody had rolled back.
	paused := n.cfg.StartPaused || n.replacesLostCluster.Load()
	if !paused || state.Meta().Freeze != nil {
		return nil
	}
	return n.proposeInTerm(ctx, term.Number, &pb.Payload{Command: &pb.Payload_Pause{Pause: &pb.PauseCommand{All: true, Reason: fsm.StartPausedReason}}})
}

// initFormat enables the newest format that all initial voters support. Once nodes are registered, only an upgrade raises
// the format.
func (n *Node) initFormat(ctx context.Context, term Term) error {
	first := max(n.identity.Lineage().FirstFormat, format.Floor)
	if n.store.State().FormatEnabled(first) {
		return nil
	}
	result, err := n.Propose(ctx, raiseFormatCommand(term.Number, first, nil))
	return errors.Join(err, result.Err())
}

// initSettings completes the settings of a new cluster with those that the first format does not know. Otherwise its first
// deployments could begin before the leader has followed the nodes' files, and pass a gate between environments.
func (n *Node) initSettings(ctx context.Context, term Term) error {
	if n.cfg.FullSettings == nil {
		return nil
	}
	settings, digest := n.cfg.FullSettings()
	if digest == n.store.State().Settings().FileDigest {
		return nil
	}
	return n.proposeInTerm(ctx, term.Number, &pb.Payload{Command: &pb.Payload_SetSettings{SetSettings: &pb.SetSettings{
		Settings: settings, FileDigest: digest, Supporters: []string{n.cfg.NodeID}, Reason: "the cluster begins with the file of its first leader",
	}}})
}
