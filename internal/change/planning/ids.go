package planning

import (
	"fmt"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
)

// announceReassignedIDs warns of the features that get other ids because their layer enters or leaves
// dialects.VisibleIDs. That raises no risk, because nobody has edited anything.
func (r Request) announceReassignedIDs(plan *plans.Plan, changes []plans.LayerData) {
	for _, c := range slices.Concat(changes, compareCapturedIDs(r.Before.Model, r.After.Model, r.Compare, r.Signs.ServedCapture)) {
		if c.Change.ReassignedIDs == 0 {
			continue
		}
		cause := "no longer take"
		if !c.Layer.VisibleIDs {
			cause = "again take"
		}
		plan.Warnings = append(plan.Warnings, fmt.Sprintf("%s: %s, because rows that the filter hides %s the ids of visible rows",
			c.Layer.ID, reassignedIDs(c.Change.ReassignedIDs), cause))
	}
}

func reassignedIDs(count int) string {
	return english.Plural(count, "feature id changes", "feature ids change")
}

// compareCapturedIDs compares the served captures of the layers that gain VisibleIDs with themselves, because a
// comparison of the two models reads no captures. Either function may be nil.
func compareCapturedIDs(before, after *model.Model, compare Compare, servedCapture func(layerID string) *model.Model) (changes []plans.LayerData) {
	if compare == nil || servedCapture == nil {
		return nil
	}
	for _, id := range gainingVisibleIDs(before, after) {
		if served := servedCapture(id); served != nil {
			changes = append(changes, compare(served, served.MapLayers(func(layer *model.Layer) { layer.VisibleIDs = true }))...)
		}
	}
	return changes
}

// gainingVisibleIDs returns the ids of the layers that have a filter in both models, and VisibleIDs only in the later one.
func gainingVisibleIDs(before, after *model.Model) (ids []string) {
	hasOldRule := map[string]bool{}
	for layer := range model.OrEmpty(before).Layers() {
		if layer.Filter != "" && !layer.VisibleIDs {
			hasOldRule[strings.ToLower(layer.ID)] = true
		}
	}
	for layer := range model.OrEmpty(after).Layers() {
		if layer.VisibleIDs && hasOldRule[strings.ToLower(layer.ID)] {
			ids = append(ids, layer.ID)
		}
	}
	return ids
}
