package admin

import (
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/changelimit"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// limitedLayer is a captured layer with its change limits, of which it has at least one set.
type limitedLayer struct {
	*model.Layer

	limits changelimit.Set
}

// limitedLayers returns layers of a captured table, each with its change limits. If `name` is a layer id, it returns
// only that layer. If `name` is the table's name, it returns all of the table's layers. `active` is the table as the
// active version defines it, and may be nil.
func limitedLayers(active *capture.Table, name string) (layers []limitedLayer) {
	if active == nil {
		return nil
	}
	for _, layer := range active.Layers {
		if name != active.Name && !strings.EqualFold(name, layer.ID) {
			continue
		}
		layers = append(layers, limitedLayer{Layer: layer, limits: layer.Limits()})
	}
	return layers
}

func (l limitedLayer) messages() (list []*pb.LayerLimits) {
	for _, limits := range l.limits {
		m := &pb.LayerLimits{
			Layer: l.ID, InEffect: true, Columns: map[string]string{},
			Removed: string(limits.Of(changelimit.Removed)), Added: string(limits.Of(changelimit.Added)),
			Moved: string(limits.Of(changelimit.Moved)), Changed: string(limits.Of(changelimit.Changed)),
		}
		for name, limit := range limits.Columns {
			m.Columns[name] = string(limit)
		}
		if b := limits.Bounds; b != nil {
			m.Bounds = &pb.LayerBounds{Min: uint64(b.Min), Max: uint64(b.Max), Bbox: b.Box[:]}
		}
		list = append(list, m)
	}
	return list
}

// suggestionMessages suggests configuration changes for each layer, such as different change limits. The suggestions are
// based on the layer's history of published captures.
func suggestionMessages(state *fsm.State, environment string, layers []limitedLayer, captures []*fsm.Capture) []*pb.PlanSuggestion {
	var suggestions []plans.Suggestion
	for _, layer := range layers {
		record := state.CapturedTable(environment, capture.Name(layer.Layer))
		if record == nil {
			continue
		}
		header := capture.ScopeOf(state.Capture(record.Published())).Header
		suggestions = append(suggestions, planning.Advice(state, environment, layer.Layer, capture.History(captures, layer.Layer, &header))...)
	}
	return planning.SuggestionMessages(suggestions)
}

// changeMessages returns what a capture changes in those of the layers for which it was compared.
func changeMessages(c *fsm.Capture, layers []limitedLayer) (list []*pb.LayerChanges) {
	byLayer := capture.CountsOf(c)
	for _, layer := range layers {
		if counts, found := byLayer[strings.ToLower(layer.ID)]; found {
			list = append(list, layer.changes(counts))
		}
	}
	return list
}

func (l limitedLayer) changes(counts changelimit.Counts) *pb.LayerChanges {
	m := &pb.LayerChanges{Layer: l.ID, Features: uint64(counts.Before), FeaturesAfter: uint64(counts.After), Compared: counts.Compared}
	if counts.To != nil {
		m.Located = new(uint64(counts.To.Located))
	}
	for _, u := range l.limits[0].Usages(counts) {
		count := uint64(u.Count)
		switch u.Measure {
		case changelimit.Removed, changelimit.NetLoss:
			m.Removed = max(m.GetRemoved(), count)
		case changelimit.Added:
			m.Added = count
		case changelimit.Moved:
			m.Moved = count
		case changelimit.Changed:
			if count > m.GetChanged() && u.Limit != changelimit.Any {
				m.Changed = count
				m.ChangedColumn = u.Column
			}
		case changelimit.BelowMin, changelimit.AboveMax, changelimit.OutsideBox: // bounds have no field of their own in m
		}
	}
	for _, u := range l.limits.Exceeded(counts) {
		measure := u.Measure
		if measure == changelimit.NetLoss {
			measure = changelimit.Removed
		}
		if slices.Contains(m.GetExceeded(), string(measure)) {
			continue
		}
		m.Exceeded = append(m.Exceeded, string(measure))
		if measure == changelimit.Changed { // a column with a lower limit matters more than one with more changes
			m.Changed = uint64(u.Count)
			m.ChangedColumn = u.Column
		}
	}
	return m
}
