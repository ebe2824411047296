package index

import (
	"math"
	"runtime"
)

// locator tells roughly where each feature is, by naming a node of the R-tree that contains it. It has two bytes for each
// feature, so it stays in the processor's cache, while the entries with the exact boxes are spread over the whole file. A
// query with a filter and a box then reads only the entries of the matches at the edge of the box.
type locator struct {
	nodes  []box32  // the lowest level of the tree whose nodes have 16-bit numbers
	nodeOf []uint16 // by feature, counted from 1; 0 if the feature is not in the tree
}

func newLocator(t *tree, features int) *locator {
	level := 0
	for len(t.levels[level]) > math.MaxUint16 {
		level++
	}
	l := &locator{nodes: t.levels[level], nodeOf: make([]uint16, features)}
	for at, feature := range t.items {
		l.nodeOf[feature] = uint16(at>>(level*fanoutBits) + 1)
	}
	return l
}

// meets reports whether a feature is in an area. If certain is false, only the feature itself can tell.
func (l *locator) meets(feature int, where *area) (meets, certain bool) {
	node := l.nodeOf[feature]
	if node == 0 {
		return false, false
	}
	around := l.nodes[node-1].wide()
	certain = true
	for _, part := range where.parts {
		if around.inside(part) && where.transform == nil {
			return true, true
		}
		certain = certain && !around.meets(part)
	}
	return false, certain
}

// prefetch touches the nodes of features.
func (l *locator) prefetch(features []int) {
	var sum float32
	for _, feature := range features {
		if node := l.nodeOf[feature]; node != 0 {
			sum += l.nodes[node-1].minX
		}
	}
	runtime.KeepAlive(sum)
}
