package rows

import (
	"context"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/dataset/checks"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/internal/serving/indexed"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

func hasFreshCheck(layer *model.Layer) bool {
	return slices.ContainsFunc(layer.Checks, func(check model.Check) bool { return check.Fresh != nil })
}

// withDataTime returns a record with the time at which a layer's files last changed. The layer's own time is not enough,
// because a new title moves it too.
func withDataTime(ctx context.Context, layer *registry.Layer, record fsm.LayerRows, now time.Time) fsm.LayerRows {
	if layer.InDatabase() {
		record.DataVersion = ""
		record.DataChangedAt = 0
		return record
	}
	version, err := layer.Version(ctx)
	if err != nil || version == record.DataVersion {
		return record
	}
	changed := layer.Updated()
	if changed.IsZero() || clock.InFuture(changed, now) { // such data would stay fresh until then
		changed = now
	}
	record.DataVersion = version
	record.DataChangedAt = changed.UnixMilli()
	return record
}

// readFiles looks at a layer that is served from an index. Its other checks passed before it was served, and only time
// can change the result of its freshness checks. changedAt is as in fsm.LayerRows.
func readFiles(ctx context.Context, layer *registry.Layer, digest string, changedAt int64, now time.Time) (*observation, error) {
	x, err := indexed.IndexOf(ctx, layer)
	if x == nil {
		return nil, err
	}
	defer x.Close()
	seen := &observation{definition: digest, at: now}
	definition := layer.Definition()
	for i, check := range definition.Checks {
		if check.Fresh == nil {
			continue
		}
		fresh := changedAt == 0 || seen.at.Sub(time.UnixMilli(changedAt)) <= check.Fresh.Within
		var mistake error
		if check.Fresh.Column != "" {
			fresh, mistake = checks.IsFresh(ctx, x, definition, check.Fresh, seen.at)
		}
		switch {
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case mistake != nil:
			seen.addFailure(fsm.FindingCheckFailed, check, checks.NotEvaluated(definition, i, mistake))
		case !fresh:
			seen.addFailure(fsm.FindingStale, check, checks.Stale(definition, i))
		}
	}
	return seen, nil
}
