package cluster

import (
	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/identity"
	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// A recovery gives up what the lost nodes had decided until then. It says nothing about later decisions: the others may have
// returned, and gone on without the recovered node. Only an operator may give those up (I3).

// laterDecisionsNotice begins the wait reason of a node that has such decisions. Peers match it.
const laterDecisionsNotice = "it has decisions that a recovery lacks"

func timelineOf(state *pb.GetPeerStateResponse) identity.Timeline {
	return identity.Timeline{Number: state.GetIdentity().GetRecovery(), ID: state.GetIdentity().GetRecoveryId()}
}

// laterDecisions reports whether this node has decisions of a later term than a recovery knew, or else whether a peer on its
// timeline may have some.
func (n *Node) laterDecisions(recovered identity.Timeline, peers peerStates) (here, onPeer bool) {
	fork, known := recovered.ForkTerm(n.self().Recovery)
	if !known {
		return false, false
	}
	if n.mayHaveDecidedAfter(fork) {
		return true, false
	}
	own := logEnd{timeline: n.self().Recovery}
	own.term, own.index = n.disk.LastEntry()
	for _, peer := range peers {
		if peer.GetLastLogTerm() > fork && compareLogs(logEndOf(peer), own) > 0 {
			return false, true
		}
	}
	return false, false
}

// mayHaveDecidedAfter reports whether the log has a decision in a term after the given one. Entries of such a term that only
// the snapshot has are unknown, and count.
func (n *Node) mayHaveDecidedAfter(term uint64) bool {
	snapshotIndex, snapshotTerm := n.disk.SnapshotEnd()
	_, index := n.disk.LastEntry()
	for ; index > 0; index-- {
		var entry raft.Log
		if n.disk.Log.GetLog(index, &entry) != nil {
			return index > snapshotIndex || snapshotTerm > term
		}
		if entry.Term <= term {
			return false
		}
		if entry.Type == raft.LogCommand && isDecision(entry.Data) {
			return true
		}
	}
	return false
}

// isDecision reports whether a command changes what is served, or takes somebody's access away.
func isDecision(command []byte) bool {
	_, payload, err := fsm.Peek(command)
	switch payload.GetCommand().(type) {
	case *pb.Payload_Activate, *pb.Payload_Rollback, *pb.Payload_RollbackCapture, *pb.Payload_RestoreBackup,
		*pb.Payload_RemoveData, *pb.Payload_EraseCaptures, *pb.Payload_RevokeToken, *pb.Payload_EndSession:
		return true
	}
	return err != nil
}
