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
	whole bool            // the properties are copied from the file without changes
	row   *row            // otherwise, it keeps the properties in the layer's order
	crs   geojson.Rewrite // nil: the coordinates are copied from the file
	// fromWGS84 is the conversion that crs applies. It is set only if the index has uncut geometries.
	fromWGS84 projection.Function
	// storage is the CRS of the storage geometries if those are shown, and otherwise nil.
	storage *geo.CRS
}

// view returns the view of a layer. A layer that declares no properties shows all of them.
func (x *Index) view(layer *model.Layer, crs geo.CRS) (view, error) {
	names := make([]string, len(layer.Properties))
	for i, p := range layer.Properties {
		names[i] = p.Name
	}
	if x.meta.Summary.hasExactly(names) {
		names = nil
	}
	v := view{data: x, ids: x.LayerIDs(layer), whole: len(names) == 0, row: x.newRow(names)}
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
	id, geometry, properties := record[:e.id], record[e.id:e.id+e.geometry], record[e.id+e.geometry:]
	var scratch [20]byte
	switch {
	case v.ids.column != "" && v.ids.keeps(index):
		id = canonical(v.row.value(index, v.ids.column))
	case !v.ids.Unique():
		id = v.ids.At(index, scratch[:])
	}
	const frame = 64 // bytes of the names and brackets around the parts
	out = append(slices.Grow(out, len(record)+frame), `{"type":"Feature"`...)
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
		out = v.appendProperties(out, index)
	}
	return append(out, '}')
}

func (v *view) appendGeometry(out []byte, feature int, geometry []byte) []byte {
	if v.storage != nil {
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

// appendProperties adds each declared property, with null if the feature lacks it, so that all features have the same
// properties.
func (v *view) appendProperties(out []byte, feature int) []byte {
	out = append(out, '{')
	for i, value := range v.row.kept(feature) {
		if i > 0 {
			out = append(out, ',')
		}
		out = append(out, v.row.picked.Key(i)...)
		out = rawjson.AppendOrNull(out, value)
	}
	return append(out, '}')
}
