package mvt

import (
	"context"
	"slices"
)

// maxOversized is the number of features with over half of the Budget in values that a tile may have. Charged in full, one of
// them would generalise the whole tile.
const maxOversized = 16

// draft is one attempt to encode a tile, with the builder's current threshold and cells.
type draft struct {
	*Builder

	shapes    []shape // ordered by feature
	patchwork *patchwork
	mesh      *mesh
	isolation *isolation // built on demand
}

// shape is something to draw for a feature.
type shape struct {
	owner  *feature
	index  int32 // of the unmerged part, or else of the patch, the block's first node, or the point's representative
	kind   uint8
	merged bool
}

func newDraft(b *Builder) *draft {
	d := &draft{Builder: b, shapes: make([]shape, 0, len(b.unmerged.parts))}
	for i := range b.unmerged.parts {
		p := &b.unmerged.parts[i]
		d.shapes = append(d.shapes, shape{owner: &p.owner, index: int32(i), kind: uint8(p.kind)})
	}
	points := b.samplers[typePoint].representatives
	for i := range points {
		d.addMerged(typePoint, i, &points[i].feature)
	}
	blocks := newGrid(b.cellBits)
	if b.network.pixels != nil {
		d.addMesh(blocks)
	}
	if b.coverage.rows != nil {
		d.addPatches(blocks)
	}
	slices.SortFunc(d.shapes, func(a, b shape) int {
		if a.owner.serial != b.owner.serial {
			return a.owner.compare(b.owner)
		}
		return d.positionInFeature(a) - d.positionInFeature(b)
	})
	return d
}

// positionInFeature orders the shapes of one feature, independently of the order in which features were added.
func (d *draft) positionInFeature(s shape) int {
	switch {
	case !s.merged:
		return int(s.index) - len(d.unmerged.parts)
	case s.kind == typePoint:
		points := &d.samplers[typePoint]
		return points.grid.indexOf(points.representatives[s.index].anchor)
	}
	return int(s.index)
}

func (d *draft) addMerged(kind uint8, index int, owner *feature) {
	d.shapes = append(d.shapes, shape{owner: owner, index: int32(index), kind: kind, merged: true})
}

func (d *draft) addMesh(blocks grid) {
	var unmerged network
	for i := range d.unmerged.parts {
		if p := &d.unmerged.parts[i]; p.kind == typeLine {
			unmerged.add(p.paths[0])
		}
	}
	d.mesh = newMesh(&d.network, &unmerged, blocks)
	nearest := d.samplers[typeLine].nearest()
	for first := range d.mesh.blocks {
		d.addMerged(typeLine, first, nearest(d.mesh.squares.corner(first)))
	}
}

func (d *draft) addPatches(blocks grid) {
	polygons := &d.samplers[typePolygon]
	d.patchwork = newPatchwork(&d.coverage, blocks, len(polygons.representatives))
	nearest := polygons.nearest()
	for i := range d.patchwork.patches {
		d.addMerged(typePolygon, i, nearest(d.patchwork.patches[i].corner))
	}
}

// encode returns the tile. If that is too large, it changes the builder so that the next draft is smaller, and returns
// false.
func (d *draft) encode(ctx context.Context) ([]byte, bool) {
	count := 0
	for range d.features {
		count++
	}
	tile := d.newTile()
	tile.Expect(count)
	var spent spending
	remaining := count
	for shapes := range d.features {
		if ctx.Err() != nil {
			return nil, false
		}
		remaining--
		geometry := d.draw(shapes)
		if len(geometry) == 0 {
			continue
		}
		before := tile.size()
		id := d.describe(tile, shapes[0].owner)
		values := tile.size() - before
		spent.values += values + len(tile.tags)
		spent.geometry += len(geometry)
		tile.write(id, uint64(shapes[0].kind), geometry)
		spent.add(tile.size()-before, values)
		// Only a tile that is generalised already may be judged by a forecast: one that fits keeps every feature.
		exceeded := spent.bytes > budget || (d.threshold > 0 && spent.willExceed(remaining))
		crowded := count > maxRepresentatives || spent.geometry > budget
		if exceeded && d.generalise(crowded) {
			return nil, false
		}
		if spent.values > maxValueBytes {
			d.omitLargest(tile.columns, maxValueBytes/count*(count-remaining))
			return nil, false
		}
	}
	return tile.Bytes(), true
}

// spending counts the bytes of a draft against the Budget.
type spending struct {
	features, bytes  int
	geometry, values int // in bytes
	ordinary         int // the bytes without those of outliers
}

func (s *spending) add(size, values int) {
	const maxOrdinary = 1024
	if values > budget/2 {
		size += budget/maxOversized - values
	}
	s.features++
	s.bytes += size
	s.ordinary += min(size, maxOrdinary)
}

// willExceed extrapolates to the remaining features. It discounts the first ones, which add the values that others share.
func (s *spending) willExceed(remaining int) bool {
	const discounted = 128
	return s.bytes+s.ordinary/(s.features+discounted)*remaining > budget
}

// features yields the shapes of each feature.
func (d *draft) features(yield func([]shape) bool) {
	for rest := d.shapes; len(rest) > 0; {
		count := 1
		for count < len(rest) && rest[count].owner.serial == rest[0].owner.serial {
			count++
		}
		if !yield(rest[:count]) {
			return
		}
		rest = rest[count:]
	}
}
