package pairing

import "github.com/paulmach/orb"

// leafSegments is the number of segments that share a box.
const leafSegments = 16

// segmentTree is a binary tree of boxes around the segments of an outline, in preorder. It is split by position, because
// the parts of a geometry may be in any order, and a shell encloses all its holes.
type segmentTree []treeNode

type treeNode struct {
	box orb.Bound
	// A leaf has the segments from start to end, which belong to one part.
	start, end int32
	// second is 0 for a leaf. The first child follows its parent.
	second int32
}

func newSegmentTree(o *outline) segmentTree {
	leaves := make([]treeNode, 0, len(o.parts)+len(o.points)/leafSegments)
	for _, p := range o.parts {
		for start := p.start; start < p.end; start += leafSegments {
			end := min(start+leafSegments, p.end)
			box := orb.MultiPoint(o.points[start:min(end+1, p.end)]).Bound()
			leaves = append(leaves, treeNode{box: box, start: int32(start), end: int32(end)})
		}
	}
	return make(segmentTree, 0, 2*len(leaves)).add(leaves)
}

// add appends the subtree of some leaves, which it reorders.
func (t segmentTree) add(leaves []treeNode) segmentTree {
	if len(leaves) == 1 {
		return append(t, leaves[0])
	}
	root := len(t)
	split := partition(leaves)
	t = append(t, treeNode{}).add(leaves[:split])
	second := len(t)
	t = t.add(leaves[split:])
	t[root] = treeNode{box: t[root+1].box.Union(t[second].box), second: int32(second)}
	return t
}

// partition moves the leaves on one side of their middle to the front, and returns their number. Neither side is empty.
func partition(leaves []treeNode) (split int) {
	centres := leaves[0].box.Center().Bound()
	for _, leaf := range leaves {
		centres = centres.Extend(leaf.box.Center())
	}
	axis := 0
	if centres.Top()-centres.Bottom() > centres.Right()-centres.Left() {
		axis = 1
	}
	middle := centres.Center()[axis]
	for i := range leaves {
		if leaves[i].box.Center()[axis] < middle {
			leaves[split], leaves[i] = leaves[i], leaves[split]
			split++
		}
	}
	if split == 0 || split == len(leaves) { // they lie on one spot
		return len(leaves) / 2
	}
	return split
}

// hit is a segment, with its squared distance from a point.
type hit struct {
	segment  int
	distance float64
}

// search returns the nearest segment below a node, or best if that is no farther. It stops once the distance is at most enough.
func (o *outline) search(p orb.Point, at int32, best hit, enough float64) hit {
	node := &o.tree[at]
	if best.distance <= enough || squaredDistanceToBox(p, node.box) >= best.distance {
		return best
	}
	if node.second == 0 {
		for segment := int(node.start); segment < int(node.end); segment++ {
			if distance := o.distanceTo(p, segment); distance < best.distance {
				best = hit{segment, distance}
			}
		}
		return best
	}
	near := at + 1
	far := node.second
	if squaredDistanceToBox(p, o.tree[far].box) < squaredDistanceToBox(p, o.tree[near].box) {
		near, far = far, near
	}
	best = o.search(p, near, best, enough)
	return o.search(p, far, best, enough)
}

func squaredDistanceToBox(p orb.Point, box orb.Bound) float64 {
	x := max(box.Min[0]-p[0], 0, p[0]-box.Max[0])
	y := max(box.Min[1]-p[1], 0, p[1]-box.Max[1])
	return x*x + y*y
}
