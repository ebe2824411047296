package exposure

import (
	"iter"
	"slices"
	"strings"
)

// use is one source of a grant.
type use struct {
	*Grant
	source *Source
}

// index finds the grants whose sources are related to a given one, so that comparing two versions takes linear time. It
// yields candidates, possibly more than once, which the caller has to test.
type index struct {
	uses map[string][]use
	// byTerm has the same uses, by key and one term of their filter.
	byTerm map[[2]string][]use
}

func newIndex(lists ...[]Grant) *index {
	x := &index{uses: map[string][]use{}, byTerm: map[[2]string][]use{}}
	for _, grants := range lists {
		for i := range grants {
			x.add(&grants[i])
		}
	}
	return x
}

func (x *index) add(g *Grant) {
	for i := range g.Sources {
		u := use{g, &g.Sources[i]}
		keys := u.source.fileKeys()
		if i == 0 { // the first file stands for the others
			keys = append(keys, u.source.groupKeys()...)
		}
		for _, key := range keys {
			x.uses[key] = append(x.uses[key], u)
			bucket := [2]string{key, x.rarestTerm(key, g.Rows)}
			x.byTerm[bucket] = append(x.byTerm[bucket], u)
		}
	}
}

func (x *index) rarestTerm(key string, rows Rows) string {
	if len(rows) == 0 {
		return ""
	}
	return slices.MinFunc(rows, func(a, b string) int {
		return len(x.byTerm[[2]string{key, a}]) - len(x.byTerm[[2]string{key, b}])
	})
}

func lookupKeys(s *Source) []string { return append(s.fileKeys(), s.groupKeys()...) }

// related yields the uses that may be the same data as a source, or have its pattern.
func (x *index) related(s *Source) iter.Seq[use] {
	return func(yield func(use) bool) {
		for _, key := range lookupKeys(s) {
			for _, u := range x.uses[key] {
				if !yield(u) {
					return
				}
			}
		}
	}
}

// find returns the first related use that satisfies a condition.
func (x *index) find(s *Source, matches func(use) bool) (use, bool) {
	for u := range x.related(s) {
		if matches(u) {
			return u, true
		}
	}
	return use{}, false
}

// wider yields the related uses whose filters may be no narrower than the given rows.
func (x *index) wider(s *Source, rows Rows) iter.Seq[use] {
	return func(yield func(use) bool) {
		for _, key := range lookupKeys(s) {
			for _, term := range append(Rows{""}, rows...) {
				for _, u := range x.byTerm[[2]string{key, term}] {
					if !yield(u) {
						return
					}
				}
			}
		}
	}
}

// uncovered returns those of some columns of a source that no single eligible grant shows for all of the rows.
func (x *index) uncovered(s *Source, columns Columns, rows Rows, eligible func(use) bool) Columns {
	left := slices.Clone(columns)
	for u := range x.wider(s, rows) {
		if len(left) == 0 {
			break
		}
		if eligible(u) {
			left = slices.DeleteFunc(left, func(column string) bool { return u.shows(column, rows) })
		}
	}
	return left
}

// byLayer indexes grants by the lower-case ids of their layers.
func byLayer(grants []Grant) map[string]*Grant {
	layers := make(map[string]*Grant, len(grants))
	for i := range grants {
		layers[strings.ToLower(grants[i].Layer)] = &grants[i]
	}
	return layers
}
