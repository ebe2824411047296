package cluster

import (
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// Raft tells followers of a commit with the next entry, or after commitTimeout. If a request waits at a follower, the
// leader sends a commit notice at once: the request without entries that raft would send later. No node writes for it.

// awaitedIndex is the newest index for which a request waits at a follower.
type awaitedIndex struct{ atomic.Uint64 }

func (a *awaitedIndex) raise(index uint64) {
	for old := a.Load(); old < index && !a.CompareAndSwap(old, index); {
		old = a.Load()
	}
}

// notifyCommit tells the followers at once that an index is committed.
func (n *Node) notifyCommit(index uint64) {
	n.awaited.raise(index)
	n.sendCommitNotices()
}

func (n *Node) sendCommitNotices() {
	for _, server := range n.group.Servers() {
		n.sendCommitNotice(server.ID, server.Address)
	}
}

// sendCommitNotice sends the commit index to a follower that has stored the awaited entry, but has not learned that it is
// committed. It sends nothing while commands are in flight: their AppendEntries requests carry the index, and the last
// command sends any remaining notices. If a notice is lost, the follower learns the index from Raft's next request.
func (n *Node) sendCommitNotice(id raft.ServerID, address raft.ServerAddress) {
	lead := n.leading.Load()
	if lead == nil || len(n.proposals.slots) > 0 {
		return
	}
	committed := lead.Raft.CommitIndex()
	if lead.Raft.CurrentTerm() != lead.Number { // the index may be a later leader's, whose entries the follower lacks (I11)
		return
	}
	if notice := n.group.Contacts().ClaimNotice(id, lead.Number, n.awaited.Load(), committed); notice != nil {
		n.tasks.Go(func() { _ = n.group.Transport().SendCommitNotice(id, address, notice) })
	}
}
