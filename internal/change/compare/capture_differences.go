package compare

import (
	"context"
	"errors"
	"slices"

	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/capturefile"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// addCaptureDifferences warns of what readers will get differently from the live layers that become captured. It reads each
// layer as it is served now, so a commit cannot use it to learn about other rows or columns.
func (c *Comparer) addCaptureDifferences(ctx context.Context, before, after *model.Model, found []plans.LayerData) []plans.LayerData {
	pairs := newlyCaptured(before, after)
	if c.Registry == nil || len(pairs) == 0 {
		return found
	}
	inUse, releaseCurrent := c.connectionsInUse(after.Environment)
	defer releaseCurrent()
	var live []model.Layer
	for _, p := range pairs {
		if inUse[connectionOf(p.OldSource)] {
			layer := *p.Before
			layer.VisibleIDs = p.After.VisibleIDs
			live = append(live, layer)
		}
	}
	layers, release := Bind(ctx, c.Registry, before, live)
	defer release()
	budget := c.newScanBudget()
	related := foreignKeyWarnings(ctx, budget, after, pairs, layers) // first, because the scans may use up the budget
	for _, p := range pairs {
		for _, message := range append(captureWarnings(ctx, budget, layers[p.Before.ID]), related[p.After.ID]...) {
			at := slices.IndexFunc(found, func(d plans.LayerData) bool { return d.Layer == p.After })
			if at < 0 { // an entry that adds no line and no risk to the plan
				at = len(found)
				found = append(found, plans.LayerData{Layer: p.After, SameData: true, Change: datachange.Summary{Compared: true}})
			}
			finding := geo.Finding{Field: "table", Code: geo.CodeData, Warning: true, Message: message}
			found[at].Problems = append(found[at].Problems, finding.Problem(after, p.After))
		}
	}
	return found
}

// newlyCaptured returns the layers that read a table live before, and a capture of it after. Either model may be nil.
func newlyCaptured(before, after *model.Model) (pairs []plans.DataPair) {
	captures := func(source model.DataSource) bool { return source.Capture != nil }
	if after == nil || !slices.ContainsFunc(after.DataSources, captures) {
		return nil
	}
	live := map[string]plans.DataPair{}
	for _, p := range plans.ChangedLayers(before, nil) {
		if p.OldSource.IsDatabase() && p.OldSource.Capture == nil {
			live[p.Before.ID] = p
		}
	}
	for _, next := range plans.ChangedLayers(nil, after) {
		p, wasLive := live[next.After.ID]
		if wasLive && next.NewSource != nil && next.NewSource.Capture != nil && p.Before.Table == next.After.Table {
			p.After = next.After
			p.NewSource = next.NewSource
			pairs = append(pairs, p)
		}
	}
	return pairs
}

// captureWarnings scans the table of a live layer, which is nil if it may not be opened.
func captureWarnings(ctx context.Context, budget *scanBudget, layer *registry.Layer) []string {
	const unknown = "it is not known whether a capture serves its features differently: "
	if layer == nil {
		return []string{unknown + "its connection is not in use"}
	}
	var found capturefile.Differences
	err := budget.run(ctx, func(ctx context.Context) error {
		rows, err := layer.Rows(ctx)
		if err == nil {
			found, err = rows.CaptureDifferences(ctx)
		}
		return err
	})
	switch {
	case errors.Is(err, errors.ErrUnsupported):
		return nil
	case err != nil:
		return []string{unknown + whyUnread(ctx, err)}
	}
	return describeDifferences(found)
}

func describeDifferences(found capturefile.Differences) (messages []string) {
	add := func(applies bool, message string) {
		if applies {
			messages = append(messages, message)
		}
	}
	add(found.RepeatedIDs, "some ids repeat. In a capture, only the first row keeps its id, and the others get their row numbers")
	add(found.NullIDs, "some ids are null. In a capture, these features get their row numbers")
	add(found.Misplaced, "some geometries have no position in WGS 84. A capture serves them as null, in every CRS")
	add(found.Empty, "some geometries are empty. A capture serves them as null")
	add(found.Curves, "some geometries are curves. In a capture, their extent, tiles and converted vertices differ slightly")
	return messages
}
