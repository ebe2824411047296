package plans

import (
	"slices"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
)

// Changes after which readers get the same features.
const (
	changeStated        = "detected or default value stated"
	changeSourceRenamed = "datasource renamed"
	changeFilterSpacing = "filter respaced"
	changeLabel         = "keywords or alias"
)

// sameFeatures reports whether a comparison found that a layer reads the same file, and serves the same features of it.
func sameFeatures(p DataPair, data *LayerData) bool {
	if data == nil || !p.committed() || p.Old.SHA256 != p.New.SHA256 || !data.Change.Compared {
		return false
	}
	c := data.Change
	return c.Added+c.Removed+c.Moved+c.Changed+c.Renumbered+c.Rounded == 0 && len(columnRisks(c.Columns, true)) == 0
}

// adopt makes two values equal if exactly one of them is unset, which leaves it to detection, and reports whether it did.
func adopt[T comparable](old *T, next, unset T) bool {
	if *old == next || (*old != unset && next != unset) {
		return false
	}
	*old = next
	return true
}

// withStated returns the old model with the values that the new one merely writes down, or leaves to detection again, so
// that they do not count as changes. It notes their fields in d.stated.
func (d *differ) withStated(before, after *model.Model) *model.Model {
	if len(d.data) == 0 {
		return before
	}
	later := model.LayersByID(after)
	pair := pairer(before, after)
	unaffected := map[string]bool{} // by data source: none of its layers serves other features
	before = before.MapLayers(func(old *model.Layer) {
		next := later[model.Fold(old.ID)]
		same := next != nil && sameFeatures(pair(old, next), d.data[model.Fold(old.ID)])
		if earlier, seen := unaffected[model.Fold(old.DataSource)]; !seen || earlier {
			unaffected[model.Fold(old.DataSource)] = same
		}
		if same {
			d.stated[ruleKey{KindLayer, model.Fold(old.ID)}] = adoptLayer(old, next)
		}
	})
	before.DataSources = slices.Clone(before.DataSources)
	sources := model.SourcesByID(after)
	for i := range before.DataSources {
		old := &before.DataSources[i]
		if next := sources[model.Fold(old.ID)]; next != nil && unaffected[model.Fold(old.ID)] {
			var fields fieldList
			now := parser.FileOptionsOf(&next.Options)
			for j, option := range parser.FileOptionsOf(&old.Options) {
				fields.stated(option.Name, adopt(option.Value, *now[j].Value, ""))
			}
			d.stated[ruleKey{KindDataSource, model.Fold(old.ID)}] = fields
		}
	}
	return before
}

func adoptLayer(old, next *model.Layer) (fields fieldList) {
	fields.stated("table", adopt(&old.Table, next.Table, ""))
	fields.stated("geometryColumn", adopt(&old.GeometryColumn, next.GeometryColumn, ""))
	fields.stated("geometryType", adopt(&old.GeometryType, next.GeometryType, "Geometry"))
	fields.stated("srid", adopt(&old.SRID, next.SRID, 0))
	fields.stated("idColumn", adopt(&old.IDColumn, next.IDColumn, ""))
	if len(old.Properties) == 0 && len(next.Properties) > 0 { // the reverse would publish future columns
		old.Properties = next.Properties
		fields.stated("properties", true)
	}
	return fields
}

func (l *fieldList) stated(field string, is bool) {
	if is {
		*l = append(*l, fieldChange{field: field, rule: changeStated})
	}
}

// renamedSource reports whether a layer's data source has another id, and reads the same.
func (p DataPair) renamedSource() bool {
	a := p.OldSource
	b := p.NewSource
	return a != nil && b != nil && a.Type == b.Type && a.ConnectionString == b.ConnectionString && a.Data.Path == b.Data.Path && a.Options == b.Options
}

// isLabel reports whether a property only describes something to people, as a title does.
func isLabel(name string) bool { return model.Fold(name) == "keywords" || model.Fold(name) == "alias" }
