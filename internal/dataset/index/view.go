package index

import (
	"slices"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/geojson"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/model"
)

// view says how a layer shows the features of a file: with which ids and properties, and in which reference system.
type view struct {
	data  *Index
	ids   *IDs
	whole bool // the properties are copied from the file without changes
	row   *row // otherwise, it keeps the properties in the layer's order
	// sparse means that a property which a feature lacks is left out, instead of being null.
	sparse bool
	crs    geojson.Rewrite // nil: the coordinates are copied from the file
	// fromWGS84 is the conversion that crs applies. It is set only if the index has uncut geometries.
	fromWGS84 projection.Function
	// storage is the CRS of the storage geometries if those are shown, and otherwise nil.
	storage       *geo.CRS
	skipsGeometry bool
}

// view returns the view of a layer, with the columns and geometries that a query asks for. A layer that declares no
// properties shows all of them.
func (x *Index) view(layer *model.Layer, q geo.Query) (view, error) {
	crs := q.CRS
	columns := q.Columns
	v := view{data: x, ids: x.LayerIDs(layer), sparse: len(layer.Properties) == 0, skipsGeometry: q.SkipGeometry}
	properties := layer.Properties
	showsAll := layer.ShowsAllColumns() && columns == nil
	if v.sparse && !showsAll {
		properties = layer.Shown(x.Columns())
	}
	names := make([]string, 0, len(properties))
	for _, p := range properties {
		if columns == nil || columns[p.Name] {
			names = append(names, p.Name)
		}
	}
	v.whole = showsAll || (len(names) > 0 && x.meta.Summary.hasExactly(names))
	if v.whole {
		names = nil
	}
	v.row = x.newRow(names)
	if x.isStorageCRS(crs.EPSG()) {
		v.storage = new(crs)
		return v, nil
	}
	if len(x.uncut) > 0 {
		v.fromWGS84, _ = x.servingRules().Between(geo.WGS84, crs.EPSG()) // RewriteTo reports an unknown CRS
	}
	var err error
	v.crs, err = geojson.RewriteTo(crs, x.servingRules())
	return v, err
}

// append adds one feature as a GeoJSON Feature.
func (v *view) append(out []byte, index int) []byte {
	e := v.data.entry(index)
	record := v.data.part(e.offset, e.id+e.geometry+e.properties)
	id := record[:e.id]
	geometry := record[e.id : e.id+e.geometry]
	properties := record[e.id+e.geometry:]
	var scratch [20]byte
	switch {
	case v.ids.column != "" && v.ids.keeps(index):
		id = canonical(v.row.value(index, v.ids.column))
	case !v.ids.Unique():
		id = v.ids.At(index, scratch[:])
	}
	const frame = 64 // bytes of the names and brackets around the parts
	if v.skipsGeometry {
		geometry = nil
	}
	out = append(slices.Grow(out, len(id)+len(geometry)+len(properties)+frame), `{"type":"Feature"`...)
	if len(id) > 0 {
		out = append(out, `,"id":`...)
		out = append(out, id...)
	}
	out = append(out, `,"geometry":`...)
	out = v.appendGeometry(out, index, geometry)
	out = append(out, `,"properties":`...)
	if v.whole {
		out = rawjson.AppendOrNull(out, properties)
	} else {
		out = v.row.of(index).AppendObject(out, !v.sparse)
	}
	return append(out, '}')
}

func (v *view) appendGeometry(out []byte, feature int, geometry []byte) []byte {
	if v.storage != nil && !v.skipsGeometry {
		return v.data.appendStorageGeometry(out, feature, v.storage.NorthFirst)
	}
	if v.crs == nil || rawjson.IsNull(geometry) {
		return rawjson.AppendOrNull(out, geometry)
	}
	if uncut := v.data.uncutGeometry(feature, v.fromWGS84); uncut != nil {
		geometry = uncut
	}
	return v.crs.Append(out, geometry)
}
