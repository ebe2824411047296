package logging

import (
	"bytes"
	"sync"
)

// Recent keeps the newest lines of a log in memory, for support bundles. It is
// an io.Writer that gets whole lines, in addition to the log's own output.
type Recent struct {
	limit int

	mu   sync.Mutex
	ring []byte
	// next is the position of the next byte in a full ring.
	next int
}

// NewRecent returns a Recent that keeps at most this number of bytes, and at
// least 1.
func NewRecent(limit int) *Recent { return &Recent{limit: max(limit, 1)} }

// Write keeps a line. It never fails.
func (r *Recent) Write(line []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	rest := line[max(0, len(line)-r.limit):]
	if room := r.limit - len(r.ring); room > 0 {
		fits := min(room, len(rest))
		r.ring = append(r.ring, rest[:fits]...)
		rest = rest[fits:]
	}
	for len(rest) > 0 {
		n := copy(r.ring[r.next:], rest)
		r.next = (r.next + n) % r.limit
		rest = rest[n:]
	}
	return len(line), nil
}

// Bytes returns the complete lines that are still there, the oldest first.
func (r *Recent) Bytes() []byte {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.ring) < r.limit {
		return bytes.Clone(r.ring)
	}
	kept := append(bytes.Clone(r.ring[r.next:]), r.ring[:r.next]...)
	_, kept, _ = bytes.Cut(kept, []byte("\n")) // the oldest line may be incomplete
	return kept
}
