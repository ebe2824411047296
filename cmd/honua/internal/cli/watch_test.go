package cli

import (
	"context"
	"errors"
	"testing"
)

func TestWatchTimeoutNamesTheLastState(t *testing.T) {
	err := WatchError(t.Context(), &Session{}, context.DeadlineExceeded, "production-1 is Applying")
	const want = "timed out after 5m0s: production-1 is Applying, and it continues"
	if !errors.Is(err, ErrTimeout) || err.Error() != want {
		t.Errorf("got %q, want %q", err, want)
	}
}
