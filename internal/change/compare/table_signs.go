package compare

import (
	"maps"
	"math"
	"slices"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

const (
	metresPerDegree = math.Pi / 180 * orb.EarthRadius
	// An extent is displaced if it shifts by a tenth of its diagonal, and by minShift metres.
	minShift = 100
	// It has outliers if it grows by this many diagonals, and by a degree.
	outlierDiagonals = 2
	namedColumns     = 5
)

// tableSigns returns the signs of a broken load. They have counts, distances and column names, and no positions.
func tableSigns(old, next registry.Profile) []datachange.Sign {
	signs := datachange.CountDropped(old.Rows, next.Rows)
	if next.Rows == 0 && old.Rows > 0 && len(signs) == 0 {
		signs = append(signs, datachange.Sign{Code: model.SignCountDropped, Message: "the layer becomes empty"})
	}
	if emptied := emptiedColumns(old, next); len(emptied) > 0 {
		signs = append(signs, datachange.Sign{
			Code: model.SignColumnEmptied, Message: "more than half of the values are lost in " + quantity.List(emptied, namedColumns),
		})
	}
	if message := displacement(old, next); message != "" {
		signs = append(signs, datachange.Sign{Code: model.SignOutliers, Message: message})
	}
	return signs
}

// emptiedColumns returns the columns whose share of non-null values falls below half of what it was.
func emptiedColumns(old, next registry.Profile) []string {
	if old.Estimated || next.Estimated || old.Rows == 0 || next.Rows == 0 {
		return nil
	}
	emptied := func(before, after int) bool {
		return 2*float64(after)/float64(next.Rows) < float64(before)/float64(old.Rows)
	}
	var columns []string
	if emptied(old.Geometries, next.Geometries) {
		columns = append(columns, "the geometry")
	}
	for _, name := range slices.Sorted(maps.Keys(next.NonNull)) {
		if emptied(old.NonNull[name], next.NonNull[name]) {
			columns = append(columns, name)
		}
	}
	return columns
}

// displacement says how the new extent leaves the old one, or returns "".
func displacement(old, next registry.Profile) string {
	was := old.Extent
	is := next.Extent
	switch {
	case was != nil && is == nil && next.Geometries > 0:
		return "some geometries have no valid position"
	case was == nil || is == nil:
		return ""
	}
	// Near the antimeridian, one extent may continue beyond 180 while the other has negative longitudes.
	turns := math.Round((was.MinX + was.MaxX - is.MinX - is.MaxX) / 2 / 360)
	is = &geo.BBox{MinX: is.MinX + 360*turns, MinY: is.MinY, MaxX: is.MaxX + 360*turns, MaxY: is.MaxY}
	diagonal := length(was, was.MaxX-was.MinX, was.MaxY-was.MinY)
	shift := length(was, commonMove(is.MinX-was.MinX, is.MaxX-was.MaxX), commonMove(is.MinY-was.MinY, is.MaxY-was.MaxY))
	growth := length(was, max(0, was.MinX-is.MinX, is.MaxX-was.MaxX), max(0, was.MinY-is.MinY, is.MaxY-was.MaxY))
	switch {
	case shift > max(diagonal/10, minShift):
		return "the extent moves by " + quantity.Distance(shift)
	case growth > max(outlierDiagonals*diagonal, metresPerDegree):
		return "some features lie up to " + quantity.Distance(growth) + " outside the earlier extent"
	}
	return ""
}

// commonMove returns how far two opposite edges both move in the same direction.
func commonMove(a, b float64) float64 {
	if a*b <= 0 {
		return 0
	}
	return min(math.Abs(a), math.Abs(b))
}

// length converts an offset in degrees to metres, at the latitude of a box.
func length(at *geo.BBox, dx, dy float64) float64 {
	latitude := (at.MinY + at.MaxY) / 2 * math.Pi / 180
	return metresPerDegree * math.Hypot(dx*math.Cos(latitude), dy)
}
