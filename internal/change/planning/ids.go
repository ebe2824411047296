package planning

import (
	"fmt"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

// announceReassignedIDs warns of the features that get other ids because their layer enters or leaves
// format.DialectVisibleIDs. That raises no risk: nobody has edited anything, and an upgrade must hold no load.
func (r Request) announceReassignedIDs(plan *catalog.Plan, changes []catalog.LayerData) {
	warn := func(changes []catalog.LayerData) {
		for _, c := range changes {
			if c.Change.ReassignedIDs == 0 {
				continue
			}
			cause := "no longer take"
			if !c.Layer.VisibleIDs {
				cause = "again take"
			}
			plan.Warnings = append(plan.Warnings, fmt.Sprintf("%s: %s, because rows that the filter hides %s the ids of visible rows",
				c.Layer.ID, quantity.Count(c.Change.ReassignedIDs, "feature id changes", "feature ids change"), cause))
		}
	}
	warn(changes)
	if r.Compare == nil || r.Signs.ServedCapture == nil {
		return
	}
	for _, id := range gainingVisibleIDs(r.Before.Model, r.After.Model) { // `changes` has no captures
		if served := r.Signs.ServedCapture(id); served != nil {
			warn(r.Compare(served, served.MapLayers(func(layer *model.Layer) { layer.VisibleIDs = true })))
		}
	}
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
