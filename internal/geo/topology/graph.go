package topology

import (
	"cmp"
	"slices"
)

// graph is the planar graph of noded rings. Its edges are whole chains between junctions, so a long coast with few defects
// has a small graph.
type graph struct {
	points []Point
	// halves has both directions of each chain side by side: the reverse of i is i^1.
	halves []halfEdge
	nodes  int

	byOrigin []int64 // scratch: the key of each half-edge's origin, followed by its index in 32 bits
	star     []int32 // scratch: the half-edges that leave one node
}

// halfEdge is one direction of a chain.
type halfEdge struct {
	first, last int32 // in points
	weight      int32 // the winding number on its left, less that on its right
	right       int32 // the winding number on its right, once it is labelled
	labelled    bool

	// The other fields are for the result's boundary, which has the inside on its left.
	boundary bool
	touches  bool  // the boundary passes its origin more than once
	origin   int32 // a node
	next     int32
}

// step leads from one index of its points to the next.
func (h *halfEdge) step() int32 { return int32(cmp.Compare(h.last, h.first)) }

func (g *graph) build(n *noder) {
	g.cutChains(n)
	g.byOrigin = g.byOrigin[:0]
	for i := range g.halves {
		g.byOrigin = append(g.byOrigin, int64(g.points[g.halves[i].first].key())<<32|int64(i))
	}
	slices.Sort(g.byOrigin)
	g.nodes = 0
	for rest := g.byOrigin; len(rest) > 0; g.nodes++ {
		g.star = g.star[:0]
		for origin := rest[0] >> 32; len(rest) > 0 && rest[0]>>32 == origin; rest = rest[1:] {
			if i := int32(rest[0]); g.halves[i].weight != 0 {
				g.star = append(g.star, i)
			}
		}
		slices.SortFunc(g.star, g.compareAngles)
		if star := g.mergeOverlaps(g.star); len(star) > 0 {
			g.label(star, n)
			g.link(star)
		}
	}
}

func (g *graph) cutChains(n *noder) {
	g.points = g.points[:0]
	g.halves = g.halves[:0]
	var first int32
	endAt := func(p Point) {
		last := int32(len(g.points))
		g.points = append(g.points, p)
		g.halves = append(g.halves, halfEdge{first: first, last: last, weight: 1})
		g.halves = append(g.halves, halfEdge{first: last, last: first, weight: -1})
		first = last
	}
	for i := range n.edges {
		e := &n.edges[i]
		if e.junction {
			first = int32(len(g.points))
		}
		g.points = append(g.points, e.from)
		for _, c := range n.cutsOf(e) {
			endAt(c.at)
		}
		if n.edges[e.next].junction {
			endAt(e.to)
		}
	}
}

// heading returns the second point of a half-edge.
func (g *graph) heading(i int32) Point {
	h := &g.halves[i]
	return g.points[h.first+h.step()]
}

// compareAngles orders the half-edges of a node counterclockwise, starting with one that leads left.
func (g *graph) compareAngles(i, k int32) int {
	origin := g.points[g.halves[i].first]
	a := g.heading(i)
	b := g.heading(k)
	if (a.key() < origin.key()) != (b.key() < origin.key()) {
		return cmp.Compare(a.key(), b.key())
	}
	return cmp.Compare(0, cross(origin, a, b))
}

// mergeOverlaps adds up equal chains, and returns those that do not cancel out. After noding, chains that start in the same
// direction are equal.
func (g *graph) mergeOverlaps(star []int32) []int32 {
	kept := star[:0]
	for _, i := range star {
		if len(kept) == 0 || g.heading(kept[len(kept)-1]) != g.heading(i) {
			kept = append(kept, i)
			continue
		}
		for direction := range int32(2) {
			g.halves[kept[len(kept)-1]^direction].weight += g.halves[i^direction].weight
			g.halves[i^direction].weight = 0
		}
	}
	return slices.DeleteFunc(kept, func(i int32) bool { return g.halves[i].weight == 0 })
}

// label sets the winding numbers around a node. It casts a ray only if no chain brings one from an earlier node.
func (g *graph) label(star []int32, n *noder) {
	start := max(0, slices.IndexFunc(star, func(i int32) bool { return g.halves[i].labelled }))
	first := &g.halves[star[start]]
	winding := first.right
	if !first.labelled {
		winding = n.windingAt(g.points[first.first])
	}
	for k := range star {
		i := star[(start+k)%len(star)]
		g.halves[i].setRight(winding)
		winding += g.halves[i].weight
		g.halves[i^1].setRight(winding)
	}
}

func (h *halfEdge) setRight(winding int32) {
	h.right = winding
	h.labelled = true
	h.boundary = winding == 0
}

// link continues each boundary that arrives at a node with the sharpest left turn. It so stays at the same face, and faces
// that only touch become separate polygons.
func (g *graph) link(star []int32) {
	star = slices.DeleteFunc(star, func(i int32) bool { return !g.halves[i].boundary && !g.halves[i^1].boundary })
	for k, i := range star {
		if h := &g.halves[i]; h.boundary {
			h.origin = int32(g.nodes)
			h.touches = len(star) > 2
			arriving := star[(k+1)%len(star)] ^ 1
			g.halves[arriving].next = i
		}
	}
}
