package cluster

import (
	"testing"

	"github.com/hashicorp/raft"
)

// The watchdog spares a leader while a peer catches up, and must not spare one whose peers merely answer.
func TestOnlyALongerLogCountsAsProgress(t *testing.T) {
	c := newContacts()
	for _, response := range []struct {
		name     string
		peer     raft.ServerID
		lastLog  uint64
		progress bool
	}{
		{"an empty log", "b", 0, false},
		{"the first entries", "b", 5, true},
		{"the same log again", "b", 5, false},
		{"one more entry", "b", 6, true},
		{"another peer with a shorter log", "c", 2, true},
		{"a truncated log", "b", 3, false},
		{"an entry after the truncation", "b", 4, true},
	} {
		before := c.progress()
		c.answered(response.peer, response.lastLog)
		if got := c.progress() != before; got != response.progress {
			t.Errorf("%s counts as progress: %t, want %t", response.name, got, response.progress)
		}
	}
}
