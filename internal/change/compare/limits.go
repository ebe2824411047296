package compare

import (
	"context"
	"time"

	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/changelimit"
)

// countsWithOneFilter counts a change with the same filter on both sides, so that the rows which a commit itself hides or
// reveals do not count. It returns nil if neither filter fits both files.
func (c *Comparer) countsWithOneFilter(ctx context.Context, from *files, p plans.DataPair) *changelimit.Counts {
	for _, filter := range []string{p.Before.Filter, p.After.Filter} {
		if counts := c.countsWithFilter(ctx, from, p, filter); counts != nil {
			return counts
		}
	}
	return nil
}

func (c *Comparer) countsWithFilter(ctx context.Context, from *files, p plans.DataPair, filter string) *changelimit.Counts {
	open := func(source *model.DataSource, layer model.Layer) *view {
		layer.Filter = filter
		layer.VisibleIDs = p.Before.VisibleIDs || p.After.VisibleIDs
		v, _ := from.view(ctx, source, &layer) // nil if the file lacks a column of the filter
		return v
	}
	old := open(p.OldSource, *p.Before)
	defer old.close()
	next := open(p.NewSource, *p.After)
	defer next.close()
	if old == nil || next == nil {
		return nil
	}
	next.limited = true
	found, _ := c.both(ctx, from.indexes, old, next) // the counts say if the features were not compared
	return found.Counts
}

// unknownLimitColumns returns an error for each limit on a column that a file lacks. v may be nil. Captures have their own
// test, because only their header names the key of the table.
func unknownLimitColumns(model *model.Model, v *view) (problems []model.Problem) {
	if v == nil || v.kind == captureView || v.hasUnknownColumns() {
		return nil
	}
	for _, message := range v.layer.UnknownLimitColumns(v.side.Columns, "") {
		finding := geo.Finding{Field: "changeLimits.columns", Code: geo.CodeProperty, Message: message}
		problems = append(problems, finding.Problem(model, v.layer))
	}
	return problems
}

// asOf returns the commit time of m's data files or, for a capture, the time at which the table was read. It returns the
// current time instead if m is nil, or if m.AsOf is unset or in the future. An author can forge the time of a commit.
func asOf(m *model.Model, now time.Time) time.Time {
	if m == nil || m.AsOf.IsZero() || m.AsOf.After(now) {
		return now
	}
	return m.AsOf
}
