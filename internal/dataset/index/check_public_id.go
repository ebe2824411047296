package index

import (
	"bytes"
	"cmp"
	"uuid"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/model"
)

// checkPublicID reports an id column that the layer's properties omit. A capture cannot tell whether the database generates
// the column, so its table is checked instead.
func (x *Index) checkPublicID(layer *model.Layer) []geo.Finding {
	if x.IsCapture() || len(layer.Properties) == 0 {
		return nil
	}
	id := model.IDColumn{Name: layer.IDColumn, Type: "string"}
	if id.Name == "" {
		id.Name = x.repeatedByIDs(layer)
	}
	if id.Name == "" || !layer.OmitsColumn(id.Name) {
		return nil
	}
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

// repeatedByIDs returns an omitted property that has the values of the features' own ids, or "". If a listed property has them
// too, they are published anyway.
func (x *Index) repeatedByIDs(layer *model.Layer) (omitted string) {
	for _, column := range x.Columns() {
		if !x.idsRepeat(column.Name) {
			continue
		}
		if !layer.OmitsColumn(column.Name) {
			return ""
		}
		omitted = cmp.Or(omitted, column.Name)
	}
	return omitted
}

// idsRepeat reports whether features have ids of their own, and each equals the value of a property.
func (x *Index) idsRepeat(column string) (found bool) {
	for i := range x.Len() {
		own := x.GivenID("", i)
		if len(own) == 0 && i == 0 {
			return false
		}
		if len(own) > 0 && !bytes.Equal(rawjson.Plain(own), rawjson.Plain(x.GivenID(column, i))) {
			return false
		}
		found = true
	}
	return found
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
