package index

import (
	"encoding/binary"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/geo/wkb"
)

// A storage geometry is a feature's geometry as its table stores it. Requests in the table's CRS use only that, because a
// conversion back from WGS 84 would be off by up to metres: the database knows datum grids and heights, and this build
// does not.
//
// It follows the feature's properties, as a length and well-known binary. Its R-tree has the items in the order of the other
// one, because features that are close in one CRS are close in the other.

// storageLengthBytes is the size of the length.
const storageLengthBytes = 4

// addStorageGeometry writes that of the present feature. A feature without a geometry in WGS 84 gets none, because comparisons
// of captures would not see its changes.
func (w *Writer) addStorageGeometry(geometry []byte, hasWGS84 bool) {
	bounds := nowhere()
	if bound, ok := wkb.Bound(geometry); ok && hasWGS84 {
		bounds = boxOf(bound)
	} else {
		geometry = nil
	}
	var length [storageLengthBytes]byte
	binary.NativeEndian.PutUint32(length[:], uint32(len(geometry)))
	w.out.write(length[:])
	w.out.write(geometry)
	if w.meta.Count%blockFeatures == 0 {
		w.storageBoxes = append(w.storageBoxes, make([]box32, blockFeatures))
	}
	w.storageBoxes[w.meta.Count/blockFeatures][w.meta.Count%blockFeatures] = bounds.rounded()
}

// openStorageTree sets damaged like arrayAt.
func (x *Index) openStorageTree(damaged *bool) {
	x.storageTree = tree{items: x.tree.items, exact: x.storageBox}
	var root []box32
	for _, level := range x.meta.StorageLevels {
		root = arrayAt[box32](x.content, level, damaged)
		x.storageTree.levels = append(x.storageTree.levels, root)
	}
	for _, b := range root {
		extent := geo.BBox{MinX: float64(b.minX), MaxX: float64(b.maxX), SRID: x.meta.Traits.StorageSRID}
		x.storageWraps = max(x.storageWraps, extent.Wraps())
	}
}

// isStorageCRS reports whether the features have storage geometries with an EPSG code.
func (x *Index) isStorageCRS(epsg int) bool { return epsg != 0 && epsg == x.meta.Traits.StorageSRID }

// SupportsCRS reports whether features can be returned in a CRS, and be selected by areas in it.
func (x *Index) SupportsCRS(epsg int) bool {
	if x.isStorageCRS(epsg) {
		return true
	}
	_, known := x.meta.rules().Between(geo.WGS84, epsg)
	return known
}

// storageGeometry returns well-known binary, which is empty if the feature has no geometry.
func (x *Index) storageGeometry(feature int) []byte {
	e := x.entry(feature)
	at := e.offset + uint64(e.id) + uint64(e.geometry) + uint64(e.properties)
	length := binary.NativeEndian.Uint32(x.part(at, storageLengthBytes))
	return x.part(at+storageLengthBytes, length)
}

// storageShape returns nil if the feature has no geometry.
func (x *Index) storageShape(feature int) orb.Geometry {
	shape, _ := wkb.Decode(x.storageGeometry(feature)) // the writer has checked it
	return shape
}

func (x *Index) storageBox(feature uint32) box {
	if bound, ok := wkb.Bound(x.storageGeometry(int(feature))); ok {
		return boxOf(bound)
	}
	return nowhere()
}

// appendStorageGeometry adds GeoJSON, with the code that writes it for a live table.
func (x *Index) appendStorageGeometry(out []byte, feature int, northFirst bool) []byte {
	if text, err := wkb.AppendGeoJSON(out, x.storageGeometry(feature), wkb.Options{NorthFirst: northFirst}); err == nil {
		return text
	}
	return rawjson.AppendOrNull(out, nil)
}
