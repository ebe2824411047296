package mvt

import (
	"math"

	"github.com/paulmach/orb"
)

// draw returns the encoded geometry of a feature. It is valid until the next call.
func (d *draft) draw(shapes []shape) []byte {
	d.pen.reset()
	d.points = d.points[:0]
	for _, s := range shapes {
		switch {
		case !s.merged:
			d.drawPart(&d.unmerged.parts[s.index].part)
		case s.kind == typePolygon:
			d.patchwork.draw(&d.pen, &d.patchwork.patches[s.index], d.isolated)
		case s.kind == typeLine:
			d.mesh.draw(&d.pen, int(s.index))
		default:
			d.points = append(d.points, d.samplers[typePoint].representatives[s.index].anchor)
		}
	}
	d.pen.endPolygons()
	first := shapes[0]
	if first.kind == typePoint {
		d.pen.points(d.points)
	} else if len(d.pen.out) == 0 && !first.merged {
		d.drawCollapsed(&d.unmerged.parts[first.index].part)
		d.pen.endPolygons()
	}
	return d.pen.out
}

func (d *draft) drawPart(p *part) {
	const stepsPerThreshold = 16 // at most half a pixel, so that junctions stay on their lines
	tolerance := max(resolution, min(d.threshold, lastThreshold)/stepsPerThreshold)
	switch {
	case p.kind == typePoint:
		d.points = append(d.points, p.bound.Min)
	case p.kind == typeLine && d.mesh != nil:
		d.pen.clippedLine(d.mesh.attach(d.simplifier.simplify(p.kind, p.paths[0], tolerance)))
	case p.kind == typeLine:
		d.pen.clippedLine(d.simplifier.simplify(p.kind, p.paths[0], tolerance))
	case p.size() < pixel && d.isolated(p.paths[0][0]):
		centre := p.bound.Center()
		d.pen.rectangle(orb.Point{centre[0] - pixel/2, centre[1] - pixel/2}, pixel, pixel)
	default:
		for i, ring := range p.paths {
			d.pen.ring(d.simplifier.simplify(p.kind, ring, tolerance), i == 0)
		}
	}
}

// drawCollapsed keeps a feature in the tile whose geometry was rounded away.
func (d *draft) drawCollapsed(p *part) {
	at := p.paths[0][0]
	switch {
	case p.kind == typeLine:
		d.pen.dash(at)
	case d.isolated(at):
		d.pen.rectangle(at, pixel, pixel)
	default:
		d.pen.rectangle(orb.Point{math.Floor(at[0]), math.Floor(at[1])}, 1, 1)
	}
}

// isolated reports whether a polygon is to be enlarged; see isolation.
func (d *draft) isolated(at orb.Point) bool {
	if len(d.shapes) == 1 {
		return true
	}
	if d.isolation == nil {
		d.isolation = newIsolation()
		for _, s := range d.shapes {
			switch {
			case s.kind != typePolygon:
			case s.merged:
				p := &d.patchwork.patches[s.index]
				d.isolation.add(d.patchwork.dotCorner(p, p.fullest(0)), p.area)
			default:
				rings := d.unmerged.parts[s.index].paths
				d.isolation.add(rings[0][0], polygonArea(rings))
			}
		}
	}
	return d.isolation.claim(at)
}
