package cql

import (
	"math"

	"github.com/paulmach/orb"
)

// box makes an area from the numbers of a BBOX. There are four, or six with heights, which are
// ignored.
func (b *builder) box(at int, numbers []float64) (operand, error) {
	if len(numbers) != 4 && len(numbers) != 6 {
		return operand{}, b.errorf(at, "a box has four numbers, or six with heights")
	}
	half := len(numbers) / 2
	low := b.east(orb.Point(numbers[:2]))
	high := b.east(orb.Point(numbers[half : half+2]))
	if !b.onEarth(low) || !b.onEarth(high) {
		return operand{}, b.errorf(at, "%s", outside)
	}
	if low[1] > high[1] || (low[0] > high[0] && !b.schema.Degrees) {
		return operand{}, b.errorf(at, "the first corner of a box is its lower left one")
	}
	if low[0] > high[0] {
		return operand{at: at, value: areaLiteral{orb.Collection{
			orb.Bound{Min: low, Max: orb.Point{180, high[1]}}, orb.Bound{Min: orb.Point{-180, low[1]}, Max: high},
		}}}, nil
	}
	return operand{at: at, value: areaLiteral{orb.Bound{Min: low, Max: high}}}, nil
}

const outside = "a latitude is from -90 to 90, and a longitude from -360 to 360"

// onEarth returns false for numbers that cannot be degrees. Longitudes may continue beyond the
// antimeridian.
func (b *builder) onEarth(p orb.Point) bool {
	return !b.schema.Degrees || (math.Abs(p[0]) <= 360 && math.Abs(p[1]) <= 90)
}

// east returns a position with the easting or longitude first.
func (b *builder) east(p orb.Point) orb.Point {
	if b.schema.NorthFirst {
		return orb.Point{p[1], p[0]}
	}
	return p
}

// area checks a geometry, and returns it with the easting or longitude first.
func (b *builder) area(at int, geometry orb.Geometry) (operand, error) {
	problem := ""
	positions := func(points []orb.Point, least int) []orb.Point {
		converted := make([]orb.Point, len(points))
		for i, p := range points {
			converted[i] = b.east(p)
			if math.IsNaN(p[0]-p[0]) || math.IsNaN(p[1]-p[1]) {
				problem = "a coordinate is no number"
			} else if !b.onEarth(converted[i]) {
				problem = outside
			}
		}
		if len(points) < least {
			problem = "a line has at least two positions, and a ring at least four"
		}
		return converted
	}
	polygon := func(rings orb.Polygon) orb.Polygon {
		converted := make(orb.Polygon, len(rings))
		for i, ring := range rings {
			converted[i] = positions(ring, 4)
			if len(ring) > 0 && ring[0] != ring[len(ring)-1] {
				problem = "the last position of a ring is its first one"
			}
		}
		if len(rings) == 0 {
			problem = "a polygon has at least one ring"
		}
		return converted
	}
	var convert func(orb.Geometry) orb.Geometry
	convert = func(geometry orb.Geometry) orb.Geometry {
		switch g := geometry.(type) {
		case orb.Point:
			return positions([]orb.Point{g}, 1)[0]
		case orb.LineString:
			return orb.LineString(positions(g, 2))
		case orb.Polygon:
			return polygon(g)
		}
		parts := singles(geometry)
		if len(parts) == 0 {
			problem = "the area is empty"
		}
		var all orb.Collection
		for _, part := range parts {
			all = append(all, convert(part))
		}
		return all
	}
	converted := convert(geometry)
	if problem != "" {
		return operand{}, b.errorf(at, "%s", problem)
	}
	return operand{at: at, value: areaLiteral{converted}}, nil
}

// singles returns the points, lines, polygons and boxes of which an area consists.
func singles(geometry orb.Geometry) []orb.Geometry {
	var parts []orb.Geometry
	switch g := geometry.(type) {
	case nil:
	case orb.MultiPoint:
		for _, p := range g {
			parts = append(parts, p)
		}
	case orb.MultiLineString:
		for _, line := range g {
			parts = append(parts, line)
		}
	case orb.MultiPolygon:
		for _, polygon := range g {
			parts = append(parts, polygon)
		}
	case orb.Collection:
		for _, part := range g {
			parts = append(parts, singles(part)...)
		}
	default:
		parts = append(parts, g)
	}
	return parts
}
