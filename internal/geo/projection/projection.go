// Package projection converts coordinates between CRSs, for data sources that cannot do it themselves.
//
// A System converts its coordinates to longitude and latitude in WGS 84, and back. That takes up to two steps: a map
// projection (method), and a change of datum (shift). It supports the projections of national systems. Without a change
// of datum, results agree with PROJ within a millimetre. A change of datum uses seven parameters instead of grids of
// shifts. Its accuracy is that in the EPSG registry, mostly 1 to 3 m; see System.Accuracy. For a system that cannot be
// converted in this way, the error names the system.
package projection

import (
	"math"

	"github.com/paulmach/orb"
	"github.com/paulmach/orb/project"

	"github.com/honua-io/honua-gitops/internal/geo"
)

const (
	// radius is the semi-major axis of WGS 84 in metres, which is also the radius of the sphere in EPSG:3857.
	radius = 6378137.0
	// limit is the largest latitude that is converted to Mercator, in degrees, because the poles would be at infinity.
	limit = 89.999999
)

// Function converts an easting or longitude and a northing or latitude to another system. The result is NaN if that is
// not possible.
type Function func(x, y float64) (float64, float64)

// Between is Rules.Between with the rules of 0.4.0.
func Between(from, to int) (Function, bool) { return Rules{}.Between(from, to) }

// between is Between for pairs of systems whose axes have the same directions everywhere.
func between(from, to int) (Function, bool) {
	switch {
	case from == to:
		return func(x, y float64) (float64, float64) { return x, y }, true
	case from == geo.WGS84 && to == geo.WebMercator:
		return toMercator, true
	case from == geo.WebMercator && to == geo.WGS84:
		return fromMercator, true
	}
	return nil, false
}

func toMercator(x, y float64) (float64, float64) {
	y = max(-limit, min(limit, y))
	return radius * radians(x), radius * math.Asinh(math.Tan(radians(y)))
}

func fromMercator(x, y float64) (float64, float64) {
	return degrees(x / radius), degrees(math.Atan(math.Sinh(y / radius)))
}

func radians(x float64) float64 { return x * (math.Pi / 180) }
func degrees(x float64) float64 { return x * (180 / math.Pi) }

// Boxes converts a box to another system, as one or two boxes. It returns false unless the result is exact, which needs
// systems in which each coordinate depends only on the corresponding one of the other system. See Image for other pairs.
func Boxes(b geo.BBox, to int) ([]geo.BBox, bool) {
	transform, ok := between(b.EPSG(), to)
	if !ok {
		return nil, false
	}
	parts := b.Parts()
	for i, part := range parts {
		minX, minY := transform(part.MinX, part.MinY)
		maxX, maxY := transform(part.MaxX, part.MaxY)
		parts[i] = geo.BBox{MinX: minX, MinY: minY, MaxX: maxX, MaxY: maxY, SRID: to}
	}
	return parts, true
}

// Image returns a box that contains the converted box and is slightly larger, so that it also contains everything in the
// original one. It returns false if a part of the box cannot be converted.
func Image(b geo.BBox, transform Function) (geo.BBox, bool) {
	points := pointsIn(b)
	for i, p := range points {
		points[i][0], points[i][1] = transform(p[0], p[1])
	}
	image, ok := hull(points)
	return enlarged(image), ok
}

// pointsIn returns a grid of points in a box. They are so close that the converted box bends between them by less than
// enlarged adds.
func pointsIn(b geo.BBox) []orb.Point {
	const pieces = 24
	points := make([]orb.Point, 0, (pieces+1)*(pieces+1))
	for i := range pieces + 1 {
		for j := range pieces + 1 {
			points = append(points, orb.Point{b.MinX + (b.MaxX-b.MinX)*float64(i)/pieces, b.MinY + (b.MaxY-b.MinY)*float64(j)/pieces})
		}
	}
	return points
}

// hull returns the box around points, or false if one of them is not finite.
func hull(points []orb.Point) (geo.BBox, bool) {
	box := geo.BBox{MinX: math.Inf(1), MinY: math.Inf(1), MaxX: math.Inf(-1), MaxY: math.Inf(-1)}
	for _, p := range points {
		x := p[0]
		y := p[1]
		if math.IsNaN(x-x) || math.IsNaN(y-y) {
			return box, false
		}
		box.MinX = min(box.MinX, x)
		box.MaxX = max(box.MaxX, x)
		box.MinY = min(box.MinY, y)
		box.MaxY = max(box.MaxY, y)
	}
	return box, true
}

func enlarged(b geo.BBox) geo.BBox {
	const margin = 0.02
	wide := margin*(b.MaxX-b.MinX) + 1e-6
	high := margin*(b.MaxY-b.MinY) + 1e-6
	b.MinX -= wide
	b.MaxX += wide
	b.MinY -= high
	b.MaxY += high
	return b
}

// Geometry converts a geometry in place.
func Geometry(geometry orb.Geometry, transform Function) orb.Geometry {
	return project.Geometry(geometry, func(p orb.Point) orb.Point {
		x, y := transform(p[0], p[1])
		return orb.Point{x, y}
	})
}
