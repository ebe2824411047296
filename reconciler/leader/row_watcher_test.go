package leader

import (
	"errors"
	"log/slog"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/compare"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/reconciler/rows"
)

func TestRowWatcherNeedsARegistry(t *testing.T) {
	l := &Leader{config: Config{
		Store: new(fsm.Store), Proposer: struct{ rows.Proposer }{}, Comparer: new(compare.Comparer),
		ClusterTime: time.Now, Logger: slog.New(slog.DiscardHandler),
	}}
	if err := l.openRowWatcher(); !errors.Is(err, errConfig) {
		t.Errorf("without a registry: %v", err)
	}
	l.config.Comparer.Registry = new(registry.Registry)
	if err := l.openRowWatcher(); err != nil || l.config.CheckRows == nil {
		t.Errorf("with a registry, deployments are not checked: %v", err)
	}
}
