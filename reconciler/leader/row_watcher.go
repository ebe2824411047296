package leader

import (
	"context"
	"fmt"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/reconciler/rows"
)

func (l *Leader) openRowWatcher() error {
	c := &l.config
	watcher, err := rows.New(rows.Config{
		Store: c.Store, Proposer: c.Proposer, Registry: c.Comparer.Registry, Versions: c.Versions,
		Interval: c.RowInterval, ClusterTime: c.ClusterTime, Logger: c.Logger,
	})
	if err != nil {
		return fmt.Errorf("%w: %w", errConfig, err)
	}
	l.rows = watcher
	if c.CheckRows == nil {
		c.CheckRows = watcher.BeforeActivation
	}
	return nil
}

// InspectRows reads the database layers of an environment again, and returns the latest findings, confirmed or not. It
// returns nil if this node watches no layer there.
func (l *Leader) InspectRows(ctx context.Context, environment string) *pb.RowReport {
	if l.rows == nil {
		return nil
	}
	return l.rows.Inspect(ctx, environment)
}
