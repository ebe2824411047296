package compare

import (
	"context"
	"errors"
	"time"

	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

const (
	// estimateTime limits the query for a table's statistics.
	estimateTime = 2 * time.Second
	// maxScanBytes is the size from which a table is not scanned, because that would only run into the time limit.
	maxScanBytes = 4 << 30
)

// profile adds the totals of both sides, and the signs that follow from them. The new filter runs only if all that it
// can reveal is public already.
func (t *tableChange) profile(ctx context.Context, budget *scanBudget, public plans.PublicTables, model *model.Model, now time.Time) {
	change := &t.data.Change
	filtered := t.After.Filter != "" || (t.old != nil && t.Before.Filter != "")
	change.WholeTable = filtered && !public.CoversLayer(t.NewSource, t.After)

	var oldRows *registry.Rows
	var oldErr error
	if t.old != nil {
		lookup, cancel := context.WithTimeout(ctx, estimateTime)
		oldRows, oldErr = t.old.Rows(lookup)
		cancel()
	}
	if oldRows != nil && len(t.Before.Properties) == 0 && len(t.After.Properties) == 0 {
		change.Columns = new(datachange.DiffColumns(oldRows.Columns, t.rows.Columns))
	}
	next, err := readProfile(ctx, budget, t.rows, change.WholeTable)
	if err != nil {
		t.notCompared(whyUnread(ctx, err))
		return
	}
	change.WholeTable = change.WholeTable || (filtered && next.Estimated)
	old := next
	sameQuery := t.SameGeometries() && (change.WholeTable || t.Before.Filter == t.After.Filter)
	if oldRows != nil && !sameQuery {
		old, oldErr = readProfile(ctx, budget, oldRows, change.WholeTable)
		if old.Estimated && filtered && !change.WholeTable { // an estimate ignores the filter
			oldErr = errBudget
		}
	}

	change.ProfiledAt = now.UTC().Truncate(time.Second)
	change.After = &next.Rows
	change.Estimated = next.Estimated
	if oldRows != nil && oldErr == nil {
		change.Before = &old.Rows
		change.Estimated = next.Estimated || old.Estimated
	}
	change.Reason = describeProfile(change)
	if oldErr != nil {
		change.Reason += "; not compared with the earlier table: " + whyUnread(ctx, oldErr)
	}
	t.data.Table.Incomplete = change.Estimated || oldErr != nil
	t.data.Table.Replaced = change.Before != nil && !t.SameGeometries() // else the filter explains the change, and has its own risk

	switch {
	case t.data.Table.Replaced && oldRows != nil:
		change.Signs = tableSigns(old, next)
	case t.data.Table.Replaced: // the layer read a file before
		change.Signs = datachange.CountDropped(*change.Before, next.Rows)
	case next.Rows == 0:
		t.warn(model, emptyLayer())
	case change.WholeTable && t.Before != nil && t.After.Filter != "" && t.After.Filter != t.Before.Filter:
		t.warn(model, geo.Finding{Field: "filter", Code: geo.CodeData, Warning: true,
			Message: "the plan has not run the new filter, so it cannot tell how many features the layer keeps; it may become empty"})
	}
}

func emptyLayer() geo.Finding {
	return geo.Finding{Field: "table", Code: geo.CodeData, Warning: true, Message: "the layer is empty"}
}

// readProfile falls back on the estimates for the whole table if reading it takes too long.
func readProfile(ctx context.Context, budget *scanBudget, rows *registry.Rows, wholeTable bool) (registry.Profile, error) {
	var profile registry.Profile
	err := errBudget
	if rows.Bytes < maxScanBytes {
		err = budget.run(ctx, func(ctx context.Context) (err error) {
			profile, err = rows.Profile(ctx, wholeTable)
			return err
		})
	}
	if !errors.Is(err, registry.ErrTimeout) {
		return profile, err
	}
	overtime := scanBudget{each: estimateTime, deadline: budget.deadline.Add(lookupTime)}
	estimateErr := overtime.run(ctx, func(ctx context.Context) (err error) {
		profile, err = rows.Estimate(ctx)
		return err
	})
	if estimateErr != nil {
		return registry.Profile{}, err
	}
	return profile, nil
}

// describeProfile says how and when the totals were taken.
func describeProfile(change *datachange.Summary) string {
	text := "counted"
	if change.Estimated {
		text = "estimated"
	}
	if change.WholeTable {
		text += " in the whole table, without the filter,"
	}
	return text + " at " + change.ProfiledAt.Format("2006-01-02 15:04 UTC")
}
