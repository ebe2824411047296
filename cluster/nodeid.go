package cluster

import (
	"fmt"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/identity"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	"github.com/honua-io/honua-gitops/fsm"
)

// resolveNodeID decides which id a node uses. The cluster knows the data directory by its earlier id. With another one the
// node would vote but could never lead. The default id is the host's name, which may have changed, so the earlier id is
// kept. If another id was configured explicitly, resolveNodeID returns an error.
func resolveNodeID(cfg *Config, stored *identity.Identity, disk *storage.Disk) (string, error) {
	known := stored.Lineage().NodeID
	if known == "" && disk.HasState {
		var err error
		known, err = registeredAs(stored.Directory(), disk)
		if err != nil {
			return "", err
		}
	}
	switch {
	case known == "" || known == cfg.NodeID || !disk.HasState:
		return cfg.NodeID, nil
	case cfg.NodeIDDerived:
		cfg.Logger.Warn("this host has another name than before: the node keeps the id of its data directory; set Cluster.NodeId to it",
			"component", "cluster", "node_id", known, "host", cfg.NodeID)
		return known, nil
	}
	return "", fmt.Errorf("%w: %s belongs to node %s, and Cluster.NodeId is %s: set it back to %s; for a new node, use an empty Cluster.DataDirectory",
		ErrDataDirectory, cfg.DataDirectory, known, cfg.NodeID, known)
}

// registeredAs finds the node id of a data directory from an older build, which did not store it. It takes the id from the
// directory's latest registration, or else from the list of the cluster's initial members.
func registeredAs(stored identity.Directory, disk *storage.Disk) (string, error) {
	registered, err := readRegistrations(disk)
	if err != nil {
		return "", err
	}
	for _, a := range slices.Backward(registered) {
		if a.incarnation == stored.Incarnation {
			return a.node, nil
		}
	}
	for id, incarnation := range stored.Founders {
		if incarnation == stored.Incarnation {
			return id, nil
		}
	}
	return "", nil
}

// LastSettingsDigest returns the digest of the settings file with which this node ran before, or "". It reads the newest
// snapshot and the whole log, and must be called before Run.
func (n *Node) LastSettingsDigest() (string, error) {
	if !n.disk.HasState {
		return "", nil
	}
	registered, err := readRegistrations(n.disk)
	for _, a := range slices.Backward(registered) {
		if a.incarnation == n.Incarnation() && a.settingsDigest != "" {
			return a.settingsDigest, nil
		}
	}
	return "", err
}

// registration is a node's record as the log has it, with the digest of the settings that the node last reported.
type registration struct{ node, incarnation, grpc, settingsDigest string }

// readRegistrations returns the registrations in the newest snapshot and the log of a data directory, the oldest first.
func readRegistrations(disk *storage.Disk) ([]registration, error) {
	registered, err := snapshotRegistrations(disk.Snapshots)
	if err != nil {
		return nil, err
	}
	first, err := disk.Log.FirstIndex()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDataDirectory, err)
	}
	last, err := disk.Log.LastIndex()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDataDirectory, err)
	}
	for index := max(first, 1); index <= last; index++ {
		var entry raft.Log
		if err := disk.Log.GetLog(index, &entry); err != nil || entry.Type != raft.LogCommand {
			continue // a gap that an installed snapshot left, or nothing of the state machine's
		}
		_, payload, _ := fsm.Peek(entry.Data) // an entry that cannot be read has no payload
		if r := payload.GetRegisterNode(); r != nil {
			registered = append(registered, registration{node: r.GetNodeId(), incarnation: r.GetIncarnation(), grpc: r.GetGrpcAddress()})
		}
		for i, a := range registered {
			if seen := payload.GetObserveNode(); seen.GetAvailable() && seen.GetIncarnation() == a.incarnation {
				registered[i].settingsDigest = seen.GetSettingsDigest()
			}
		}
	}
	return registered, nil
}

func snapshotRegistrations(snapshots raft.SnapshotStore) (registered []registration, err error) {
	found, err := snapshots.List()
	if err != nil || len(found) == 0 {
		return nil, err
	}
	_, content, err := snapshots.Open(found[0].ID)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDataDirectory, err)
	}
	defer func() { _ = content.Close() }() // it was only read
	state, err := fsm.ReadSnapshot(content)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDataDirectory, err)
	}
	for record := range state.Nodes() {
		registered = append(registered, registration{record.ID, record.Incarnation, record.GRPCAddress, record.SettingsDigest})
	}
	return registered, nil
}
