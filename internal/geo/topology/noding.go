package topology

import (
	"cmp"
	"slices"
)

// storeCost is what a hot pixel or a cut costs of the budget. It limits their memory.
const storeCost = 100

// noder makes edges meet only at their ends, by snap rounding (Hobby, 1999): the unit square around each crossing is a hot
// pixel, and every edge that passes through a hot pixel is bent to its centre.
//
// In the original algorithm every vertex is hot. Here a vertex is hot only if it touches another edge, or if a bent edge
// passes through its pixel. That suffices to prevent new crossings, and leaves the sound parts of a polygon as they are.
type noder struct {
	edges  []edge
	index  stripIndex
	budget budget

	hot   []Point
	isHot map[int32]bool // by Point.key
	cuts  []cut          // ordered by edge, and along it
}

type edge struct {
	from, to       Point
	next           int32 // in its ring
	firstCut, cuts int32
	// junction means that other edges than the previous one may meet its start, or that the previous one may overlap it.
	junction bool
}

// cut is a new vertex of an edge.
type cut struct {
	edge int32
	at   Point
}

func (e *edge) box() box { return boxOf(e.from, e.to) }

// passes reports whether the edge passes through the pixel of a point other than its ends. A pixel has only its lower left
// corner, as rounding implies.
func (e *edge) passes(p Point) bool {
	if p == e.from || p == e.to || !e.box().has(p) {
		return false
	}
	dx := int64(e.to.X - e.from.X)
	dy := int64(e.to.Y - e.from.Y)
	side := 2 * cross(e.from, e.to, p)
	return abs(side) < abs(dx)+abs(dy) || side == dx-dy
}

// node finds the junctions and cuts of rings, unless it exhausts the budget.
func (n *noder) node(rings []Ring) {
	n.reset(rings)
	n.index.build(n.edges)
	n.index.pairs(&n.budget, n.intersect)
	for done := 0; done < len(n.hot); done++ { //nolint:intrange // snapping adds hot pixels
		n.snapTo(n.hot[done])
	}
	slices.SortFunc(n.cuts, func(a, b cut) int {
		if a.edge != b.edge {
			return cmp.Compare(a.edge, b.edge)
		}
		e := &n.edges[a.edge]
		return cmp.Compare(dot(e.from, e.to, a.at), dot(e.from, e.to, b.at))
	})
	for i, c := range slices.Backward(n.cuts) {
		n.edges[c.edge].firstCut = int32(i)
	}
}

func (n *noder) reset(rings []Ring) {
	if n.isHot == nil {
		n.isHot = map[int32]bool{}
	}
	clear(n.isHot)
	n.hot = n.hot[:0]
	n.cuts = n.cuts[:0]
	count := 0
	for _, ring := range rings {
		count += len(ring)
	}
	n.budget = budget(min(count, maxWork/workPerEdge) * workPerEdge)
	n.edges = zeroed(n.edges, count)
	first := 0
	for _, ring := range rings {
		edges := n.edges[first:][:len(ring)]
		previous := &edges[len(ring)-1]
		for i, p := range ring {
			previous.to = p
			previous.next = int32(first + i)
			previous = &edges[i]
			previous.from = p
		}
		edges[0].junction = true
		first += len(ring)
	}
}

// intersect heats the points that two edges have in common. Their ends need no test, being the starts of other edges.
func (n *noder) intersect(i, k int32) {
	a := &n.edges[i]
	b := &n.edges[k]
	if b.next == i {
		a, b = b, a
	} else if a.next != k {
		n.intersectDistant(a, b)
		return
	}
	turnsBack := cross(a.from, a.to, b.to) == 0 && dot(a.to, a.from, b.to) > 0
	if turnsBack {
		n.heat(a.from)
		n.heat(a.to)
		n.heat(b.to)
	}
}

// intersectDistant is intersect for edges that are not consecutive.
func (n *noder) intersectDistant(a, b *edge) {
	aFrom := cross(b.from, b.to, a.from)
	aTo := cross(b.from, b.to, a.to)
	if aFrom*aTo > 0 {
		return
	}
	bFrom := cross(a.from, a.to, b.from)
	bTo := cross(a.from, a.to, b.to)
	if aFrom == 0 && b.box().has(a.from) {
		n.heat(a.from)
	}
	if bFrom == 0 && a.box().has(b.from) {
		n.heat(b.from)
	}
	if aFrom*aTo < 0 && bFrom*bTo < 0 {
		whole := aFrom - aTo
		rounded := func(from, to int32) int32 { return from + floorDiv(2*int64(to-from)*aFrom+whole, 2*whole) }
		n.heat(Point{rounded(a.from.X, a.to.X), rounded(a.from.Y, a.to.Y)})
	}
}

func (n *noder) heat(p Point) {
	if !n.isHot[p.key()] && n.budget.spend(storeCost) {
		n.isHot[p.key()] = true
		n.hot = append(n.hot, p)
	}
}

// snapTo cuts the edges that pass through a hot pixel.
func (n *noder) snapTo(p Point) {
	n.index.search(boxOf(p, p), &n.budget, func(i int32) {
		e := &n.edges[i]
		if e.from == p {
			e.junction = true
		}
		if !e.passes(p) {
			return
		}
		n.budget.spend(storeCost)
		n.cuts = append(n.cuts, cut{edge: i, at: p})
		e.cuts++
		if e.cuts == 1 {
			n.bend(e)
		}
	})
}

// bend heats the vertices that an edge could sweep over when it moves.
func (n *noder) bend(e *edge) {
	e.junction = true
	n.edges[e.next].junction = true
	n.index.search(e.box(), &n.budget, func(i int32) {
		if vertex := n.edges[i].from; e.passes(vertex) {
			n.heat(vertex)
		}
	})
}

func (n *noder) cutsOf(e *edge) []cut { return n.cuts[e.firstCut:][:e.cuts] }

// windingAt returns the winding number of the noded rings beside a point; see windingOf. Bent edges stay in their boxes,
// so the index still finds them.
func (n *noder) windingAt(p Point) (winding int32) {
	ray := boxOf(Point{n.index.bound.minX, p.Y}, p)
	n.index.search(ray, &n.budget, func(i int32) {
		e := &n.edges[i]
		from := e.from
		for _, c := range n.cutsOf(e) {
			winding += windingOf(from, c.at, p)
			from = c.at
		}
		winding += windingOf(from, e.to, p)
		n.budget.spend(int(e.cuts))
	})
	return winding
}
