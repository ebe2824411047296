package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/gossip"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const (
	joinTimeout = 5 * time.Second
	joinBackoff = 500 * time.Millisecond
)

// registerSelf registers this process's addresses and version, once after each start. That also rejoins the cluster if
// the node was removed while it was down.
func (n *Node) registerSelf(ctx context.Context) error {
	n.awaitCluster(ctx)
	for {
		err := n.tryRegisterSelf(ctx)
		if err == nil {
			return n.watchRemoval(ctx)
		}
		if errors.Is(peerError(err, true), errCopy) { // it would serve outdated layers, and compete for its name in gossip
			return n.clones.Retire("the cluster has replaced it with another data directory")
		}
		if ctx.Err() == nil {
			n.log.Debug("not registered yet", "error", err)
			if _, err := n.pollPeers(ctx); err != nil {
				return err
			}
		}
		if !clock.Sleep(ctx, joinBackoff) {
			return nil
		}
	}
}

// awaitCluster waits until this node has received the state. If the leader removed the node right after it joined, nobody
// sends any state, so the node requests to join again.
func (n *Node) awaitCluster(ctx context.Context) {
	for n.clusterID() == "" && ctx.Err() == nil {
		wait, cancel := context.WithTimeout(ctx, joinTimeout)
		_, err := n.store.Until(wait, func(s *fsm.State) bool { return s.Meta().ClusterID != "" })
		cancel()
		if err == nil {
			return
		}
		if leader := n.fetchLeaderState(ctx); excludesCaller(leader) {
			err := n.joinThrough(ctx, leader)
			n.log.Warn("this node was removed before it received any entry; rejoining", "leader", leader.GetNodeId(), "error", err)
		}
	}
}

func (n *Node) tryRegisterSelf(ctx context.Context) error {
	if _, self := n.group.Leader(); self {
		return n.handleJoin(ctx, n.joinRequest())
	}
	if id, _ := n.group.Leader(); id != "" {
		own := n.peerState(n.cfg.NodeID, n.Incarnation())
		return n.joinThrough(ctx, own)
	}
	err := ErrNoLeader
	for _, reply := range n.fetchPeerStates(ctx) {
		if err = n.joinThrough(ctx, reply); err == nil {
			return nil
		}
	}
	return err
}

// cutOff reports whether there is a leader that does not reach this node, as while the DNS has a pod's earlier address.
// One check is not enough, because it may coincide with the end of an election.
func (n *Node) cutOff() bool {
	id, _ := n.group.Leader()
	return id == "" && n.cutOffChecks.Load() > 1
}

// excludesCaller reports whether a leader has responded that this node is not in its configuration.
func excludesCaller(leader *pb.GetPeerStateResponse) bool {
	return leader != nil && !leader.GetKnowsCaller()
}

// pollPeers fetches the peers' states while there is no leader, and updates the wait reason. It returns errCopy if this
// process is a clone, and errOldRelease if it cannot run beside a peer.
func (n *Node) pollPeers(ctx context.Context) (peerStates, error) {
	responses := n.fetchPeerStates(ctx)
	if err := n.checkPeerReleases(responses); err != nil {
		return nil, err
	}
	replies, err := n.clones.CheckSelf(responses)
	if err == nil && len(replies) == len(responses) && n.group.Enabled() && !n.splitBrainFenced.Load() {
		n.waitReason.set("%s", n.explainNoLeader(replies))
	}
	return replies, err
}

// fetchLeaderState returns the leader's view of this node, which is authoritative, or nil if no leader of this cluster
// responds.
func (n *Node) fetchLeaderState(ctx context.Context) *pb.GetPeerStateResponse {
	return n.leaderAmong(n.fetchPeerStates(ctx))
}

func (n *Node) leaderAmong(replies peerStates) *pb.GetPeerStateResponse {
	own := n.clusterID()
	for _, reply := range replies {
		if reply.GetLeaderId() == reply.GetNodeId() && (own == "" || reply.GetClusterId() == own) {
			return reply
		}
	}
	return nil
}

