package index

import (
	"fmt"
	"math"
	"slices"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/planar"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

// areaCondition holds for the features that intersect an area, and for those without a geometry, which are in every area
// (/req/core/fc-bbox-response C).
type areaCondition struct {
	data  *Index
	where *area
	ended func() bool
}

func isArea(c condition) bool {
	_, is := c.(*areaCondition)
	return is
}

func (c *areaCondition) holds(feature int) bool {
	if !c.where.storage { // the locator has only boxes in degrees
		if meets, certain := c.data.locator().meets(feature, c.where); certain {
			return meets
		}
	}
	return c.data.entry(feature).geometry == 0 || (!c.ended() && c.data.meets(feature, c.where))
}

func (c *areaCondition) estimate(limit int) int {
	count := len(c.data.withoutGeometry)
	for _, part := range c.where.parts {
		count += c.data.treeIn(c.where.storage).estimate(part, limit-count)
	}
	return count
}

// collect reads only the features on the edge of the area.
func (c *areaCondition) collect(into *featureSet) bool {
	for _, item := range c.data.withoutGeometry {
		into.add(item)
	}
	for _, part := range c.where.parts {
		c.data.treeIn(c.where.storage).search(part, func(item uint32, inside bool) {
			certain := inside && c.where.transform == nil
			if certain || (!c.ended() && c.data.meets(int(item), c.where)) {
				into.add(item)
			}
		})
	}
	return true
}

// meets reports whether a feature is in an area. If its box does not decide that, the geometry does.
func (x *Index) meets(index int, where *area) bool {
	if where.storage {
		shape := x.storageShape(index)
		return shape != nil && slices.ContainsFunc(where.parts, func(part box) bool { return planar.Intersects(shape, part.bound()) })
	}
	for i, part := range where.parts {
		b := x.entry(index).box
		if !b.meets(part) {
			continue
		}
		if where.transform == nil {
			if b.inside(part) || planar.Intersects(x.sharedShape(index), part.bound()) {
				return true
			}
			continue
		}
		if planar.Intersects(projection.Geometry(x.Shape(index), where.transform), where.foreign[i].bound()) {
			return true
		}
	}
	return false
}

// area is the area in which a query searches; nil means everywhere.
type area struct {
	parts []box // in degrees, unless storage is set
	// storage means that the parts are in the CRS of the storage geometries, and are compared with those.
	storage bool
	// transform converts degrees to the system of the query's box, if the box is not a box in degrees. Then parts are
	// slightly larger than the box, and foreign has the box itself.
	transform projection.Function
	foreign   []box
}

func (x *Index) areaOf(b *geo.BBox) (*area, error) {
	if b == nil {
		return nil, nil
	}
	if x.isStorageCRS(b.EPSG()) {
		return &area{parts: boxesOf(geo.Around(b.Parts(), x.storageWraps)), storage: true}, nil
	}
	if parts, upright := projection.Boxes(*b, geo.WGS84); upright {
		return &area{parts: boxesOf(x.around(parts))}, nil
	}
	there, known := x.servingRules().Between(geo.WGS84, b.EPSG())
	back, _ := x.servingRules().Between(b.EPSG(), geo.WGS84)
	if !known {
		return nil, fmt.Errorf("%w: EPSG:%d", geo.ErrCRS, b.EPSG())
	}
	where := &area{transform: there}
	for _, part := range b.Parts() {
		image, ok := projection.Image(part, back)
		if !ok {
			image = geo.BBox{MinX: -360, MinY: -90, MaxX: 360, MaxY: 90}
		}
		// The image of a box that contains a pole ends at the sampled point that is nearest to it.
		if image.MaxX-image.MinX > 180 && x.meta.geometryDialect() >= dialects.TracedEdges {
			pole := math.Copysign(90, image.MinY+image.MaxY)
			image = geo.BBox{MinX: -360, MinY: min(image.MinY, pole), MaxX: 360, MaxY: max(image.MaxY, pole)}
		}
		copies := x.around([]geo.BBox{part}) // if its system continues beyond the antimeridian, too
		wraps := x.wraps
		if geo.WorldWidth(b.EPSG()) == 0 { // a projection may continue beyond 180°, where its features were cut or moved back
			wraps = max(wraps, image.Wraps())
		}
		for i, one := range geo.Around([]geo.BBox{image}, wraps) {
			where.parts = append(where.parts, boxesOf([]geo.BBox{one})...)
			where.foreign = append(where.foreign, boxesOf(copies[min(i, len(copies)-1):][:1])...)
		}
	}
	return where, nil
}

// around adds copies of boxes in degrees if the file has longitudes beyond the antimeridian.
func (x *Index) around(parts []geo.BBox) []geo.BBox {
	return geo.Around(parts, x.wraps)
}

func boxesOf(parts []geo.BBox) []box {
	var boxes []box
	for _, part := range parts {
		boxes = append(boxes, box{part.MinX, part.MinY, part.MaxX, part.MaxY})
	}
	return boxes
}
