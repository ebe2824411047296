package cluster

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// An election needs several writes in a row, so its timeout follows the latency of the disks. The heartbeat timeout and
// the lease need not, because heartbeats do not wait for a disk: see heartbeats.go. Each node has its own value, and
// safety depends on none of them.

const (
	// writesPerVote are the term and the vote. The candidate stores both, and then each voter does.
	writesPerVote = 2
	// maxElectionTimeout suffices for about a second per fsync, because raft waits for up to twice its timeout.
	maxElectionTimeout = 16 * heartbeatTimeout
	// voteMemory is how long a slow vote lengthens the timeout.
	voteMemory = 15 * time.Second
)

// voteLatency remembers how long the newest granted vote took. A candidate with a fast disk has no other sign that its
// elections fail because the voters' disks are slow.
type voteLatency struct {
	mu   sync.Mutex
	took time.Duration
	at   time.Time
}

func (v *voteLatency) record(took time.Duration) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.took = took
	v.at = time.Now()
}

func (v *voteLatency) recent() time.Duration {
	v.mu.Lock()
	defer v.mu.Unlock()
	if time.Since(v.at) > voteMemory {
		return 0
	}
	return v.took
}

// electionTimeout returns the time that an election needs now, and at least the configured timeout. It rises after one
// slow write, and falls after two fast ones.
func (n *Node) electionTimeout() time.Duration {
	latency := n.disk.Latency()
	vote := max(writesPerVote*max(latency.Last, latency.Median), n.votes.recent())
	return max(n.cfg.baseTimeout(), min(2*vote, maxElectionTimeout))
}

// voteGranted records the round trip of a vote, also if its election has timed out meanwhile.
func (n *Node) voteGranted(took time.Duration) {
	n.votes.record(took)
	n.adaptElectionTimeout()
}

// adaptElectionTimeout gives raft the timeout for its next election.
func (n *Node) adaptElectionTimeout() {
	if r := n.raft.Load(); r == nil || r.ReloadableConfig().ElectionTimeout == n.electionTimeout() {
		return
	}
	if err := n.reloadRaft(func(c *raft.ReloadableConfig) { c.ElectionTimeout = n.electionTimeout() }); err != nil {
		n.log.Warn("the election timeout cannot be changed", "error", err)
	}
}

// reloadRaft changes some of raft's settings. Raft only replaces all of them at once.
func (n *Node) reloadRaft(change func(*raft.ReloadableConfig)) error {
	n.reloading.Lock()
	defer n.reloading.Unlock()
	r := n.raft.Load()
	config := r.ReloadableConfig()
	change(&config)
	return r.ReloadConfig(config)
}
