// Package filecheck keeps a file that hangs, such as one on a dead network mount, from blocking the requests that check it.
package filecheck

import (
	"sync"
	"time"
)

// patience is how long callers wait for a check, counted from its start.
const patience = 250 * time.Millisecond

// Runner runs one check at a time. A blocked system call cannot be cancelled, so this limits the cost of a hung file to
// one thread. The zero value is ready for use.
type Runner struct {
	mu      sync.Mutex
	started time.Time
	done    chan struct{} // nil unless a check is running
}

// Run starts `check` in a goroutine, unless an earlier check is still running, and waits briefly for it. It returns how
// long the check has been running, or 0 if it has finished.
func (r *Runner) Run(check func()) time.Duration {
	started, done := r.start(check)
	select {
	case <-done:
		return 0
	case <-time.After(patience - time.Since(started)):
		return time.Since(started)
	}
}

func (r *Runner) start(check func()) (started time.Time, done <-chan struct{}) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.done == nil {
		r.started = time.Now()
		r.done = make(chan struct{})
		go func() {
			check()
			r.mu.Lock()
			defer r.mu.Unlock()
			close(r.done)
			r.done = nil
		}()
	}
	return r.started, r.done
}
