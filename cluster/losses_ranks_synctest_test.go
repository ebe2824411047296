package cluster

import (
	"time"
)

// This is the judge of I23's last sentence: a restart does not change a node's place in the order of readiness.

// rankSyncTime is how long a node may take to store a new rank. A crash within that time may lose it.
const rankSyncTime = 50 * time.Millisecond

// rankRecord is the newest withdrawal that a data directory has served.
type rankRecord struct {
	incarnation string
	withdrawal  uint64
	since, seen time.Time
}

// noteRank runs after every step, for each process that the judges watch.
func (m *machine) noteRank() {
	if !m.node.caughtUp.Load() { // it activates nothing yet, and the rank of a node that serves nothing has no meaning
		return
	}
	withdrawal := m.reconciler.Rank().Withdrawal
	if withdrawal != m.rank.withdrawal || m.rank.incarnation != m.node.Incarnation() {
		m.rank = rankRecord{incarnation: m.node.Incarnation(), withdrawal: withdrawal, since: time.Now()}
	}
	m.rank.seen = time.Now()
}

// judgeRank checks a process that has just started, and so has applied no log.
func (r *lossRun) judgeRank(m *machine) {
	before := m.rank
	if before.incarnation != m.node.Incarnation() || before.seen.Sub(before.since) < rankSyncTime {
		return
	}
	if now := m.reconciler.Rank().Withdrawal; now < before.withdrawal {
		r.report("I23: %s served the withdrawal at index %d, and ranks by %d after its restart", m, before.withdrawal, now)
	}
}
