package postgis

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
)

func TestTooManyRequestsWait(t *testing.T) {
	busy := newFairLimiter(1, func() int { return 1 })
	busy.taken, busy.held["cities"] = 1, 1
	busy.waiting = slices.Repeat([]*waiter{{table: "cities"}}, maxWaiting)
	if err := busy.take(t.Context(), "towns"); !errors.Is(err, geo.ErrUnavailable) || !strings.Contains(err.Error(), "(cities 1), and 1000 requests wait") {
		t.Error(err)
	}
}
