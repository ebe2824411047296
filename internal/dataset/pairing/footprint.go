package pairing

import (
	"math"
	"slices"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo/envelope"
)

// A position is mirrored if it is more than minMirrorDistance metres from a footprint, and mirrorFactor times nearer with
// its axes swapped or a sign flipped.
const (
	minMirrorDistance = 500_000
	mirrorFactor      = 10
)

// gridCell is a square of one degree.
type gridCell struct{ x, y int16 }

func gridCellOf(p orb.Point) gridCell {
	return gridCell{int16(math.Floor(p[0])), int16(math.Floor(p[1]))}
}

// footprint approximates where a layer has features, by the box around their vertices in each grid cell. Unlike an extent,
// it stays tight if a few features are far from the others.
type footprint struct {
	// features is the number of features that have a geometry.
	features int
	boxes    []orb.Bound
	// narrow is the extent of the features, which may cross the antimeridian.
	narrow envelope.Builder
	// occupied has the index of each cell's box. nearest caches that of the box which is closest to a cell.
	occupied, nearest map[gridCell]int
}

func newFootprint() *footprint {
	return &footprint{occupied: map[gridCell]int{}, nearest: map[gridCell]int{}}
}

// footprintOf leaves out the features at 0,0, which have no real position.
func footprintOf(s *side) *footprint {
	f := newFootprint()
	last := none
	for i := range int32(len(s.Rows)) {
		if box, stored := s.storedBound(s.Rows[i]); stored && f.covers(box) {
			f.features++
			continue
		}
		g := s.geometry(i)
		if g.empty() || g.atOrigin() {
			continue
		}
		f.features++
		g.addTo(&f.narrow)
		for _, p := range g.positions {
			if last == none || !f.boxes[last].Contains(p.point()) {
				last = f.add(p.point())
			}
		}
	}
	return f
}

func (f *footprint) covers(box orb.Bound) bool {
	at, found := f.occupied[gridCellOf(box.Min)]
	return found && encloses(f.boxes[at], box)
}

// add returns the index of the box that has the position.
func (f *footprint) add(p orb.Point) int {
	at, found := f.occupied[gridCellOf(p)]
	if !found {
		at = len(f.boxes)
		f.occupied[gridCellOf(p)] = at
		f.boxes = append(f.boxes, p.Bound())
	}
	f.boxes[at] = f.boxes[at].Extend(p)
	return at
}

// extent returns the usual box around the features, which never crosses the antimeridian.
func (f *footprint) extent() (extent orb.Bound, ok bool) {
	if len(f.boxes) == 0 {
		return extent, false
	}
	extent = f.boxes[0]
	for _, box := range f.boxes {
		extent = extent.Union(box)
	}
	return extent, true
}

// mirror undoes swapped axes or a flipped sign.
type mirror func(orb.Point) orb.Point

// mirrorsOf returns the mirrors that are evidence for a layer with this extent. If it lies on both sides of an axis already,
// the image of a correct place often falls near another feature by chance.
func mirrorsOf(extent orb.Bound) (mirrors []mirror) {
	oneSided := func(axis int) bool { return extent.Min[axis] >= 0 || extent.Max[axis] <= 0 }
	if oneSided(0) {
		mirrors = append(mirrors, func(p orb.Point) orb.Point { return orb.Point{-p[0], p[1]} })
	}
	if oneSided(1) {
		mirrors = append(mirrors, func(p orb.Point) orb.Point { return orb.Point{p[0], -p[1]} })
	}
	if oneSided(0) || oneSided(1) {
		mirrors = append(mirrors, func(p orb.Point) orb.Point { return orb.Point{p[1], p[0]} })
	}
	return mirrors
}

// isMirrored reports whether one of the mirrors brings every vertex of a shape from far away to the footprint.
func (f *footprint) isMirrored(g *shape, mirrors []mirror) bool {
	return slices.ContainsFunc(mirrors, func(reflect mirror) bool {
		return !slices.ContainsFunc(g.positions, func(p position) bool { return !f.prefersImage(p.point(), reflect(p.point())) })
	})
}

func (f *footprint) prefersImage(p, image orb.Point) bool {
	if _, near := f.occupied[gridCellOf(p)]; near || len(f.boxes) == 0 {
		return false
	}
	away := f.distance(p)
	return away > minMirrorDistance && math.Abs(image[1]) <= 90 && mirrorFactor*f.distance(image) <= away
}

// distance returns about how far a position is from the nearest box, in metres. It searches all boxes once per cell.
func (f *footprint) distance(p orb.Point) float64 {
	home := gridCellOf(p)
	if _, known := f.nearest[home]; !known {
		f.nearest[home] = f.search(p)
	}
	least := distanceTo(f.boxes[f.nearest[home]], p)
	for n := range int16(9) {
		if at, found := f.occupied[gridCell{home.x + n%3 - 1, home.y + n/3 - 1}]; found {
			least = min(least, distanceTo(f.boxes[at], p))
		}
	}
	return least
}

func (f *footprint) search(p orb.Point) (nearest int) {
	least := math.Inf(1)
	for at, box := range f.boxes {
		if oneDegree*max(box.Min[1]-p[1], p[1]-box.Max[1]) >= least {
			continue
		}
		if away := distanceTo(box, p); away < least {
			nearest = at
			least = away
		}
	}
	return nearest
}
