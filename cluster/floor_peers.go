package cluster

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/cluster/internal/identity"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// floorRelease is the release that introduced format.Floor.
const floorRelease = "0.13"

// CheckPeerReleases returns errOldRelease if a peer runs an older release in a format before format.Floor. Call it
// before Open. It only reads the data directory, so that the older release finds that as it has left it.
//
// It passes a directory that it cannot read, which Open reports. The running node repeats the check, also with the
// peers that only gossip knows.
func CheckPeerReleases(ctx context.Context, cfg Config) error {
	cfg = cfg.withDefaults()
	stored, err := identity.Read(cfg.DataDirectory)
	if err != nil || stored.Lineage().FirstFormat >= format.Floor {
		return nil //nolint:nilerr // see above
	}
	var logged uint32
	err = storage.ReadLog(cfg.DataDirectory, func(log raft.LogStore) { logged = loggedFormat(log) })
	if err != nil || logged >= format.Floor {
		return nil //nolint:nilerr // see above
	}
	starts, err := identity.OpenStarts(cfg.DataDirectory, stored.Directory().Incarnation, cfg.Logger)
	if err != nil {
		return err
	}
	replies, err := fetchSurvivorStates(ctx, &cfg, cfg.NodeID, starts.Addresses())
	if err != nil {
		return err
	}
	return checkPeerReleases(stored.Directory().ClusterID, logged, replies)
}

// checkPeerReleases is CheckPeerReleases for a running node.
func (n *Node) checkPeerReleases(replies peerStates) error {
	state := n.store.State()
	known := max(n.loggedFormat, n.identity.Lineage().FirstFormat)
	if state.Index() > 0 {
		known = max(known, state.Meta().Format)
	}
	return checkPeerReleases(n.clusterID(), known, replies)
}

// checkPeerReleases refuses a peer whose release would keep a cluster in a format before format.Floor. known is the
// newest format of which this node knows that it was enabled, or 0 if its disk does not tell.
func checkPeerReleases(clusterID string, known uint32, replies peerStates) error {
	replies = maps.Clone(replies)
	maps.DeleteFunc(replies, func(_ string, reply *pb.GetPeerStateResponse) bool {
		return clusterID != "" && reply.GetClusterId() != "" && reply.GetClusterId() != clusterID
	})
	enabled := known
	for _, reply := range replies {
		enabled = max(enabled, reply.GetFormat(), reply.GetFirstFormat())
	}
	if enabled >= format.Floor {
		return nil // a release that lacks the format stops itself
	}
	for _, id := range slices.Sorted(maps.Keys(replies)) {
		reply := replies[id]
		// A node that has just started reports an early format, until a leader tells it how much of its log to apply.
		formatIsKnown := known > 0 || reply.GetLeaderId() == id
		lacksFloor := reply.GetNewestFormat() < format.Floor
		staysBelowFloor := reply.GetNewestFormat() < fsm.FormatVersion && reply.GetHasState() && formatIsKnown
		if lacksFloor || staysBelowFloor {
			return fmt.Errorf("%w: %s runs an older release, in a format before %d. Either run %s on every node, and honua cluster finish-upgrade, "+
				"before you install this release; or stop every node, and start them all with this release", errOldRelease, id, format.Floor, floorRelease)
		}
	}
	return nil
}

// loggedFormat returns the newest format that was enabled when one of a log's commands was proposed, or 0 if the log has
// no commands. It stops at the first one that is format.Floor or later.
func loggedFormat(log raft.LogStore) (newest uint32) {
	first, firstErr := log.FirstIndex()
	last, lastErr := log.LastIndex()
	if firstErr != nil || lastErr != nil {
		return 0
	}
	for index := last; index >= max(first, 1) && newest < format.Floor; index-- {
		var entry raft.Log
		if err := log.GetLog(index, &entry); err != nil {
			break // a gap that an installed snapshot has left
		}
		var envelope pb.Envelope
		if entry.Type == raft.LogCommand && proto.Unmarshal(entry.Data, &envelope) == nil {
			newest = max(newest, envelope.GetFormat())
		}
	}
	return newest
}
