// Package capturefile reads and writes captures: copies of the rows of a database table.
//
// A capture is one Zstandard stream. It starts with the Header as a line of JSON. Each row follows as one cell for each
// column: a varint length, and that many bytes. An empty cell is null. A geometry is WKB, and any other value is the JSON
// that the live table would serve. The compressed bytes depend on the version of the compression library, so use [Digest]
// to test whether two captures have the same rows.
//
// The file layout has two versions. Version 2 adds the geometries in the table's own CRS, and two flags that are needed
// to answer queries as the live table would (Column.Padded and Column.UUID). A table that needs none of these is written
// in version 1, so that upgrading Honua does not change the hash of its file.
//
// Clusters store these files, so any change to the layout needs a new Header.Version. It also needs a new cluster format
// (see package format), so that it is not written until all nodes can read it.
package capturefile

import (
	"slices"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/model"
)

// The versions of the layout.
const (
	Version1 = 1
	// Version2 adds the coordinates that the table stores.
	Version2 = 2
)

// The values of Column.Type that are no property type.
const (
	TypeID       = "id"
	TypeGeometry = "geometry" // in WGS 84
	// TypeStorageGeometry is a geometry in the CRS of its layers. It exists from Version2 on, unless that CRS is WGS 84.
	TypeStorageGeometry = "storageGeometry"
)

// Header describes the columns of a capture. It has no values of rows.
type Header struct {
	Version int      `json:"version"`
	Columns []Column `json:"columns"`
	// Key is the column of the ids of layers that name none.
	Key string `json:"key,omitempty"`
	// All means that the capture has every column that features can show.
	All bool `json:"all,omitempty"`
	// RowSecurity means that row-level security applied to the read.
	RowSecurity bool `json:"rowSecurity,omitempty"`
}

// Column is a column of the table in one representation. A column that layers read as several types occurs several times.
type Column struct {
	Name string `json:"name"`
	// Type is TypeID, TypeGeometry, TypeStorageGeometry or one of model.PropertyTypes.
	Type string `json:"type"`
	// Natural means that Type is the one that the column has if no layer declares another.
	Natural bool `json:"natural,omitempty"`
	// LayerSRID is the srid of the layers that read a geometry, and SRID the CRS in which it is stored.
	LayerSRID int `json:"layerSrid,omitempty"`
	SRID      int `json:"srid,omitempty"`
	// Padded marks a property of the type char(n), and UUID an id of the type uuid. Both exist from Version2 on.
	Padded bool `json:"padded,omitempty"`
	UUID   bool `json:"uuid,omitempty"`
}

// IsProperty reports whether the column is neither an id nor a geometry.
func (c Column) IsProperty() bool {
	return c.Type != TypeID && c.Type != TypeGeometry && c.Type != TypeStorageGeometry
}

// View is the part of a capture that one layer needs.
type View struct {
	// IDColumn is empty for the table's key.
	IDColumn       string
	GeometryColumn string
	SRID           int
	// Properties are the listed ones. Without any, the layer needs all columns.
	Properties []Column
	// Unlisted are the other columns that the layer's filter and checks read.
	Unlisted []string
}

// ViewOf returns what a layer needs of its table.
func ViewOf(layer *model.Layer) *View {
	v := &View{IDColumn: layer.IDColumn, GeometryColumn: layer.GeometryColumn, SRID: layer.SRID}
	if len(layer.Properties) == 0 {
		return v
	}
	var known []string
	for _, p := range layer.Properties {
		v.Properties = append(v.Properties, Column{Name: p.Name, Type: p.Type})
		known = append(known, p.Name)
	}
	v.Unlisted = slices.DeleteFunc(testedColumns(layer, geo.UnlistedInFilter(layer)), func(name string) bool { return slices.Contains(known, name) })
	return v
}

