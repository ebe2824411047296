// Package trace converts projected lines and polygons to WGS 84 where converting their vertices is not enough. An edge
// from 179° to -179° would go around the earth, and a ring around a pole would enclose nothing.
//
// It follows each edge in the projected plane, and adds vertices where the edge bends in degrees. Lines and polygons are
// cut at the antimeridian, as RFC 7946 recommends.
package trace

import (
	"encoding/json"
	"math"
	"slices"

	"github.com/paulmach/orb"
	"github.com/paulmach/orb/planar"

	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

const (
	// MinWidth is the number of degrees of longitude up to which no geometry needs tracing.
	MinWidth = 5
	// polarLatitude is where an edge wider than MinWidth begins to need tracing.
	polarLatitude = 60
	// tolerance is how far a traced edge may be from the true one, in degrees: about 100 m.
	tolerance = 1e-3
	// maxLongitude is how far east a geometry may continue before dialects.CutShapes; see geo.BBox.MayBeDegrees.
	maxLongitude = 360
	// snapDistance is how near to the antimeridian a vertex counts as on it, in degrees: about 1 m. Many files were cut
	// before they were projected, and their rounding errors would otherwise become slivers.
	snapDistance = 1e-5
	// maxDepth limits how often an edge is halved.
	maxDepth = 20
	// A geometry may gain spareVertices, and one more for each byte of its text. That bounds the size of the result.
	spareVertices = 4096
)

// LeavesMap reports whether the box of a converted geometry extends beyond the antimeridian, where some projections continue.
func LeavesMap(box orb.Bound) bool { return box.Left() < -180 || box.Right() > 180 }

// IsNeeded reports whether a geometry whose vertices were converted to WGS 84 has an edge that jumps across the map, or a
// long edge near a pole.
func IsNeeded(converted orb.Geometry) bool {
	switch g := converted.(type) {
	case orb.LineString:
		for i := 1; i < len(g); i++ {
			width := math.Abs(g[i].Lon() - g[i-1].Lon())
			isPolar := max(math.Abs(g[i].Lat()), math.Abs(g[i-1].Lat())) > polarLatitude
			if width > 90 || (width > MinWidth && isPolar) { // so wide an edge may pass a pole from any latitude
				return true
			}
		}
	case orb.Ring:
		return IsNeeded(orb.LineString(g))
	case orb.Polygon:
		return isNeededForAny(g)
	case orb.MultiLineString:
		return isNeededForAny(g)
	case orb.MultiPolygon:
		return isNeededForAny(g)
	case orb.Collection:
		return isNeededForAny(g)
	}
	return false
}

func isNeededForAny[Part orb.Geometry](parts []Part) bool {
	return slices.ContainsFunc(parts, func(part Part) bool { return IsNeeded(part) })
}

// Geometry converts a geometry in valid, compact GeoJSON. It returns nil if a vertex cannot be converted.
func Geometry(projected []byte, toWGS84 projection.Function, dialect model.Dialect) []byte {
	t := tracer{transform: toWGS84, spare: spareVertices + len(projected), alwaysCuts: dialect >= dialects.CutShapes}
	text, _ := json.Marshal(t.geometry(projected)) // JSON has no NaN
	return text
}

type tracer struct {
	transform  projection.Function
	spare      int // how many more vertices may be added
	alwaysCuts bool
}

type geometry struct {
	Type        string     `json:"type"`
	Coordinates any        `json:"coordinates,omitzero"`
	Geometries  []geometry `json:"geometries,omitzero"`
}

func (t *tracer) geometry(text []byte) geometry {
	g := geometry{Type: string(rawjson.Plain(rawjson.Member(text, "type")))}
	coordinates := rawjson.Member(text, "coordinates")
	switch g.Type {
	case "Point":
		g.Coordinates = t.point(coordinates)
	case "MultiPoint":
		g.Coordinates = each(coordinates, t.point)
	case "LineString":
		return singleOrMulti(g.Type, t.line(coordinates))
	case "MultiLineString":
		g.Coordinates = append([]path{}, slices.Concat(each(coordinates, t.line)...)...)
	case "Polygon":
		return singleOrMulti(g.Type, t.polygon(coordinates))
	case "MultiPolygon":
		g.Coordinates = append([]polygon{}, slices.Concat(each(coordinates, t.polygon)...)...)
	default:
		g.Geometries = each(rawjson.Member(text, "geometries"), t.geometry)
	}
	return g
}

func singleOrMulti[Part any](kind string, parts []Part) geometry {
	if len(parts) == 1 {
		return geometry{Type: kind, Coordinates: parts[0]}
	}
	return geometry{Type: "Multi" + kind, Coordinates: parts}
}

// each converts the elements of a JSON array.
func each[T any](array []byte, convert func([]byte) T) []T {
	converted := []T{}
	for element := range rawjson.Elements(array) {
		converted = append(converted, convert(element))
	}
	return converted
}

func (t *tracer) point(text []byte) position {
	p := parsePosition(text)
	if len(p) == 0 {
		return p
	}
	return t.convert(p, 0)
}

// line returns several parts only if it has to cut the line.
func (t *tracer) line(text []byte) []path {
	line := t.follow(each(text, parsePosition))
	box := line.moveEastOf(-180)
	mustCut := box.Right() > maxLongitude || (t.alwaysCuts && LeavesMap(box))
	if !mustCut {
		return []path{line}
	}
	pieces := cut(line, turnOf(line[0], 0))
	if first := pieces[0].ring().Bound(); t.alwaysCuts && len(pieces) > 1 && first.Min == first.Max {
		return pieces[1:] // the line begins on the antimeridian
	}
	return pieces
}

// convert returns a position in WGS 84, with the longitude that is nearest to another one.
func (t *tracer) convert(p position, near float64) position {
	const halfTurn = 180 + 1e-6 // half of an edge around a world map must keep its direction
	lon, lat := t.transform(p[0], p[1])
	if math.Abs(lon-near) > halfTurn {
		lon -= 360 * math.Round((lon-near)/360)
	}
	if t.alwaysCuts && math.Abs(math.Remainder(lon-180, 360)) < snapDistance {
		lon = math.Round(lon)
	}
	return p.at(lon, lat)
}

// isPole reports whether all meridians meet in a projected position, so that its own longitude means nothing.
func (t *tracer) isPole(p position) bool {
	if _, lat := t.transform(p[0], p[1]); math.Abs(lat) < 90-1e-6 {
		return false
	}
	left, _ := t.transform(p[0]-1, p[1])
	right, _ := t.transform(p[0]+1, p[1])
	return math.Abs(math.Remainder(left-right, 360)) > MinWidth
}

// follow converts a path, whose longitudes then have no jumps.
func (t *tracer) follow(projected path) path {
	if len(projected) == 0 {
		return projected
	}
	for len(projected) > 2 && t.isPole(projected[0]) && t.isPole(projected[1]) {
		projected = projected[1:]
	}
	out := path{t.convert(projected[0], 0)}
	for i, to := range projected[1:] {
		from := projected[i]
		last := out.last()
		end := t.convert(to, last[0])
		switch { // an edge reaches and leaves a pole on a meridian
		case t.isPole(to):
			out = append(out, end.at(last[0], end[1]))
		case !t.isPole(from):
			out = t.appendEdge(out, from, to, maxDepth)
		case i == 0:
			out = path{last.at(end[0], last[1]), end}
		default:
			out = append(out, last.at(end[0], last[1]), end)
		}
	}
	return out
}

// appendEdge appends a projected edge to a path that ends with its converted start.
func (t *tracer) appendEdge(out path, from, to position, depth int) path {
	start := out.last()
	half := from.towards(to, 0.5)
	middle := t.convert(half, start[0])
	if math.IsNaN(middle[0] + middle[1]) { // the edge leaves the area of its datum
		middle = start
	}
	end := t.convert(to, middle[0])
	bends := planar.DistanceFromSegment(start.point(), end.point(), middle.point()) > tolerance
	if !bends || depth == 0 || t.spare == 0 {
		return append(out, end)
	}
	t.spare--
	out = t.appendEdge(out, from, half, depth-1)
	return t.appendEdge(out, half, to, depth-1)
}
