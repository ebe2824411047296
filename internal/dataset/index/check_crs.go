package index

import (
	"fmt"
	"math"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/internal/model"
)

// checkAdditionalCRS returns a warning for each CRS in layer.CRS that cannot represent all features. A client that
// requests such a CRS gets the affected features without a geometry.
func (x *Index) checkAdditionalCRS(layer *model.Layer) (findings []geo.Finding) {
	extent := x.meta.Extent
	for _, code := range layer.CRS {
		transform, known := x.servingRules().Between(geo.WGS84, code)
		if !known || extent == nil || x.isStorageCRS(code) {
			continue
		}
		// Most layers lie well inside the valid area of the projection. If the whole extent can be projected, there is no
		// need to test each feature.
		if reachesBox(transform, orb.Bound{Min: orb.Point{extent.MinX, extent.MinY}, Max: orb.Point{extent.MaxX, extent.MaxY}}, 32) {
			continue
		}
		for row := range x.Len() {
			if box := x.Bound(row); !box.IsEmpty() && !reachesBox(transform, box, 1) {
				findings = append(findings, geo.Finding{
					Field: "crs", Code: geo.CodeSRID, Warning: true, Topic: fmt.Sprint("crs reach ", code),
					Message: fmt.Sprintf("the projection of EPSG:%d does not reach all features, such as %s; in that CRS they have no geometry",
						code, x.describeFeature(row)),
				})
				break
			}
		}
	}
	return findings
}

// reachesBox reports whether `transform` gives finite coordinates for every point of a grid over the given box. The
// grid divides each side of the box into `steps` intervals.
func reachesBox(transform projection.Function, box orb.Bound, steps int) bool {
	for i := range steps + 1 {
		for j := range steps + 1 {
			lon := box.Min[0] + (box.Max[0]-box.Min[0])*float64(i)/float64(steps)
			lat := box.Min[1] + (box.Max[1]-box.Min[1])*float64(j)/float64(steps)
			if east, north := transform(lon, lat); math.IsNaN(east+north) || math.IsInf(east+north, 0) {
				return false
			}
		}
	}
	return true
}

// servingRules returns the projection rules for answering requests in another CRS.
func (x *Index) servingRules() projection.Rules { return x.meta.rules().Extrapolating() }
