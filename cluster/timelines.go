package cluster

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/identity"
	"github.com/honua-io/honua-gitops/cluster/internal/peerconn"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

// As in PostgreSQL, each recovery starts a new timeline, which lacks what only the lost nodes had acknowledged. Nodes
// that return with their old disks are on the earlier timeline, and the two never exchange entries or votes. Exported
// names call a timeline a "history".

// splitBrainInterval is how often a leader looks for a leader of another timeline.
const splitBrainInterval = 2 * time.Second

// checkTimeline refuses a process that belongs to another timeline, that is, one with other recoveries than this node.
func (n *Node) checkTimeline(caller peerconn.Identity) error {
	own := n.self()
	switch {
	case caller.StartID == "" || own.Cluster == "" || caller.Cluster == "" || caller.RecoveryID == own.RecoveryID:
		return nil
	case own.Recovery == 0:
		// A data directory of 0.1.0 has no record of recoveries. The other side knows whether this node was admitted
		// after the recovery.
		return nil
	case caller.Recovery == 0 && n.group.IsMember(raft.ServerID(caller.Node)) && n.knowsIncarnation(caller.Node, caller.Incarnation):
		return nil
	case caller.Recovery < own.Recovery:
		return fmt.Errorf("%w: %s has a log from before the recovery of this cluster: stop it and run there: %s", errOtherHistory, caller.Node, rejoinCommand)
	default:
		return fmt.Errorf("%w: the cluster was recovered on another node, and %s follows that: on the side that you discard, stop each node and run: %s",
			errOtherHistory, caller.Node, rejoinCommand)
	}
}

const rejoinCommand = "honua cluster rejoin --config FILE"

// splitByTimeline returns the responses of nodes with this node's timeline. If an older build admitted this node after a
// recovery, the node learns of that recovery here.
func (n *Node) splitByTimeline(replies peerStates) (in, others peerStates, err error) {
	in = peerStates{}
	others = peerStates{}
	for id, reply := range replies {
		peer := peerconn.IdentityOf(reply.GetIdentity())
		own := n.self()
		if !peer.Diverges(own) {
			in[id] = reply
			continue
		}
		if own.Recovery == 0 && reply.GetKnowsCaller() && reply.GetCallerIncarnation() == own.Incarnation {
			if err := n.identity.UpdateLineage(func(l *identity.Lineage) {
				l.Recovery = peer.Recovery
				l.RecoveryID = peer.RecoveryID
			}); err != nil {
				return nil, nil, err
			}
			in[id] = reply
			continue
		}
		others[id] = reply
	}
	return in, others, nil
}

// rejoinIfSuperseded makes a starting node archive its log and rejoin, if the cluster was recovered without it. The node
// stays on its own timeline if a peer still runs on that, or if it has later decisions. wait means that the node can neither
// join the recovered cluster now, nor continue the old timeline.
func (n *Node) rejoinIfSuperseded(own, others peerStates) (wait bool, err error) {
	for _, reply := range own {
		if reply.GetLeaderId() != "" || reply.GetTakesPart() {
			return false, nil
		}
	}
	for id, reply := range others {
		if reply.GetIdentity().GetRecovery() <= n.self().Recovery {
			n.waitReason.set("%s is on another timeline of this cluster: on the side that you discard, stop each node and run: %s", id, rejoinCommand)
			continue
		}
		here, onPeer := n.laterDecisions(timelineOf(reply), own)
		if here {
			n.waitReason.set("%s, so it does not follow %s. To keep them, start the other voters of this timeline. "+
				"To give them up, stop this node and run there: %s", laterDecisionsNotice, id, rejoinCommand)
			return false, nil
		}
		if onPeer {
			n.waitReason.set("the cluster was recovered without this node, as %s says, but another node has a later log: see its status", id)
			return true, nil
		}
		if reply.GetLeaderId() == "" {
			n.waitReason.set("the cluster was recovered without this node, as %s says, and has no leader now", id)
			wait = true
			continue
		}
		reason := fmt.Sprintf("the cluster was recovered without this node, and %s follows %s", id, reply.GetLeaderId())
		if err := identity.Rejoin.Set(n.cfg.DataDirectory, reason); err != nil {
			return false, err
		}
		return false, fmt.Errorf("%w: %s", errRecoveredWithout, reason)
	}
	return wait, nil
}

// linkedPeerRounds is how many rounds pass between two requests to this node's own leader or followers. They lead no
// other timeline, but may know of a recovery.
const linkedPeerRounds = 5

// replicatesWith reports whether a peer is this node's leader, or follows it.
func (n *Node) replicatesWith(id string) bool {
	leader, self := n.group.Leader()
	return id == leader || (self && n.group.InContact(id))
}

// watchSplitBrain looks for a leader of another timeline of this cluster, such as one of nodes that came back on their
// old disks while the recovered node was away. Two timelines with their own decisions cannot be merged. The leader that
// reaches fewer voters therefore stops deciding until an operator chooses a side. The nodes of both sides report this.
func (n *Node) watchSplitBrain(ctx context.Context) error {
	for round := 0; clock.Tick(ctx, splitBrainInterval); round++ {
		if !n.group.Enabled() {
			continue
		}
		askAll := round%linkedPeerRounds == 0 || n.splitBrainWarning.Load() != nil
		skip := func(m Member) bool { return !askAll && n.replicatesWith(m.ID) }
		_, others, err := n.splitByTimeline(n.fetchPeerStatesExcept(ctx, skip))
		if err != nil {
			return err
		}
		otherSide := ""
		for id, reply := range others {
			if otherSide == "" && strings.HasPrefix(reply.GetWaitsFor(), laterDecisionsNotice) {
				otherSide = fmt.Sprintf("%s is on another timeline of this cluster: %s", id, reply.GetWaitsFor())
			}
			if reply.GetLeaderId() != id {
				continue
			}
			if !n.losesSplitBrain(peerconn.IdentityOf(reply.GetIdentity()), int(reply.GetVotersInContact())) {
				otherSide = fmt.Sprintf("%s leads another timeline of this cluster (split brain), and what only one side has decided is not in effect on the other. "+
					"To continue with this side, stop each node of the other, run there: %s, and start it. To continue with %s, do that on each node of this side, then restart %s",
					id, rejoinCommand, id, id)
				continue
			}
			n.waitReason.set("split brain: two timelines of this cluster have a leader, and %s reaches more voters: this side rejects all changes. "+
				"To continue with %s, stop each node of this side and run there: %s. To continue with this side, do that on the other one and restart %s",
				id, id, rejoinCommand, n.cfg.NodeID)
			n.splitBrainFenced.Store(true)
		}
		if before := n.splitBrainWarning.Swap(&otherSide); otherSide != "" && (before == nil || *before != otherSide) {
			n.log.Warn("split brain detected", "reason", otherSide)
		}
	}
	return nil
}

// losesSplitBrain reports whether this node leads, and has to stop deciding because of the leader of another timeline.
func (n *Node) losesSplitBrain(other peerconn.Identity, voters int) bool {
	if _, self := n.group.Leader(); !self {
		return false
	}
	own := n.self()
	if mine := n.group.VotersInContact(); mine != voters {
		return mine < voters
	}
	if own.Recovery != other.Recovery {
		return own.Recovery < other.Recovery
	}
	return own.Node < other.Node
}
