package index

import (
	"slices"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/geojson"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

// view says how a layer shows the features of a file: with which ids and properties, and in which reference system.
type view struct {
	data   *Index
	ids    *IDs
	whole  bool            // the properties are copied from the file without changes
	names  []string        // otherwise, the names of the properties in the layer's order
	keys   [][]byte        // the names as JSON, each with its colon
	values [][]byte        // those of the present feature
	crs    geojson.Rewrite // nil: the coordinates are copied from the file
}

// view returns the view of a layer. A layer that declares no properties shows all of them.
func (x *Index) view(layer *catalog.Layer, crs geo.CRS) (view, error) {
	coordinates, err := geojson.RewriteTo(crs, x.meta.rules())
	if err != nil {
		return view{}, err
	}
	v := view{data: x, ids: x.IDs(layer.IDColumn), whole: len(layer.Properties) == 0, crs: coordinates}
	v.names = slices.Grow(v.names, len(layer.Properties))
	for _, p := range layer.Properties {
		v.names = append(v.names, p.Name)
	}
	if v.whole || x.meta.Summary.hasExactly(v.names) {
		v.whole = true
		return v, nil
	}
	v.values = make([][]byte, len(v.names))
	for _, name := range v.names {
		v.keys = append(v.keys, append(rawjson.Quote(name), ':'))
	}
	return v, nil
}

// append adds one feature as a GeoJSON Feature.
func (v *view) append(out []byte, index int) []byte {
	e := v.data.entry(index)
	record := v.data.part(e.offset, e.id+e.geometry+e.properties)
	id, geometry, properties := record[:e.id], record[e.id:e.id+e.geometry], record[e.id+e.geometry:]
	var scratch [20]byte
	if v.ids.column != "" || !v.ids.Unique() {
		id = v.ids.At(index, scratch[:])
	}
	const frame = 64 // bytes of the names and brackets around the parts
	out = append(slices.Grow(out, len(record)+frame), `{"type":"Feature"`...)
	if len(id) > 0 {
		out = append(out, `,"id":`...)
		out = append(out, id...)
	}
	out = append(out, `,"geometry":`...)
	out = v.appendGeometry(out, geometry)
	out = append(out, `,"properties":`...)
	if v.whole {
		out = rawjson.AppendOrNull(out, properties)
	} else {
		out = v.appendProperties(out, properties)
	}
	return append(out, '}')
}

func (v *view) appendGeometry(out, geometry []byte) []byte {
	if v.crs == nil || rawjson.IsNull(geometry) {
		return rawjson.AppendOrNull(out, geometry)
	}
	return v.crs.Append(out, geometry)
}

// appendProperties adds each declared property, with null if the feature lacks it, so that all features have the same
// properties.
func (v *view) appendProperties(out, object []byte) []byte {
	clear(v.values)
	next, missing := 0, len(v.names)
	for key, value := range rawjson.Members(object) {
		at := next // most layers list their columns in the order of the file
		if at == len(v.names) || v.names[at] != string(key) {
			at = slices.IndexFunc(v.names, func(name string) bool { return name == string(key) })
			if at < 0 {
				continue
			}
		}
		v.values[at], next = value, at+1
		missing--
		if missing == 0 {
			break
		}
	}
	out = append(out, '{')
	for i, value := range v.values {
		if i > 0 {
			out = append(out, ',')
		}
		out = append(out, v.keys[i]...)
		out = rawjson.AppendOrNull(out, value)
	}
	return append(out, '}')
}
