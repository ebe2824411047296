package console

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"github.com/honua-io/honua-gitops/internal/change/compare"
)

func TestComparisonWaitsForTheOneThatRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := &Handler{comparing: make(chan struct{}, 1)}
		h.comparing <- struct{}{}
		ctx, cancel := context.WithTimeout(t.Context(), changesWithin)
		defer cancel()
		if _, err := h.compare(ctx, versions{finder: &compare.Finder{}}, compare.Options{}); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("beside another one: %v", err)
		}
		<-h.comparing
		if _, err := h.compare(t.Context(), versions{finder: &compare.Finder{}}, compare.Options{}); err != nil || len(h.comparing) > 0 {
			t.Errorf("alone: %v, and %d still run", err, len(h.comparing))
		}
	})
}
