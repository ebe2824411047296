package captures

import (
	"context"
	"errors"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

const (
	// settleTime is how long a table that shrinks, or would need approval, has to stay as it is, so that a load in progress raises no alarm.
	settleTime = time.Minute
	// maxSettleTime ends that wait for a table that never rests.
	maxSettleTime = time.Hour
	// lockRetry is the pause after a read that met a lock. A lock counts as a failure after maxLockTime, or after
	// maxRequestLockTime if somebody waits for the read.
	lockRetry          = 2 * time.Second
	maxLockTime        = time.Hour
	maxRequestLockTime = 5 * time.Minute
	// firstRetry is the pause after a failed read. It doubles up to maxRetry.
	firstRetry = 15 * time.Second
	maxRetry   = 4 * time.Minute
)

// tracked is what one leader remembers of a table.
type tracked struct {
	// running is nil between two reads.
	running *tableRead
	// epoch is that of the state in which the last read began.
	epoch uint64
	// deciding means that a decision about the waiting capture is under way. After a failure, the next waits until decideAfter.
	deciding    bool
	decideAfter time.Time

	// last is the target of the last read that has ended. started is when that began, and served the published capture then.
	last    *target
	started time.Time
	served  string
	// retryAt is when the table is read again, because that read had no result. It is zero otherwise.
	retryAt  time.Time
	failures int
	// lockedSince is when reads began to meet a lock, and request the newest request that one of them served.
	lockedSince time.Time
	request     uint64
	// settling is set while the table may be in the middle of a load.
	settling *settling
}

// tableRead is a read of a table that is under way.
type tableRead struct {
	target *target
	// request is the newest request that it answers, or 0.
	request uint64
	// served is the capture that was published when it began.
	served string
	// ordinal is the newest one in the state when it began.
	ordinal uint64
	// wasLocked means that the read before it met a lock.
	wasLocked bool
	// failures counts the reads that failed before it, and failLock means that a lock is one more failure.
	failures int
	failLock bool
	settling *settling
	cancel   context.CancelFunc
}

// settling describes the scheduled reads in a row that may have met a load halfway.
type settling struct {
	since time.Time
	// file is the hash of the last one, or empty if the table did not fit.
	file string
}

// rest returns the new state of a wait after a read, or nil if that read counts because the one before found the same rows.
// s may be nil.
func (s *settling) rest(rows rowSet, now time.Time) *settling {
	if s != nil && (s.file == rows.file.SHA256 || now.Sub(s.since) >= maxSettleTime) {
		return nil
	}
	return s.restart(rows, now)
}

// restart returns the state of a wait after a read that does not count. s may be nil.
func (s *settling) restart(rows rowSet, now time.Time) *settling {
	if s == nil {
		return &settling{since: now, file: rows.file.SHA256}
	}
	return &settling{since: s.since, file: rows.file.SHA256}
}

// readIfDue starts the next read of a table, or cancels one that is of no use any more.
func (t *tenure) readIfDue(ctx context.Context, state *fsm.State, on *target, table *tracked) {
	if table.running != nil {
		if !table.running.target.sameRead(on) {
			table.running.cancel()
		}
		return
	}
	if table.last != nil && !table.last.sameRead(on) {
		table.retryAt = time.Time{}
		table.settling = nil
	}
	now := t.config.Now()
	next := nextRead(on, on.replicated(state), table, now, t.config.ClusterTime())
	if !next.scheduled {
		return
	}
	if next.at.After(now) {
		t.wakeAt(next.at)
		return
	}
	t.config.Logger.DebugContext(ctx, "reading a table", "environment", on.environment, "table", on.Name, "reason", next.reason)
	readCtx, cancel := context.WithCancel(ctx)
	r := &tableRead{target: on, served: on.record(state).Published(), failures: table.failures, settling: table.settling, cancel: cancel}
	lockLimit := maxLockTime
	if record := on.record(state); record.Requested > record.Answered {
		r.request = record.Requested
		lockLimit = maxRequestLockTime
	} else if record.AnswerError != "" { // also if that read was another leader's
		r.failures = max(r.failures, 1)
	}
	r.ordinal = state.Meta().Ordinal
	r.wasLocked = !table.lockedSince.IsZero()
	r.failLock = r.wasLocked && now.Sub(table.lockedSince) >= lockLimit
	table.running = r
	t.start(ctx, func() func() {
		defer cancel()
		settling, err := t.read(readCtx, r)
		if readCtx.Err() != nil {
			return func() { table.running = nil }
		}
		return func() { table.ended(now, t.config.Now(), settling, err) }
	})
}

// forgetReadBefore forgets a read from before a restore, which may have dropped its capture. Otherwise the table would count
// as read, and a deployment would wait minutes for the next attempt.
func (table *tracked) forgetReadBefore(epoch uint64) {
	if table.epoch != epoch && table.running == nil {
		table.epoch = epoch
		table.last = nil
	}
}

// ended records the outcome of the read that was under way.
func (table *tracked) ended(started, now time.Time, settling *settling, err error) {
	r := table.running
	table.running = nil
	table.last = r.target
	table.started = started
	table.served = r.served
	table.request = r.request
	table.retryAt = time.Time{}
	if errors.Is(err, registry.ErrLocked) && !r.failLock {
		if table.lockedSince.IsZero() {
			table.lockedSince = now
		}
		table.retryAt = now.Add(lockRetry)
		return
	}
	table.lockedSince = time.Time{}
	table.settling = settling
	switch {
	case err != nil:
		table.retryAt = now.Add(clock.Backoff(firstRetry, maxRetry, table.failures))
		table.failures++
	case settling != nil:
		table.retryAt = now.Add(settleTime)
		table.failures = 0
	default:
		table.failures = 0
	}
}
