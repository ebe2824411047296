package raftgroup

import (
	"context"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/transport"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

// A node has to bear a pause of 0.7 s, its own or that of any other node (I33). A leader that stays silent for longer is
// replaced by package failover, just before raft's own timeout. Config.RaftMultiplier can only lengthen these times.
const (
	minLeaseTimeout     = time.Second
	minHeartbeatTimeout = 1100 * time.Millisecond
	// MaxMessageGap is the longest time between two messages to a follower, with the default timeouts. It has to stay
	// below 300 ms, which is what the lease leaves after a pause of 0.7 s (I33).
	MaxMessageGap = transport.HeartbeatSpacing + minHeartbeatTimeout/5
	// timeoutUnit and leaseUnit are what Config.RaftMultiplier multiplies.
	timeoutUnit = 300 * time.Millisecond
	leaseUnit   = 200 * time.Millisecond
)

// Timeouts computes the timeouts from the setting Cluster.RaftMultiplier.
type Timeouts struct{ Multiplier int }

// Base is how long an exchange between healthy nodes may take. Other limits are multiples of it.
func (t Timeouts) Base() time.Duration { return time.Duration(t.Multiplier) * timeoutUnit }

// MaxSilence is how long a leader and a follower may go without a message and still count as in contact.
func (t Timeouts) MaxSilence() time.Duration { return 3 * t.Base() }

// Heartbeat is the silence after which raft makes a follower campaign.
func (t Timeouts) Heartbeat() time.Duration { return max(minHeartbeatTimeout, t.Base()) }

// Lease is how long a leader continues without responses from a majority.
func (t Timeouts) Lease() time.Duration {
	return max(minLeaseTimeout, time.Duration(t.Multiplier)*leaseUnit)
}

// Silence is the silence after which a majority replaces the leader.
func (t Timeouts) Silence() time.Duration {
	return t.Heartbeat() - (minHeartbeatTimeout - minLeaseTimeout)
}

// EnforceHeartbeatTimeout makes a follower campaign soon after its heartbeat timeout has expired. Raft itself only checks
// every one to two timeouts, which would delay the first election after a start, and any that package failover cannot start.
func (g *Group) EnforceHeartbeatTimeout(ctx context.Context) error {
	r := g.raft.Load()
	timeout := g.cfg.Timeouts.Heartbeat()
	remaining := func() time.Duration { return max(0, timeout-time.Since(r.LastContact())) }
	base := g.cfg.Timeouts.Base()
	for clock.Sleep(ctx, remaining()+base+rand.N(base)) { //nolint:gosec // the jitter only avoids split votes
		overdue := time.Since(r.LastContact()) >= timeout+base // package failover has had the time for an attempt
		if !overdue || r.State() != raft.Follower || !g.Enabled() || g.Abstains() {
			continue
		}
		// Raft checks at once when its timeout is lowered. The election that may follow begins with a pre-vote.
		for _, value := range []time.Duration{timeout - time.Nanosecond, timeout} {
			if err := g.Reload(func(c *raft.ReloadableConfig) { c.HeartbeatTimeout = value }); err != nil {
				return err
			}
		}
	}
	return nil
}

// An election needs several writes in a row, so its timeout follows the latency of the disks. The heartbeat timeout and
// the lease need not, because heartbeats do not wait for a disk: see package transport. Each node has its own value, and
// safety depends on none of them.

const (
	// WritesPerVote are the term and the vote. The candidate stores both, and then each voter does.
	WritesPerVote = 2
	// MaxElectionTimeout suffices for about a second per fsync, because raft waits for up to twice its timeout.
	MaxElectionTimeout = 4800 * time.Millisecond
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

// ElectionTimeout is how long raft waits for the result of an election.
func (g *Group) ElectionTimeout() time.Duration {
	return max(g.cfg.Timeouts.Heartbeat(), g.ElectionTime())
}

// ElectionTime returns the time that an election needs now, and at least the base timeout.
// It rises after one slow write, and falls after two fast ones.
func (g *Group) ElectionTime() time.Duration {
	latency := g.cfg.Disk.Latency()
	vote := max(WritesPerVote*max(latency.Last, latency.Median), g.votes.recent())
	return max(g.cfg.Timeouts.Base(), min(2*vote, MaxElectionTimeout))
}

// VoteGranted records the round trip of a vote, also if its election has timed out meanwhile.
func (g *Group) VoteGranted(took time.Duration) {
	g.votes.record(took)
	g.AdaptElectionTimeout()
}

// AdaptElectionTimeout gives raft the timeout for its next election.
func (g *Group) AdaptElectionTimeout() {
	if r := g.raft.Load(); r == nil || g.Abstains() || r.ReloadableConfig().ElectionTimeout == g.ElectionTimeout() {
		return
	}
	if err := g.Reload(func(c *raft.ReloadableConfig) { c.ElectionTimeout = g.ElectionTimeout() }); err != nil {
		g.cfg.Logger.Warn("the election timeout cannot be changed", "error", err)
	}
}

// stallElections is StallLimit in multiples of ElectionTime.
const stallElections = 5

// StallLimit returns how long a leader may commit nothing before it hands over.
func (g *Group) StallLimit() time.Duration { return stallElections * g.ElectionTime() }
