package compare

import (
	"context"
	"errors"
	"slices"

	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/aspect"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
)

// This file finds what readers get differently because a layer gains model.Layer.ExplicitTimes or OnlyMulti. Nodes apply
// these rules when they serve, so comparing two indexes does not show them.

// addNewRules sets LayerData.NewRules for the layers that gain a rule.
func (c *Comparer) addNewRules(ctx context.Context, from *files, before, after *model.Model, found []plans.LayerData) []plans.LayerData {
	if before == nil || after == nil {
		return found
	}
	earlier := model.LayersByID(before)
	sources := model.SourcesByID(before)
	for layer := range after.Layers() {
		old := earlier[model.Fold(layer.ID)]
		if old == nil || !differsOnlyInRules(old, layer) {
			continue
		}
		var effects []string
		description, err := c.describe(ctx, from, before, sources[model.Fold(old.DataSource)], old)
		if err != nil {
			effects = []string{"its times or geometry types may change, which could not be checked: " + whyUnread(ctx, err)}
		} else {
			effects = effectsOfRules(old, layer, description)
		}
		if len(effects) == 0 {
			continue
		}
		at := slices.IndexFunc(found, func(d plans.LayerData) bool { return d.Layer == layer })
		if at < 0 { // an entry that adds no line and no risk to the plan
			at = len(found)
			found = append(found, plans.LayerData{Layer: layer, SameData: true, Change: datachange.Summary{Compared: true}})
		}
		found[at].NewRules = effects
	}
	return found
}

// differsOnlyInRules reports whether a layer gains a rule by a newer dialect, and not by an edit.
func differsOnlyInRules(old, next *model.Layer) bool {
	gains := (next.ExplicitTimes && !old.ExplicitTimes) || (next.OnlyMulti && !old.OnlyMulti)
	return gains && !aspect.Changed(old, next).Any(aspect.Table|aspect.Shape|aspect.Columns)
}

var errNotInUse = errors.New("its connection is not in use")

// servesConnection reports whether the version that this node serves has a connection, for live or for captured layers.
func (c *Comparer) servesConnection(environment string, source *model.DataSource) bool {
	if c.Registry == nil {
		return false
	}
	current, release, ok := c.Registry.Current(environment)
	if !ok {
		return false
	}
	defer release()
	return slices.ContainsFunc(current.Model().DataSources, func(s model.DataSource) bool { return connectionOf(&s) == connectionOf(source) })
}

// describe returns what the features of a layer look like. It opens only connections that are in use.
func (c *Comparer) describe(
	ctx context.Context, from *files, m *model.Model, source *model.DataSource, layer *model.Layer,
) (*geo.Description, error) {
	v, err := from.view(ctx, source, layer)
	if err != nil {
		return nil, err
	}
	if v != nil { // the comparison of its features shows their zones
		defer v.close()
		return &geo.Description{Properties: v.side.Columns, MultiColumn: !v.index.HasSingleGeometries()}, nil
	}
	if !c.servesConnection(m.Environment, source) {
		return nil, errNotInUse
	}
	bound, release := Bind(ctx, c.Registry, m, []model.Layer{*layer})
	defer release()
	if bound[layer.ID] == nil {
		return nil, errNotInUse
	}
	ctx, cancel := context.WithTimeout(ctx, lookupTime)
	defer cancel()
	return bound[layer.ID].Describe(ctx)
}

func effectsOfRules(old, next *model.Layer, description *geo.Description) (effects []string) {
	gainsTimes := next.ExplicitTimes && !old.ExplicitTimes
	if gainsTimes && len(description.Zoneless) > 0 {
		effects = append(effects, "times without a zone are no longer served as UTC, in "+datachange.NameColumns(description.Zoneless)+
			"; to keep that, give the property timeZone: UTC")
	}
	if choices := geo.TimeChoices(next, description.Properties); gainsTimes && len(choices) > 0 {
		effects = append(effects, "the parameter datetime is refused until the key time names one of "+datachange.NameColumns(choices))
	}
	if next.OnlyMulti && !old.OnlyMulti && !description.MultiColumn {
		effects = append(effects, "single geometries are served as "+next.GeometryType)
	}
	return effects
}
