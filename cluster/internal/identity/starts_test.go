package identity

import (
	"log/slog"
	"strconv"
	"testing"
)

func TestStartsRemembersTheNewestReplacedIncarnations(t *testing.T) {
	starts, err := OpenStarts(t.TempDir(), "own", slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	const forgotten = 2
	const current = forgotten + maxReplaced
	for i := range current {
		if err := starts.Admitted("b", strconv.Itoa(i), strconv.Itoa(i+1)); err != nil {
			t.Fatal(err)
		}
	}
	for i := range current + 1 {
		want := i >= forgotten && i != current
		if got := starts.Replaced("b", strconv.Itoa(i)); got != want {
			t.Errorf("incarnation %d counts as replaced: %t, want %t", i, got, want)
		}
	}
}