// testedColumns returns the columns of a layer's checks together with some of its filter, sorted.
func testedColumns(layer *model.Layer, read []string) []string {
	for _, check := range layer.Checks {
		read = slices.Concat(read, check.Unique, cql.PropertyNames(check.Every))
		if check.Fresh != nil && check.Fresh.Column != "" {
			read = append(read, check.Fresh.Column)
		}
	}
	slices.Sort(read)
	return slices.DeleteFunc(slices.Compact(read), func(name string) bool {
		return name == layer.GeometryColumn || name == "geometry" // as checks call it
	})
}

// Has reports whether a capture has all columns that a layer needs.
func (h *Header) Has(layer *model.Layer) bool {
	v := ViewOf(layer)
	if len(layer.Properties) == 0 { // the capture has all columns that the table had, but a filter or a check may need a newer one
		v.Unlisted = testedColumns(layer, cql.PropertyNames(layer.Filter))
	}
	_, complete := h.project(v)
	return complete
}

// Published returns the columns of a capture that a layer shows.
func (h *Header) Published(layer *model.Layer) (properties []model.Property) {
	for _, p := range layer.Properties {
		properties = append(properties, model.Property{Name: p.Name, Type: p.Type})
	}
	for _, c := range h.Columns {
		if c.Natural && len(layer.Properties) == 0 {
			properties = append(properties, model.Property{Name: c.Name, Type: c.Type})
		}
	}
	return properties
}

// Stored returns a property with the type in which the capture has it: its own if possible, and otherwise another one.
func (h *Header) Stored(p model.Property) (stored model.Property, found bool) {
	for _, c := range h.Columns {
		if c.Name == p.Name && c.IsProperty() && (!found || c.Type == p.Type) {
			stored = model.Property{Name: c.Name, Type: c.Type}
			found = true
		}
	}
	return stored, found
}

// HasStorageGeometry reports whether a capture has the coordinates that the table stores for a layer.
func (h *Header) HasStorageGeometry(layer *model.Layer) bool {
	return layer.SRID == geo.WGS84 || h.geometry(TypeStorageGeometry, layer.GeometryColumn, layer.SRID) >= 0
}

// FiltersByPadded reports whether a layer's filter reads a padded column, and so may select other rows than in Version1.
func (h *Header) FiltersByPadded(layer *model.Layer) bool {
	names := cql.PropertyNames(layer.Filter)
	return slices.ContainsFunc(h.Columns, func(c Column) bool { return c.Padded && slices.Contains(names, c.Name) })
}

// geometry returns the position of a geometry column, or -1.
func (h *Header) geometry(columnType, name string, layerSRID int) int {
	return slices.IndexFunc(h.Columns, func(c Column) bool {
		return c.Type == columnType && c.Name == name && c.LayerSRID == layerSRID
	})
}

// projection has the positions of a view's columns in a row. That of a missing one is -1.
type projection struct {
	id, geometry, storageGeometry int
	properties                    []int
}

// project finds the columns of a view. An unlisted column that is missing is left out: the filter or check then says so.
func (h *Header) project(v *View) (p projection, complete bool) {
	idName := v.IDColumn
	if idName == "" {
		idName = h.Key
	}
	p.id = slices.IndexFunc(h.Columns, func(c Column) bool { return c.Type == TypeID && c.Name == idName })
	p.geometry = h.geometry(TypeGeometry, v.GeometryColumn, v.SRID)
	p.storageGeometry = h.geometry(TypeStorageGeometry, v.GeometryColumn, v.SRID)
	complete = p.id >= 0 && p.geometry >= 0 && (h.All || len(v.Properties) > 0)
	add := func(matches func(Column) bool) {
		if at := slices.IndexFunc(h.Columns, matches); at >= 0 {
			p.properties = append(p.properties, at)
		} else {
			complete = false
		}
	}
	for _, wanted := range v.Properties {
		add(func(c Column) bool { return c.Name == wanted.Name && c.Type == wanted.Type })
	}
	for _, name := range v.Unlisted {
		add(func(c Column) bool { return c.Name == name && c.Natural })
	}
	for at, c := range h.Columns {
		if len(v.Properties) == 0 && c.Natural {
			p.properties = append(p.properties, at)
		}
	}
	return p, complete
}
