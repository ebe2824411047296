package datadir

import (
	"sync"
	"sync/atomic"
	"time"
)

// Watcher serializes and rate-limits the checks of one file. It has no goroutine: the requests that read the file run
// the checks. The zero value is ready to use.
type Watcher struct {
	mu        sync.Mutex   // held during a check
	lastCheck atomic.Int64 // when it ended, in Unix nanoseconds
}

// Check runs check, after waiting for one that is in progress.
func (w *Watcher) Check(check func() error) error {
	w.mu.Lock()
	defer w.finish()
	return check()
}

// CheckIfDue runs check if the last one ended more than interval ago. It returns at once if a check is in progress, so
// only one request waits. The error is dropped, because the caller keeps serving what it read before.
func (w *Watcher) CheckIfDue(interval time.Duration, check func() error) {
	due := time.Since(time.Unix(0, w.lastCheck.Load())) > interval
	if !due || !w.mu.TryLock() {
		return
	}
	defer w.finish()
	_ = check()
}

func (w *Watcher) finish() {
	w.lastCheck.Store(time.Now().UnixNano())
	w.mu.Unlock()
}

// IsNewProblem reports whether the error of a check differs from that of the check before, and so is worth logging.
func IsNewProblem(err, previous error) bool {
	if err == nil {
		return false
	}
	return previous == nil || previous.Error() != err.Error()
}
