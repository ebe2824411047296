package backup

import (
	"context"
	"errors"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

// stallAfter is how long an attempt may write nothing before the status says so.
const stallAfter = time.Minute

// errStalled is the status of an attempt that still runs.
var errStalled = errors.New("the store is very slow or hangs, and has taken nothing for more than a minute")

// watchForStalls reports an attempt that makes no progress. It starts no second one, which would hang too.
func (s *Saver) watchForStalls(ctx context.Context) {
	for clock.Sleep(ctx, stallAfter/4) {
		s.mu.Lock()
		begins := !s.stalled && !s.progressed.IsZero() && time.Since(s.progressed) > stallAfter
		if begins {
			s.stalled = true
			s.status.Failed++
		}
		s.mu.Unlock()
		if begins {
			s.cfg.Logger.ErrorContext(ctx, "backup failed", "directory", s.store.Path(""), "error", errStalled)
		}
	}
}

func (s *Saver) noteProgress() { s.setProgressed(time.Now()) }

func (s *Saver) noteIdle() { s.setProgressed(time.Time{}) }

func (s *Saver) setProgressed(at time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.progressed = at
	s.stalled = false
}
