package mvt

import (
	"slices"

	"github.com/paulmach/orb"
)

// runBits sets the fanout of an Outline: a run has 1<<runBits segments, or as many shorter runs.
const runBits = 5

// Outline is a large geometry with a tree of bounding boxes over its segments. Drawing it costs as much as the vertices near
// the tile, however many it has elsewhere. It is immutable.
type Outline struct {
	kind  int
	parts [][]indexedPath
	bytes int
}

type indexedPath struct {
	points []orb.Point
	levels [][]orb.Bound // the boxes of ever longer runs; the last level has one
}

// NewOutline indexes the polygons or the lines of a geometry, and retains their points. It returns nil if there are none.
func NewOutline(geometry orb.Geometry) *Outline {
	var all pieces
	all.add(geometry)
	o := &Outline{kind: typePolygon}
	for _, polygon := range all.polygons {
		o.addPart(polygon...)
	}
	if len(all.polygons) == 0 {
		o.kind = typeLine
		for _, line := range all.lines {
			o.addPart(orb.Ring(line))
		}
	}
	if len(o.parts) == 0 {
		return nil
	}
	return o
}

// Size estimates the memory of the outline in bytes.
func (o *Outline) Size() int { return o.bytes }

func (o *Outline) addPart(paths ...orb.Ring) {
	const pathBytes = 128
	var indexed []indexedPath
	for _, path := range paths {
		if len(path) > 1 {
			indexed = append(indexed, indexPath(path))
			o.bytes += pathBytes + len(path)*(vertexBytes+1)
		}
	}
	if len(indexed) > 0 {
		o.parts = append(o.parts, indexed)
	}
}

func indexPath(points []orb.Point) indexedPath {
	p := indexedPath{points: points}
	boxes := make([]orb.Bound, (len(points)-2)>>runBits+1)
	for i := range boxes {
		boxes[i], _ = boundOf(p.run(0, i))
	}
	p.levels = append(p.levels, boxes)
	for len(boxes) > 1 {
		var parents []orb.Bound
		for group := range slices.Chunk(boxes, 1<<runBits) {
			parent := group[0]
			for _, box := range group[1:] {
				parent = parent.Extend(box.Min).Extend(box.Max)
			}
			parents = append(parents, parent)
		}
		boxes = parents
		p.levels = append(p.levels, boxes)
	}
	return p
}

// run returns the points of a run, including both of its ends.
func (p *indexedPath) run(level, index int) []orb.Point {
	bits := (level + 1) * runBits
	return p.points[index<<bits : min((index+1)<<bits+1, len(p.points))]
}

// visit passes on the points of a run after its first one. A run outside the view is replaced by its chord, which stays in
// the run's box, and so changes nothing in the view.
func (p *indexedPath) visit(view orb.Bound, level, index int, emit func([]orb.Point)) {
	run := p.run(level, index)
	switch {
	case !p.levels[level][index].Intersects(view):
		emit(run[len(run)-1:])
	case level == 0:
		emit(run[1:])
	default:
		end := min((index+1)<<runBits, len(p.levels[level-1]))
		for child := index << runBits; child < end; child++ {
			p.visit(view, level-1, child, emit)
		}
	}
}

// AddOutline adds a feature with a large geometry.
func (b *Builder) AddOutline(key uint64, o *Outline) {
	b.begin(key)
	for _, shift := range b.projector.shifts {
		for _, paths := range o.parts {
			b.resetScratch()
			for i := range paths {
				b.projectVisible(&paths[i], shift)
			}
			b.addProjected(o.kind)
		}
	}
}

// projectVisible appends a path to b.paths, without the details that the tile cannot show.
func (b *Builder) projectVisible(path *indexedPath, shift float64) {
	view := b.projector.view
	view.Min[0] -= shift
	view.Max[0] -= shift
	top := len(path.levels) - 1
	box := path.levels[top][0]
	if !box.Intersects(view) {
		return
	}
	const minSteps = 64 // across a path, so that a small ring keeps its area
	step := min(2*resolution, (box.Max[0]-box.Min[0])*b.projector.xScale/minSteps)
	points := b.projector.append(b.points, path.points[:1], shift)
	path.visit(view, top, 0, func(run []orb.Point) {
		start := len(points)
		points = b.projector.append(points, run, shift)
		points = appendSpaced(points[:start], points[start:], step)
	})
	b.endPath(b.projector.append(points, path.points[len(path.points)-1:], shift))
}
