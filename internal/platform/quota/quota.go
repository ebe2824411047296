// Package quota gives each caller an allowance of events, so that one that runs in a loop cannot fill a log.
package quota

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/honua-io/honua-gitops/internal/platform/lru"
)

// maxKeys limits the memory of a Table. The key that was used longest ago is forgotten, and begins anew.
const maxKeys = 1024

// Table has a token bucket for each key. It is safe for concurrent use.
type Table struct {
	burst  int
	refill time.Duration

	mu      sync.Mutex
	buckets *lru.Cache[string, *bucket]
}

type bucket struct {
	*rate.Limiter
	// refused counts the events since the last one that was allowed.
	refused int
}

// New returns a table that allows each key `burst` events at once, and one more after each `refill`.
func New(burst int, refill time.Duration) *Table {
	return &Table{burst: burst, refill: refill, buckets: lru.New[string, *bucket](maxKeys, maxKeys)}
}

// Take reports whether a key may have an event now. If so, it also returns how many were refused since its last one.
func (t *Table) Take(key string) (refused int, ok bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	b, found := t.buckets.Get(key)
	if !found {
		b = &bucket{Limiter: rate.NewLimiter(rate.Every(t.refill), t.burst)}
		t.buckets.Add(key, b, 1)
	}
	if !b.Allow() {
		b.refused++
		return 0, false
	}
	refused = b.refused
	b.refused = 0
	return refused, true
}

// A caller gets logBurst lines of one message, and then one each logRefill.
const (
	logBurst  = 50
	logRefill = time.Minute
)

// Log writes the messages that a caller can cause at will, such as a refusal of its credentials.
type Log struct {
	logger *slog.Logger
	lines  *Table
}

// NewLog returns a Log that writes to a logger.
func NewLog(logger *slog.Logger) *Log { return &Log{logger: logger, lines: New(logBurst, logRefill)} }

// Write logs a message, unless the caller has caused it too often. The next line then has the number of those left out.
func (l *Log) Write(ctx context.Context, level slog.Level, caller, message string, args ...any) {
	omitted, ok := l.lines.Take(message + "\x00" + caller)
	if !ok {
		return
	}
	if omitted > 0 {
		args = append(args, "omitted_lines", omitted)
	}
	l.logger.Log(ctx, level, message, args...)
}
