package plans

import (
	"slices"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/aspect"
)

// DataPair is a layer that reads a file of the repository before or after a change, and whose features may therefore
// change.
type DataPair struct {
	// Before and After are the layer. One of them is nil if the layer is added or removed.
	Before, After *model.Layer
	// Old and New are the files that it reads. One of them is zero if the layer does not exist then, or reads other data.
	Old, New model.DataFile
	// OldSource and NewSource are its data sources. They are nil where the layer is.
	OldSource, NewSource *model.DataSource
}

// Layer returns the layer as it will be, or as it was if it is removed.
func (p DataPair) Layer() *model.Layer {
	if p.After != nil {
		return p.After
	}
	return p.Before
}

// Columns returns the properties that the layer shows both before and after, or nil if these are all.
func (p DataPair) Columns() []string {
	var columns []string
	for i, layer := range []*model.Layer{p.Before, p.After} {
		if layer == nil || len(layer.Properties) == 0 {
			continue
		}
		names := make([]string, 0, len(layer.Properties))
		for _, property := range layer.Properties {
			if i == 0 || columns == nil || slices.Contains(columns, property.Name) {
				names = append(names, property.Name)
			}
		}
		columns = names
	}
	return columns
}

// DataPairs returns the layers of two models that read a file of the repository, and whose features or columns may differ
// or have to be checked again: first those of the new model, then those that are removed. Either model may be nil.
func DataPairs(old, next *model.Model) []DataPair {
	return slices.DeleteFunc(ChangedLayers(old, next), func(p DataPair) bool { return p.Old.SHA256 == "" && p.New.SHA256 == "" })
}

// ChangedLayers is DataPairs for the layers of all data sources.
func ChangedLayers(old, next *model.Model) []DataPair {
	before := model.OrEmpty(old)
	after := model.OrEmpty(next)
	earlier := model.LayersByID(before)
	later := model.LayersByID(after)
	pairOf := pairer(before, after)
	var pairs []DataPair
	for s := range after.Services {
		for i := range after.Services[s].Layers {
			layer := &after.Services[s].Layers[i]
			if pair := pairOf(earlier[model.Fold(layer.ID)], layer); !pair.same() {
				pairs = append(pairs, pair)
			}
		}
	}
	for s := range before.Services {
		for i := range before.Services[s].Layers {
			if layer := &before.Services[s].Layers[i]; later[model.Fold(layer.ID)] == nil {
				pairs = append(pairs, pairOf(layer, nil))
			}
		}
	}
	return pairs
}

// pairer returns a function that pairs a layer of each model, or nil, and finds their data.
func pairer(before, after *model.Model) func(old, next *model.Layer) DataPair {
	oldSources := model.SourcesByID(before)
	newSources := model.SourcesByID(after)
	find := func(sources map[string]*model.DataSource, layer *model.Layer) (*model.DataSource, model.DataFile) {
		if layer != nil {
			if source := sources[model.Fold(layer.DataSource)]; source != nil {
				return source, source.Data
			}
		}
		return nil, model.DataFile{}
	}
	return func(old, next *model.Layer) DataPair {
		p := DataPair{Before: old, After: next}
		p.OldSource, p.Old = find(oldSources, old)
		p.NewSource, p.New = find(newSources, next)
		return p
	}
}

// changed returns the aspects in which the layer differs. An added or removed layer differs in all.
func (p DataPair) changed() aspect.Set {
	changed := aspect.Changed(p.Before, p.After) | aspect.Changed(p.OldSource, p.NewSource)
	if p.Old.SHA256 != p.New.SHA256 { // a caller may have set the files without the sources' Data
		changed |= aspect.Table
	}
	if p.OldSource.IsDatabase() && p.NewSource.IsDatabase() { // the table is the same, however its captures are read
		changed &^= aspect.Import
	}
	return changed
}

// SameRows reports whether the layer selects the same rows before and after, with the same geometries and ids.
func (p DataPair) SameRows() bool {
	return !p.changed().Any(aspect.Origin | aspect.Geometry | aspect.Shape | aspect.Filter)
}

// SameGeometries reports whether the layer reads the same geometry column of the same table, in the same CRS.
func (p DataPair) SameGeometries() bool { return !p.changed().Any(aspect.Origin | aspect.Geometry) }

// committed reports whether the layer reads a file of the repository both before and after.
func (p DataPair) committed() bool { return p.Old.SHA256 != "" && p.New.SHA256 != "" }

// sameTable reports whether the layer reads the same table or file before and after.
func (p DataPair) sameTable() bool { return !p.changed().Any(aspect.Origin) }

// same reports whether the layer serves the same features, and has no new check.
func (p DataPair) same() bool {
	changed := p.changed()
	if changed.Any(aspect.Origin | aspect.Import | aspect.Geometry | aspect.Shape | aspect.Filter | aspect.Columns) {
		return false
	}
	if changed.Any(aspect.FilePath) && p.NewSource.Options.FileColumn != "" {
		return false
	}
	if changed.Any(aspect.Limits) && p.committed() && p.limitsNewColumn() {
		return false
	}
	return !changed.Any(aspect.Checks) || !model.AddsOrRewordsCheck(p.Before.Checks, p.After.Checks)
}
