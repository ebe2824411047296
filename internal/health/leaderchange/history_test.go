package leaderchange

import (
	"log/slog"
	"strings"
	"testing"
	"time"
)

func TestLeadersAccountWinsInAnyOrder(t *testing.T) {
	for _, test := range []struct {
		before, after, want Cause
	}{
		{Silent, Paused, Paused},
		{Paused, Silent, Paused},
		{Exited, Shutdown, Shutdown},
		{LostQuorum, Disk, Disk},
		{Exited, Unknown, Exited},
		{Unknown, "of a later release", Unknown},
	} {
		h := NewHistory(slog.New(slog.DiscardHandler))
		h.Explain(4, test.before)
		h.Add(Change{OldTerm: 4, Term: 5})
		h.Explain(4, test.after)
		h.Explain(5, Git) // another term
		if got := h.Changes()[0].Cause; got != test.want {
			t.Errorf("%s and then %s: the cause is %s, want %s", test.before, test.after, got, test.want)
		}
	}
}

func TestEachChangeIsLoggedAndCountedOnce(t *testing.T) {
	var log strings.Builder
	h := NewHistory(slog.New(slog.NewTextHandler(&log, nil)))
	for term := range uint64(30) {
		h.Add(Change{Time: time.Unix(int64(term), 0), OldTerm: term, Term: term + 1})
		h.Explain(term, Silent)
	}
	h.Publish(time.Unix(27, 0))
	h.Publish(time.Unix(28, 0))
	h.Explain(28, Paused) // too late for the counter
	h.Explain(29, Paused)
	h.Publish(time.Unix(29, 0))

	if changes := h.Changes(); len(changes) != 20 || changes[0].Term != 30 || changes[1].Cause != Paused {
		t.Errorf("the changes are %+v", changes)
	}
	if counts := h.Counts(); counts[Silent] != 29 || counts[Paused] != 1 || len(counts) != 11 {
		t.Errorf("the counts are %v", counts)
	}
	if strings.Count(log.String(), "the leader changed") != 30 || strings.Count(log.String(), "is known now") != 1 {
		t.Errorf("the log is:\n%s", &log)
	}
}
