package topology

import (
	"cmp"
	"slices"
	"sort"
)

// assembler joins the boundary of a graph into polygons.
type assembler struct {
	points        []Point
	shells, holes []loop
	result        []Ring

	path   []int32 // the half-edges that are in no ring yet
	depths []int   // for each node on the path, its position plus one
	bySize []*loop // the shells, smallest first
}

type loop struct {
	ring  Ring
	area  int64
	box   box
	holes []Ring
}

func (a *assembler) assemble(g *graph, work *budget) []Ring {
	a.points = slices.Grow(a.points[:0], len(g.points))
	a.shells = a.shells[:0]
	a.holes = a.holes[:0]
	a.depths = zeroed(a.depths, g.nodes)
	for i := range g.halves {
		a.trace(g, int32(i))
	}
	if len(a.holes) > 0 {
		a.assignHoles(work)
	}
	a.result = a.result[:0]
	for i := range a.shells {
		a.result = append(a.result, a.shells[i].ring)
		a.result = append(a.result, a.shells[i].holes...)
	}
	return a.result
}

// trace follows and consumes the boundary of a face. Whenever it returns to a node it splits off a ring, because a ring must
// not touch itself.
func (a *assembler) trace(g *graph, i int32) {
	for g.halves[i].boundary {
		h := &g.halves[i]
		h.boundary = false
		a.path = append(a.path, i)
		a.depths[h.origin] = len(a.path)
		i = h.next
		if depth := a.depths[g.halves[i].origin]; depth > 0 {
			a.addRing(g, a.path[depth-1:])
			a.path = a.path[:depth-1]
		}
	}
}

func (a *assembler) addRing(g *graph, path []int32) {
	start := len(a.points)
	previous := path[len(path)-1]
	for _, i := range path {
		h := &g.halves[i]
		a.depths[h.origin] = 0
		// Where rings touch, both need the vertex: clients convert them to floating point.
		if h.touches || cross(g.heading(previous^1), g.points[h.first], g.heading(i)) != 0 {
			a.points = append(a.points, g.points[h.first])
		}
		step := h.step()
		for k := h.first + step; k != h.last; k += step {
			a.points = append(a.points, g.points[k])
		}
		previous = i
	}
	ring := Ring(a.points[start:])
	if area := ring.doubleArea(); area > 0 {
		a.shells = append(a.shells, loop{ring: ring, area: area})
	} else {
		a.holes = append(a.holes, loop{ring: ring, area: -area, box: ring.box()})
	}
}

func (a *assembler) assignHoles(work *budget) {
	a.bySize = a.bySize[:0]
	for i := range a.shells {
		shell := &a.shells[i]
		shell.box = shell.ring.box()
		a.bySize = append(a.bySize, shell)
	}
	slices.SortFunc(a.bySize, func(p, q *loop) int { return cmp.Compare(p.area, q.area) })
	for i := 0; i < len(a.holes) && !work.exhausted(); i++ {
		if shell := a.shellOf(&a.holes[i], work); shell != nil {
			shell.holes = append(shell.holes, a.holes[i].ring)
		}
	}
}

// shellOf returns the smallest shell around a hole. The last candidate needs no test, and is usually the only one.
func (a *assembler) shellOf(hole *loop, work *budget) (candidate *loop) {
	larger := a.bySize[sort.Search(len(a.bySize), func(i int) bool { return a.bySize[i].area > hole.area }):]
	work.spend(len(larger))
	for _, shell := range larger {
		if !shell.box.contains(hole.box) {
			continue
		}
		if candidate != nil && work.spend(len(candidate.ring)) && candidate.ring.surrounds(hole.ring) {
			break
		}
		candidate = shell
	}
	return candidate
}