// joinThrough sends a request to join to the leader that a peer has named.
func (n *Node) joinThrough(ctx context.Context, peer *pb.GetPeerStateResponse) error {
	if peer.GetLeaderGrpcAddress() == "" {
		return ErrNoLeader
	}
	conn, err := n.peers.Conn(peer.GetLeaderId(), peer.GetLeaderGrpcAddress())
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	_, err = pb.NewPeerServiceClient(conn).Join(ctx, n.joinRequest())
	return err
}

// joinRequest describes this node to the leader.
func (n *Node) joinRequest() *pb.JoinRequest {
	// After a recovery on a read replica, that node is the only voter. It gives up its vote at a later start or election.
	onlyVoter := !n.group.Abstains() && slices.Equal(n.group.Voters(), []string{n.cfg.NodeID})
	return &pb.JoinRequest{
		NodeId: n.cfg.NodeID, Incarnation: n.Incarnation(), RaftAddress: n.cfg.RaftAdvertise,
		GrpcAddress: n.cfg.GRPCAdvertise, HttpAddress: n.cfg.HTTPAdvertise, GossipAddress: n.cfg.GossipAdvertise,
		Voter: n.cfg.Voter || onlyVoter, Version: n.cfg.Version, ClusterName: n.cfg.ClusterName, ClusterId: n.clusterID(),
		Format: fsm.FormatVersion, OldestFormat: fsm.OldestFormat, RecoveryId: n.Recovery(), WasMember: n.wasMember,
	}
}

// handleJoin adds a node to the cluster, if it belongs there.
func (n *Node) handleJoin(ctx context.Context, r *pb.JoinRequest) error {
	if err := n.awaitFloor(ctx); err != nil {
		return err
	}
	if err := n.checkJoin(r); err != nil {
		return err
	}
	return n.membership.Join(ctx, r)
}

// checkIncarnation refuses a data directory that may not replace the one on record. The refusal can be final, so it must
// not come from a deposed leader, whose record may be outdated.
func (n *Node) checkIncarnation(ctx context.Context, r *pb.JoinRequest) error {
	refusal := n.clones.CheckJoin(ctx, r)
	if refusal == nil {
		return nil
	}
	if _, err := n.reads.LeaderIndex(ctx); err != nil {
		return err
	}
	return refusal
}

func (n *Node) checkJoin(r *pb.JoinRequest) error {
	if r.GetClusterName() != n.cfg.ClusterName {
		return fmt.Errorf("%w: %s belongs to cluster %q, this is %q", errForeignCluster, r.GetNodeId(), r.GetClusterName(), n.cfg.ClusterName)
	}
	if id := n.clusterID(); r.GetClusterId() != "" && r.GetClusterId() != id {
		return fmt.Errorf("%w: the data directory of %s belongs to cluster %s, this is %s", errForeignCluster, r.GetNodeId(), r.GetClusterId(), id)
	}
	if n.joinsFromOtherTimeline(r) {
		return fmt.Errorf("%w: %s has a log from before a recovery: stop it and run there: %s", errOtherHistory, r.GetNodeId(), rejoinCommand)
	}
	if !gossip.ValidName(r.GetNodeId()) || r.GetIncarnation() == "" || r.GetRaftAddress() == "" || r.GetGrpcAddress() == "" {
		return fmt.Errorf("%w: the request to join is incomplete", ErrUnapplicable)
	}
	if err := checkFormat(n.store.State().Meta().Format, r.GetFormat(), r.GetOldestFormat()); err != nil {
		return fmt.Errorf("%w: %s is %s", err, r.GetNodeId(), orUnknown(r.GetVersion()))
	}
	return nil
}

// joinsFromOtherTimeline reports whether a node that is not in the configuration has the log of another timeline. Its
// entries can have the same indexes and terms as those here, and raft would take them for the same. A node in the
// configuration is not checked, because an older build that does not record recoveries may have admitted it.
func (n *Node) joinsFromOtherTimeline(r *pb.JoinRequest) bool {
	if r.GetClusterId() == "" || r.GetRecoveryId() == n.Recovery() {
		return false
	}
	return !n.group.IsMember(raft.ServerID(r.GetNodeId())) || !n.knowsIncarnation(r.GetNodeId(), r.GetIncarnation())
}
