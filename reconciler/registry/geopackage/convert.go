package geopackage

import (
	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/geojson"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/internal/geo/stored"
	"github.com/honua-io/honua-gitops/internal/geo/trace"
	"github.com/honua-io/honua-gitops/internal/geo/wkb"
)

// converter converts the geometries of a table to another CRS.
type converter struct {
	table     *table
	target    geo.CRS
	transform projection.Function
}

func (t *table) converterTo(target geo.CRS) (*converter, error) {
	transform, err := t.transform(target.EPSG())
	return &converter{table: t, target: target, transform: transform}, err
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
	degree := geo.WorldWidth(c.target.EPSG()) / 360
	return degree > 0 && width > trace.MinWidth*degree && !c.table.system.IsGeographic() && c.table.srid != geo.WebMercator
}

// trace returns a geometry as GeoJSON in the target CRS, or nil if converting its vertices is enough.
func (c *converter) trace(binary []byte, width float64) []byte {
	if !c.mayNeedTracing(width) {
		return nil
	}
	toWGS84, _ := c.table.transform(geo.WGS84) // every conversion leads through it
	decoded, err := wkb.Decode(binary)
	if err != nil || !trace.IsNeeded(projection.Geometry(decoded, toWGS84)) {
		return nil
	}
	projected, err := wkb.AppendGeoJSON(nil, binary, wkb.Options{})
	if err != nil {
		return nil
	}
	traced := trace.Geometry(projected, toWGS84)
	rewrite, _ := geojson.RewriteTo(c.target, projection.Rules{}.Extrapolating()) // converterTo has found the target
	if traced == nil || rewrite == nil {
		return traced
	}
	return rewrite.Append(nil, traced)
}
