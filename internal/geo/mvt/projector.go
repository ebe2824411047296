package mvt

import (
	"slices"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
)

// projector converts the coordinates of a source to the units of a tile.
type projector struct {
	view   orb.Bound // the tile with its buffer, in the source's coordinates
	shifts []float64 // what is added to x, for each copy of the world
	west   float64   // in the source's coordinates
	xScale float64   // units per unit of the source
	north  float64   // in metres
	yScale float64   // units per metre

	toMercator projection.Function // nil unless the source is in degrees
	// samples has y for evenly spaced latitudes of the view. Interpolating between them is ten times as fast as the
	// projection, and accurate to a twentieth of a unit.
	samples          []float64
	sampleCount      int
	samplesPerDegree float64
}

func newProjector(t geo.Tile, source Source) projector {
	box := t.Box(0)
	buffered := t.Box(Margin)
	scale := Extent / (box.MaxX - box.MinX)
	p := projector{
		view: orb.Bound{Min: orb.Point{buffered.MinX, buffered.MinY}, Max: orb.Point{buffered.MaxX, buffered.MaxY}},
		west: box.MinX, xScale: scale, north: box.MaxY, yScale: scale,
	}
	world := geo.WorldWidth(geo.WebMercator)
	if source.Degrees {
		metresPerDegree := world / geo.WorldWidth(geo.WGS84)
		world = geo.WorldWidth(geo.WGS84)
		p.west /= metresPerDegree
		p.xScale *= metresPerDegree
		p.toMercator, _ = projection.Between(geo.WGS84, geo.WebMercator)
		toDegrees, _ := projection.Between(geo.WebMercator, geo.WGS84)
		for _, corner := range []*orb.Point{&p.view.Min, &p.view.Max} {
			corner[0] /= metresPerDegree
			_, corner[1] = toDegrees(0, corner[1])
		}
		p.sampleCount = max(32, 2048>>(t.Matrix/2))
		p.samplesPerDegree = float64(p.sampleCount) / (p.view.Max[1] - p.view.Min[1])
	}
	for wrap := -source.Wraps; wrap <= source.Wraps; wrap++ {
		p.shifts = append(p.shifts, float64(wrap)*world)
	}
	return p
}

func (p *projector) point(at orb.Point, shift float64) orb.Point {
	return orb.Point{(at[0] + shift - p.west) * p.xScale, p.exactY(at[1])}
}

func (p *projector) exactY(y float64) float64 {
	if p.toMercator != nil {
		_, y = p.toMercator(0, y)
	}
	return (p.north - y) * p.yScale
}

// append appends a projected path.
func (p *projector) append(out, path []orb.Point, shift float64) []orb.Point {
	if p.samples == nil && p.sampleCount > 0 {
		p.samples = make([]float64, p.sampleCount+1)
		for i := range p.samples {
			p.samples[i] = p.exactY(p.view.Min[1] + float64(i)/p.samplesPerDegree)
		}
	}
	start := len(out)
	out = slices.Grow(out, len(path))[:start+len(path)]
	projected := out[start:]
	west := p.west - shift
	end := float64(p.sampleCount)
	for i := range path {
		from := &path[i]
		to := &projected[i]
		to[0] = (from[0] - west) * p.xScale
		position := (from[1] - p.view.Min[1]) * p.samplesPerDegree
		if position >= 0 && position < end {
			k := int(position)
			to[1] = p.samples[k] + (position-float64(k))*(p.samples[k+1]-p.samples[k])
		} else {
			to[1] = p.exactY(from[1])
		}
	}
	return out
}
