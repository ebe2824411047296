package cluster

import (
	"context"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const (
	joinTimeout   = 5 * time.Second
	announcePause = 500 * time.Millisecond
)

// announce records the addresses and the version of this process, once after
// each start. It also asks for admission if the node was removed while it did
// not run.
func (n *Node) announce(ctx context.Context) error {
	n.awaitCluster(ctx)
	for {
		err := n.announceOnce(ctx)
		if err == nil {
			return n.watchRemoval(ctx)
		}
		if ctx.Err() == nil {
			n.log.Debug("not announced yet", "error", err)
			if _, err := n.lookAround(ctx); err != nil {
				return err
			}
		}
		if !clock.Sleep(ctx, announcePause) {
			return nil
		}
	}
}

// awaitCluster waits until this node has received the state. If the leader
// removed the node right after its admission, nobody sends any state, so the
// node asks for admission again.
func (n *Node) awaitCluster(ctx context.Context) {
	for n.clusterID() == "" && ctx.Err() == nil {
		wait, cancel := context.WithTimeout(ctx, joinTimeout)
		_, err := n.store.Until(wait, func(s *fsm.State) bool { return s.Meta().ClusterID != "" })
		cancel()
		if err == nil {
			return
		}
		if leader := n.askLeader(ctx); dropped(leader) {
			err := n.joinThrough(ctx, leader)
			n.log.Warn("this node was dropped before it had heard anything: it asked to be admitted again", "leader", leader.GetNodeId(), "error", err)
		}
	}
}

func (n *Node) announceOnce(ctx context.Context) error {
	if _, self := n.group.Leader(); self {
		return n.admit(ctx, n.joinRequest())
	}
	if id, _ := n.group.Leader(); id != "" {
		own := n.peerState(n.cfg.NodeID, n.Incarnation())
		return n.joinThrough(ctx, own)
	}
	err := ErrNoLeader
	for _, reply := range n.askPeers(ctx) {
		if err = n.joinThrough(ctx, reply); err == nil {
			return nil
		}
	}
	return err
}

// cutOff reports whether there is a leader that does not reach this node, as while the DNS has a pod's earlier address.
// One look is not enough, because it may have met the end of an election.
func (n *Node) cutOff() bool {
	id, _ := n.group.Leader()
	return id == "" && n.unreached.Load() > 1
}

// dropped reports whether a leader has answered that this node is not in its configuration.
func dropped(leader *pb.GetPeerStateResponse) bool { return leader != nil && !leader.GetKnowsCaller() }

// lookAround asks the other nodes while there is no leader. It records the reason, and ends this process if it runs on
// a copied data directory.
func (n *Node) lookAround(ctx context.Context) (map[string]*pb.GetPeerStateResponse, error) {
	answers := n.askPeers(ctx)
	replies, err := n.clones.CheckSelf(answers)
	if err == nil && len(replies) == len(answers) && n.group.Enabled() && !n.yielded.Load() {
		n.waitReason.set("%s", n.explainNoLeader(replies))
	}
	return replies, err
}

// askLeader asks the leader for its configuration, which is the only one that
// counts. It returns nil if no leader of this cluster answers.
func (n *Node) askLeader(ctx context.Context) *pb.GetPeerStateResponse {
	return n.leaderAmong(n.askPeers(ctx))
}

func (n *Node) leaderAmong(replies map[string]*pb.GetPeerStateResponse) *pb.GetPeerStateResponse {
	own := n.clusterID()
	for _, reply := range replies {
		if reply.GetLeaderId() == reply.GetNodeId() && (own == "" || reply.GetClusterId() == own) {
			return reply
		}
	}
	return nil
}
