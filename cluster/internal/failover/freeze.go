package failover

import (
	"sync"
	"time"
)

// freezeShare divides any period to give the longest time for which the log is frozen in it. A takeover that keeps failing
// therefore does not stop replication.
const freezeShare = 5

// logFreeze keeps the log from growing while the voters replace a leader that still replicates. Otherwise an entry could
// overtake their candidate, and that leader would win the election. To Raft, a freeze is only a loss of messages.
type logFreeze struct {
	duration time.Duration

	mu    sync.Mutex
	term  uint64
	began time.Time
}

// begin reports whether it has begun a new freeze.
func (f *logFreeze) begin(term uint64) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if term == f.term && time.Since(f.began) < freezeShare*f.duration {
		return false
	}
	f.term = term
	f.began = time.Now()
	return true
}

func (f *logFreeze) active(term uint64) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return term == f.term && time.Since(f.began) < f.duration
}
