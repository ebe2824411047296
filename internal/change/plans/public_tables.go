package plans

import (
	"fmt"
	"slices"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/exposure"
	"github.com/honua-io/honua-gitops/internal/syntax/cqltext"
)

// PublicTables says which rows and columns of databases anybody can read. A filter or check that nobody has approved may
// run only over these, because its counts would reveal hidden values one question at a time.
//
// It fails closed: one public layer must show everything, under the same spelling of connection and table.
type PublicTables struct {
	layers map[tableKey][]*model.Layer
	// table is that of the layer in question. It is nil in a plan that is made without a database, and decides nothing.
	table *TableData
}

// PublicTablesOf returns what is public in any of the models, which may be nil.
func PublicTablesOf(models ...*model.Model) PublicTables {
	public := PublicTables{layers: map[tableKey][]*model.Layer{}}
	for _, m := range models {
		sources := model.SourcesByID(model.OrEmpty(m))
		for layer := range model.OrEmpty(m).Layers() {
			if source := sources[model.Fold(layer.DataSource)]; source.IsDatabase() && !layer.Private {
				key := tableKeyOf(source, layer)
				public.layers[key] = append(public.layers[key], layer)
			}
		}
	}
	return public
}

// WithTable returns p for questions about one layer, whose table was looked up. Only the table tells which column is
// public as the feature id, and whether "geometry" is a hidden column.
func (p PublicTables) WithTable(table *TableData) PublicTables {
	p.table = table
	return p
}

// anyLayer reports whether a test holds for some public layer that reads the same geometries as the given one. The
// test sees the primary key as IDColumn, if that is known.
func (p PublicTables) anyLayer(source *model.DataSource, layer *model.Layer, test func(public *model.Layer) bool) bool {
	knowsPrimaryKey := p.table != nil && layer.IDColumn == ""
	return slices.ContainsFunc(p.layers[tableKeyOf(source, layer)], func(declared *model.Layer) bool {
		public := *declared
		if public.IDColumn == "" && knowsPrimaryKey {
			public.IDColumn = p.table.Key
		}
		return public.GeometryColumn == layer.GeometryColumn && test(&public)
	})
}

// geometryAlias is what a check may call the geometry, whatever its column is called.
const geometryAlias = "geometry"

// hasGeometryAlias reports whether geometryAlias means the geometry of a layer. A column of that name takes precedence.
func (p PublicTables) hasGeometryAlias(layer *model.Layer) bool {
	if listedType(layer, geometryAlias) != "" {
		return false
	}
	return p.table == nil || (p.table.Fits && !slices.Contains(p.table.Columns, geometryAlias))
}

// CoversLayer reports whether all that a layer shows, and all that its filter newly tests, is public.
func (p PublicTables) CoversLayer(source *model.DataSource, layer *model.Layer) bool {
	return p.anyLayer(source, layer, func(public *model.Layer) bool {
		showsUnlisted := len(layer.Properties) == 0 && len(public.Properties) > 0
		return !showsUnlisted && showsAll(public, model.PropertyNames(layer.Properties)) && coversFilter(public, layer)
	})
}

// coversFilter reports whether another layer keeps all terms of l's filter, and adds only tests of what l shows.
func coversFilter(l, other *model.Layer) bool {
	if !exposure.ParseRows(other.Filter).Within(exposure.ParseRows(l.Filter)) {
		return false
	}
	approved := cqltext.Terms(l.Filter)
	retyped := func(column string) bool { return listedType(l, column) != listedType(other, column) }
	for _, term := range cqltext.Terms(other.Filter) {
		kept := slices.ContainsFunc(approved, func(t cqltext.Term) bool { return t.Key == term.Key })
		if kept && slices.ContainsFunc(term.Properties, retyped) { // it may select other rows now
			return false
		}
		if !kept && !showsAll(l, term.Properties) {
			return false
		}
	}
	return true
}

// CoversCheck reports whether all that a check of a layer reads is public. A check reads every row.
func (p PublicTables) CoversCheck(source *model.DataSource, layer *model.Layer, check model.Check) bool {
	var columns []string
	for _, term := range cqltext.Terms(check.Every) {
		columns = append(columns, term.Properties...)
	}
	if p.hasGeometryAlias(layer) {
		columns = slices.DeleteFunc(columns, func(column string) bool { return column == geometryAlias })
	}
	columns = append(columns, check.Unique...)
	if check.Fresh != nil && check.Fresh.Column != "" {
		columns = append(columns, check.Fresh.Column)
	}
	return p.anyLayer(source, layer, func(public *model.Layer) bool {
		return len(exposure.ParseRows(public.Filter)) == 0 && showsAll(public, columns)
	})
}

// hiddenChecks returns a change for each new or changed check of a database layer that reads something non-public.
func (p PublicTables) hiddenChecks(pair DataPair) (changes []fieldChange) {
	if !pair.NewSource.IsDatabase() {
		return nil
	}
	for _, check := range pair.After.Checks {
		approved := pair.SameGeometries() && pair.Before.HasCheck(check)
		if !approved && !p.CoversCheck(pair.NewSource, pair.After, check) {
			changes = append(changes, fieldChange{field: "checks", rule: changeCheckHidden, detail: fmt.Sprintf(
				"the check %s reads rows or columns that are not public, and its results reveal something about them", check.Name())})
		}
	}
	return changes
}

func showsAll(l *model.Layer, columns []string) bool {
	hidden := func(column string) bool {
		return column != l.IDColumn && column != l.GeometryColumn && listedType(l, column) == ""
	}
	return len(l.Properties) == 0 || !slices.ContainsFunc(columns, hidden)
}

// listedType returns the type of a column in the layer's properties, or "".
func listedType(l *model.Layer, column string) string {
	for _, p := range l.Properties {
		if p.Name == column {
			return p.Type
		}
	}
	return ""
}
