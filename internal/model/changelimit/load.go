package changelimit

import (
	"math"
	"slices"
)

// A stored extent is rounded outwards to a grid with fineSteps or coarseSteps per degree. The coarse grid is for loads
// with fewer than fewFeatures geometries, for two reasons. First, a precise extent would reveal where those few features
// are, even after their rows have been erased. Second, a handful of features says little about where the features of
// later loads will be.
const (
	fineSteps   = 100
	coarseSteps = 1
	fewFeatures = 10
)

// Load describes the features that a layer publishes from one capture, or from one commit of its file. It is
// stored as a part of Counts.
type Load struct {
	Features int `json:"features"`
	// Located counts the features that have a geometry.
	Located int `json:"located"`
	// Extent is the narrowest box around the geometries, rounded outwards. It is nil if no feature has a geometry.
	Extent *Box `json:"extent,omitempty"`
	// Outside has one count for each bounds.bbox that applied to the layer when the load was recorded. After a rollback
	// or a restore, a layer can have several such boxes; see Set.
	Outside []Outside `json:"outside,omitempty"`
}

// Outside counts the geometries that do not touch a box.
type Outside struct {
	Box      Box `json:"box"`
	Features int `json:"features"`
}

func (l *Load) steps() float64 {
	if l.Located < fewFeatures {
		return coarseSteps
	}
	return fineSteps
}

// outside returns how many geometries do not touch the given box. If the load was recorded before the layer had that
// box, the number is unknown, and outside estimates it from the load's extent: 0 if the extent fits into the box, and
// otherwise 1, meaning "some".
func (l *Load) outside(box Box) int {
	if at := slices.IndexFunc(l.Outside, func(o Outside) bool { return o.Box == box }); at >= 0 {
		return l.Outside[at].Features
	}
	rounding := 1 / l.steps()
	if l.Extent == nil || box.padded(rounding, rounding).contains(*l.Extent) {
		return 0
	}
	return 1
}

// Extent accumulates the bounding boxes of geometries in constant memory. The zero value is ready to use.
type Extent struct {
	count int
	// strips has one entry per degree of longitude: the union of the added boxes whose west edge lies in that degree.
	strips [fullCircle + 1]*Box
}

// Add adds the box of one geometry, which must not cross the antimeridian.
func (e *Extent) Add(b Box) {
	e.count++
	at := min(max(int(math.Floor(b[west]))+180, 0), fullCircle)
	strip := e.strips[at]
	if strip == nil {
		e.strips[at] = new(b)
		return
	}
	*strip = Box{min(strip[west], b[west]), min(strip[south], b[south]), max(strip[east], b[east]), max(strip[north], b[north])}
}

// Load returns the Load for the geometries that were added. `features` counts all features, with or without a geometry.
func (e *Extent) Load(features int) *Load {
	load := &Load{Features: features, Located: e.count}
	var boxes []Box
	for _, strip := range e.strips {
		if strip != nil {
			boxes = append(boxes, *strip)
		}
	}
	if len(boxes) > 0 {
		load.Extent = new(narrowest(boxes).rounded(load.steps()))
	}
	return load
}
