package index

import (
	"cmp"
	"slices"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo/geojson"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

// A projected shape across the antimeridian is cut there, because a map in degrees ends there. In a CRS that continues,
// its parts would share an edge, which makes a polygon invalid. The index therefore also has the uncut geometry of such a
// feature: the file's own vertices in WGS 84. Only responses use it. Searches and tiles use the cut geometry.

// uncutEntry locates the GeoJSON text of an uncut geometry.
type uncutEntry struct {
	offset          uint64
	feature, length uint32
}

// noteUncut keeps the converted geometry of the present feature, if tracing has cut it.
func (w *Writer) noteUncut(text []byte, converted, traced orb.Geometry) {
	box := traced.Bound()
	isCut := box.Left() == -180 && box.Right() == 180
	if !isCut || w.meta.geometryDialect() < dialects.WholeShapes {
		return
	}
	w.uncut = text
	if separated := geojson.SeparateIslands(text, converted); separated != nil && w.repairs { // as for the cut geometry
		w.uncut = separated
	}
}

// storeUncut writes the geometry that noteUncut kept, if there is one.
func (w *Writer) storeUncut() {
	if w.uncut == nil {
		return
	}
	at := uncutEntry{offset: w.out.offset, feature: uint32(w.meta.Count), length: uint32(len(w.uncut))}
	w.uncutEntries = append(w.uncutEntries, at)
	w.out.write(w.uncut)
}

// uncutGeometry returns nil unless the feature was cut, and the CRS to which fromWGS84 converts continues at the cut.
func (x *Index) uncutGeometry(feature int, fromWGS84 projection.Function) []byte {
	at, found := slices.BinarySearchFunc(x.uncut, uint32(feature), func(e uncutEntry, feature uint32) int {
		return cmp.Compare(e.feature, feature)
	})
	if !found || !projection.ContinuesAcross180(fromWGS84, x.Bound(feature).Center().Lat()) {
		return nil
	}
	return x.part(x.uncut[at].offset, x.uncut[at].length)
}
