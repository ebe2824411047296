package index

import (
	"uuid"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/model"
)

// checkPublicID reports an id column that the layer's properties omit. A capture cannot tell whether the database generates
// the column, so its table is checked instead.
func (x *Index) checkPublicID(layer *model.Layer) []geo.Finding {
	if layer.IDColumn == "" || x.IsCapture() || !layer.OmitsColumn(layer.IDColumn) {
		return nil
	}
	id := model.IDColumn{Name: layer.IDColumn, Type: "string"}
	for _, column := range x.Columns() {
		if column.Name == id.Name {
			id.Type = column.Type
		}
	}
	if id.Type == "string" && x.hasOnlyUUIDs(id.Name) {
		id.Type = "uuid"
	}
	return geo.PublicID(layer, id)
}

// hasOnlyUUIDs reports whether each id in a column is a UUID. Files have no such type.
func (x *Index) hasOnlyUUIDs(column string) bool {
	for i := range x.Len() {
		if _, err := uuid.Parse(string(rawjson.Plain(x.GivenID(column, i)))); err != nil {
			return false
		}
	}
	return true
}
