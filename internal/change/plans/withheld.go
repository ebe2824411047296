package plans

import (
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/exposure"
)

// Withheld is a layer that an older version may not serve whole.
type Withheld struct {
	// Layer is its id in lower case.
	Layer string
	// Columns are left out, and sorted. Without any, the layer stays private.
	Columns []string
}

// Columns returns the columns that a layer without properties gets from its source. known is false if that cannot be said.
type Columns func(source *model.DataSource, layer *model.Layer) (names []string, known bool)

// WithheldFrom returns what target shows and readers cannot see in seen, sorted by layer (I40). It decides for every rollback
// and every restore.
//
// Versions are compared for the same source. A withdrawn column is left out. A layer that was removed or made private, or that
// would show more rows, stays private. Data that seen shows under another name are not withheld, and neither are rows that a
// newer export lacks.
func WithheldFrom(target, seen *model.Model, columns Columns) (withheld []Withheld) {
	pairs := layerPairs(target, seen)
	targetGrants := target.Grants()
	seenGrants := seen.Grants()
	later := byID(seenGrants, func(g *exposure.Grant) string { return g.Layer })
	found := map[string]Withheld{}
	for i := range targetGrants {
		g := &targetGrants[i]
		id := model.Fold(g.Layer)
		pair, hasPair := pairs[id]
		if !hasPair || !sharesSource(later[id], g) {
			continue
		}
		isCompared := pair.nameColumns(g, later[id], columns)
		if g.IsPublic() && (!isCompared || pair.unhidesRows()) {
			found[id] = Withheld{Layer: id}
		}
	}
	for _, gain := range exposure.NewChange(seenGrants, targetGrants, nil).Gains() {
		id := model.Fold(gain.Layer)
		if _, isPrivate := found[id]; isPrivate {
			continue
		}
		if w, isWithheld := withhold(gain, later[id], pairs[id].target); isWithheld {
			found[id] = w
		}
	}
	for _, w := range found {
		withheld = append(withheld, w)
	}
	slices.SortFunc(withheld, func(a, b Withheld) int { return strings.Compare(a.Layer, b.Layer) })
	return withheld
}

// withhold decides about the gain of one layer. next is what readers see under its id, or nil. A private layer can lose columns,
// but cannot become more private.
func withhold(gain exposure.Gain, next *exposure.Grant, layer *model.Layer) (w Withheld, isWithheld bool) {
	w.Layer = model.Fold(gain.Layer)
	switch {
	case next == nil || (gain.IsPublic() && !next.IsPublic()):
		return w, gain.IsPublic()
	case !sharesSource(next, gain.Grant):
		return w, false
	case gain.IsPublic() && !gain.Rows.Within(next.Rows):
		return w, true
	case next.Columns.Contains(exposure.OtherColumns):
		return w, false
	}
	missing := slices.DeleteFunc(slices.Clone(gain.Gained), func(column string) bool { return hasColumn(next.Columns, column) })
	named := missing.Named()
	if len(named) < len(missing) || !layer.CanOmit(named) { // such as another geometry, or the id
		return w, gain.IsPublic()
	}
	w.Columns = named
	return w, len(named) > 0
}

// hasColumn reports whether a set has a column, in whichever form of Unicode. Coordinates with swapped axes are the same data.
func hasColumn(set exposure.Columns, column string) bool {
	canonical := func(name string) string {
		if sources, isGeometry := strings.CutPrefix(name, exposure.Geometry()); isGeometry {
			return exposure.Geometry(slices.Sorted(strings.FieldsSeq(sources))...)
		}
		return norm.NFC.String(name)
	}
	return set.Contains(column) || slices.ContainsFunc(set, func(name string) bool { return canonical(name) == canonical(column) })
}

// sharesSource reports whether two grants read the same file or table. A table of the same name counts, so that a new host or
// password in the same commit makes no difference.
func sharesSource(next, earlier *exposure.Grant) bool {
	return slices.ContainsFunc(next.Sources, func(a exposure.Source) bool {
		return slices.ContainsFunc(earlier.Sources, func(b exposure.Source) bool {
			samePattern := a.Pattern != "" && a.Pattern == b.Pattern
			return a.Table == b.Table && (a.Table != "" || a.Location == b.Location || samePattern)
		})
	})
}

// layerPair is the layer with one id in two versions.
type layerPair struct {
	target, seen             *model.Layer
	targetSource, seenSource *model.DataSource
}

func layerPairs(target, seen *model.Model) map[string]layerPair {
	target = model.OrEmpty(target)
	seen = model.OrEmpty(seen)
	seenLayers := model.LayersByID(seen)
	targetSources := model.SourcesByID(target)
	seenSources := model.SourcesByID(seen)
	pairs := map[string]layerPair{}
	for layer := range target.Layers() {
		if other := seenLayers[model.Fold(layer.ID)]; other != nil {
			pairs[model.Fold(layer.ID)] = layerPair{layer, other, targetSources[model.Fold(layer.DataSource)], seenSources[model.Fold(other.DataSource)]}
		}
	}
	return pairs
}

// nameColumns replaces "all columns" in the grants of a pair with their names, where they can differ. It returns false if the
// columns of a file are unknown.
func (p layerPair) nameColumns(target, seen *exposure.Grant, columns Columns) (isCompared bool) {
	hasSameFiles := slices.Equal(p.targetSource.Files, p.seenSource.Files)
	bothShowAll := len(p.target.Properties)+len(p.seen.Properties) == 0
	if bothShowAll && hasSameFiles && len(p.seen.Withheld) == 0 {
		return true
	}
	name := func(g *exposure.Grant, source *model.DataSource, layer *model.Layer) bool {
		if len(layer.Properties) > 0 {
			return true
		}
		names, known := columns(source, layer)
		if known {
			others := slices.DeleteFunc(slices.Clone(g.Columns), func(column string) bool { return column == exposure.OtherColumns })
			shown := slices.DeleteFunc(slices.Clone(names), func(column string) bool { return !layer.ShowsColumn(column) })
			g.Columns = exposure.NewColumns(append(others, shown...)...)
		}
		return known
	}
	name(target, p.targetSource, p.target) // else it gains all columns
	return name(seen, p.seenSource, p.seen) || (hasSameFiles && len(p.seen.Withheld) == 0)
}

// unhidesRows reports whether the target publishes the hidden rows of a sheet, which readers do not get now.
func (p layerPair) unhidesRows() bool {
	return p.seenSource.Options.HiddenRows == model.HiddenRowsSkip && p.targetSource.Options.HiddenRows == model.HiddenRowsPublish
}
