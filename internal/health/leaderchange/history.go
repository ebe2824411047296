package leaderchange

import (
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"
)

// retained is how many changes a node remembers.
const retained = 20

// Change is one change of leader, as one node saw it. The old and the new leader can be the same node.
type Change struct {
	// Time is when this node learned of the new leader.
	Time                 time.Time
	OldTerm, Term        uint64
	OldLeader, NewLeader string
	// Leaderless is the time from this node's last contact with the old leader until Time. It is 0 unless
	// this node is the new leader.
	Leaderless time.Duration
	Cause      Cause
}

// History has the recent changes of leader. It is safe for concurrent use.
//
// A change and its cause arrive separately, in either order, because the cause comes from another node.
type History struct {
	log *slog.Logger

	mu      sync.Mutex
	changes []Change // the oldest first, without causes
	// causes says why terms ended, by term.
	causes map[uint64]Cause
	// published is the term of the newest change that was logged and counted.
	published uint64
	counts    map[Cause]uint64
}

// NewHistory returns an empty history that logs each change.
func NewHistory(log *slog.Logger) *History {
	h := &History{log: log, causes: map[uint64]Cause{}, counts: map[Cause]uint64{}}
	for cause := range causes {
		h.counts[cause] = 0
	}
	return h
}

// Add records a change. Its cause is set by Explain.
func (h *History) Add(change Change) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.changes = append(h.changes, change)
	if len(h.changes) > retained {
		h.publish(h.changes[0])
		h.changes = h.changes[1:]
	}
	maps.DeleteFunc(h.causes, func(term uint64, _ Cause) bool { return term < h.changes[0].OldTerm })
}

// Explain records why a term ended, unless a cause with equal or better evidence is known. It reports whether it did.
func (h *History) Explain(term uint64, cause Cause) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if causes[cause].evidence <= causes[h.causes[term]].evidence {
		return false
	}
	h.causes[term] = cause
	for _, change := range h.changes {
		if change.OldTerm == term && change.Term <= h.published {
			h.write("the cause of a change of leader is known now", change)
		}
	}
	return true
}

// Publish logs and counts each change up to the given time, once. A counter cannot be corrected, so the caller leaves
// the causes some time to arrive.
func (h *History) Publish(until time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, change := range h.changes {
		if !change.Time.After(until) {
			h.publish(change)
		}
	}
}

func (h *History) publish(change Change) {
	if change.Term <= h.published {
		return
	}
	h.published = change.Term
	h.counts[h.causeOf(change)]++
	h.write("the leader changed", change)
}

func (h *History) write(message string, change Change) {
	cause := h.causeOf(change)
	log := h.log.Warn
	if cause.Planned() {
		log = h.log.Info
	}
	attributes := []any{
		"term", change.Term, "old_leader", change.OldLeader, "new_leader", change.NewLeader,
		"cause", string(cause), "reason", cause.Description(),
	}
	if change.Leaderless > 0 {
		attributes = append(attributes, "leaderless", change.Leaderless.Round(time.Millisecond))
	}
	log(message, attributes...)
}

func (h *History) causeOf(change Change) Cause {
	if cause, ok := h.causes[change.OldTerm]; ok {
		return cause
	}
	return Unknown
}

// Changes returns the recent changes, the newest first.
func (h *History) Changes() []Change {
	h.mu.Lock()
	defer h.mu.Unlock()
	var changes []Change
	for _, change := range slices.Backward(h.changes) {
		change.Cause = h.causeOf(change)
		changes = append(changes, change)
	}
	return changes
}

// Counts returns the number of published changes for every cause.
func (h *History) Counts() map[Cause]uint64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	return maps.Clone(h.counts)
}
