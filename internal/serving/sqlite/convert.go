package sqlite

import (
	"math"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/geojson"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/internal/geo/stored"
	"github.com/honua-io/honua-gitops/internal/geo/trace"
	"github.com/honua-io/honua-gitops/internal/geo/wkb"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

// converter converts the geometries of a table to another CRS.
type converter struct {
	table     *table
	target    geo.CRS
	transform projection.Function
	// worldWidth is that of the target, or 0. leftMap means that a position of the current geometry lies beyond it.
	worldWidth float64
	leftMap    bool
}

func (t *table) converterTo(target geo.CRS) (*converter, error) {
	transform, err := t.transform(target.EPSG())
	return &converter{table: t, target: target, transform: transform, worldWidth: geo.WorldWidth(target.EPSG())}, err
}

// position converts one position of the geometry that trace gets next.
func (c *converter) position(x, y float64) (east, north float64) {
	east, north = c.transform(x, y)
	c.leftMap = c.leftMap || math.Abs(east) > c.worldWidth/2
	return east, north
}

// convert takes a geometry both as it is stored and decoded. It overwrites the latter.
func (c *converter) convert(value any, decoded orb.Geometry) orb.Geometry {
	converted := projection.Geometry(decoded, c.transform)
	box := converted.Bound()
	if width := box.Right() - box.Left(); c.mayNeedTracing(width) {
		geometry, _ := stored.GeometryIn(c.table.srid, value) // it has been decoded
		if text := c.trace(geometry.WKB, width); text != nil {
			if traced, err := geojson.Parse(text); err == nil {
				return traced
			}
		}
	}
	return converted
}

// mayNeedTracing judges a geometry by its width in the target CRS.
func (c *converter) mayNeedTracing(width float64) bool {
	mayCross := c.leftMap || width > trace.MinWidth*c.worldWidth/360
	return c.worldWidth > 0 && mayCross && !c.table.system.IsGeographic() && c.table.srid != geo.WebMercator
}

// trace returns a geometry as GeoJSON in the target CRS, or nil if converting its vertices is enough.
func (c *converter) trace(binary []byte, width float64) []byte {
	if !c.mayNeedTracing(width) {
		return nil
	}
	leftMap := c.leftMap
	c.leftMap = false
	toWGS84, _ := c.table.transform(geo.WGS84) // every conversion leads through it
	decoded, err := wkb.Decode(binary)
	if err != nil || (!leftMap && !trace.IsNeeded(projection.Geometry(decoded, toWGS84))) {
		return nil
	}
	projected, err := wkb.AppendGeoJSON(nil, binary, wkb.Options{})
	if err != nil {
		return nil
	}
	traced := trace.Geometry(projected, toWGS84, dialects.OfNodeFiles)
	rewrite, _ := geojson.RewriteTo(c.target, projection.NodeFileRules().Extrapolating()) // converterTo has found the target
	if traced == nil || rewrite == nil {
		return traced
	}
	return rewrite.Append(nil, traced)
}
