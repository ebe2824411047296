package cluster

import (
	"sync"
)

// commitNotices tracks which commits the followers know. Raft tells them with the next entry, or after commitTimeout. If
// somebody waits at a follower, the leader sends an empty entry, so that the follower learns of the commit at once.
type commitNotices struct {
	mu sync.Mutex
	// awaited is the newest index for which a follower waits. told is the newest committed index that the followers
	// were told.
	awaited, told uint64
}

// await notes an index that a follower waits for.
func (c *commitNotices) await(index uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.awaited = max(c.awaited, index)
}

// sent notes that an entry left when an index was committed.
func (c *commitNotices) sent(committed uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.told = max(c.told, committed)
}

// claim reports whether an entry has to be sent for what is awaited. Whoever is told so sends it.
func (c *commitNotices) claim() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.awaited <= c.told {
		return false
	}
	c.told = c.awaited
	return true
}

// inform tells the followers at once that an index is committed. While commands are in flight, their entries do that,
// and the last command sends another entry if necessary.
func (n *Node) inform(index uint64) {
	n.commits.await(index)
	n.informOfAwaited()
}

func (n *Node) informOfAwaited() {
	lead := n.leading.Load()
	if lead == nil || len(n.proposals.slots) > 0 || !n.commits.claim() {
		return
	}
	n.tasks.start(func() { _ = lead.raft.Barrier(n.electionTimeout()).Error() })
}
