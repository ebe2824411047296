package auditarchive

import (
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/honua-io/honua-gitops/internal/health"
)

const (
	// scrubInterval is how often each segment is read, so that damage is found while other nodes still have the records.
	scrubInterval = 24 * time.Hour
	// scrubBatch is how many segments are read at a time.
	scrubBatch = 16
	// maxNamed is how many damaged files a warning names.
	maxNamed = 3
)

// scrubber finds damaged segments. Only one goroutine may call step.
type scrubber struct {
	checks  map[string]check
	damaged atomic.Pointer[[]string]
}

// check is the result of reading a segment.
type check struct {
	at      time.Time
	damaged bool
}

// step reads some of the segments that are due.
func (s *scrubber) step(directory string) {
	all, _ := listSegments(directory) // reconcile reports the error
	checks := make(map[string]check, len(all))
	var damaged []string
	budget := scrubBatch
	for _, segment := range all {
		c := s.checks[segment.path]
		if budget > 0 && time.Since(c.at) >= scrubInterval {
			budget--
			_, err := segment.read()
			c = check{at: time.Now(), damaged: err != nil}
		}
		checks[segment.path] = c
		if c.damaged && len(damaged) < maxNamed {
			damaged = append(damaged, filepath.Base(segment.path))
		}
	}
	s.checks = checks
	s.damaged.Store(&damaged)
}

func (s *scrubber) warnings() []string {
	damaged := s.damaged.Load()
	if damaged == nil || len(*damaged) == 0 {
		return nil
	}
	return []string{health.AuditArchiveDamaged.With(strings.Join(*damaged, ", ")).String()}
}
