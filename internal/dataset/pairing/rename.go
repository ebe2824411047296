package pairing

import (
	"cmp"
	"hash/maphash"
	"maps"
	"slices"

	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
)

// renames finds the removed columns whose values an added column has.
type renames struct {
	before, after Side
	changes       *datachange.ColumnChanges
	seed          maphash.Seed
}

func (r renames) possible() bool { return len(r.changes.Removed) > 0 && len(r.changes.Added) > 0 }

// each visits the values of a feature in the columns of a record.
func (r renames) each(s Side, row int32, in *record, visit func(column int, hash uint64)) {
	in.read(s.Table.Properties(int(row)))
	for _, column := range in.filled {
		if value := in.values[column]; !blank(value) {
			visit(column, rawjson.Hash(r.seed, unquoted(value)))
		}
	}
}

// fromValues finds the columns that have exactly the same values, in any order. It needs no pairs, and so helps to find them.
func (r renames) fromValues() {
	if !r.possible() {
		return
	}
	sums := func(s Side, names []string) []uint64 {
		sums := make([]uint64, len(names))
		in := newRecord(names)
		for _, row := range s.Rows {
			r.each(s, row, in, func(column int, hash uint64) { sums[column] += hash })
		}
		return sums
	}
	bySum := map[uint64][]int{}
	for to, sum := range sums(r.after, r.changes.Added) {
		bySum[sum] = append(bySum[sum], to)
	}
	var found [][2]int
	for from, sum := range sums(r.before, r.changes.Removed) {
		if sum != 0 && len(bySum[sum]) == 1 {
			found = append(found, [2]int{from, bySum[sum][0]})
		}
	}
	r.apply(found)
}

// fromPairs finds the columns whose values agree in nine of ten pairs, and reports whether there are any.
func (r renames) fromPairs(m *matcher) bool {
	if !r.possible() {
		return false
	}
	removed := newRecord(r.changes.Removed)
	added := newRecord(r.changes.Added)
	had := make([]int, len(r.changes.Removed))
	has := make([]int, len(r.changes.Added))
	agreeing := map[[2]int]int{}
	holders := map[uint64][]int{}
	for i, j := range m.pairs(sampleSize) {
		clear(holders)
		r.each(r.before, r.before.Rows[i], removed, func(from int, hash uint64) {
			had[from]++
			holders[hash] = append(holders[hash], from)
		})
		r.each(r.after, r.after.Rows[j], added, func(to int, hash uint64) {
			has[to]++
			if len(holders[hash]) <= maxHolders {
				for _, from := range holders[hash] {
					agreeing[[2]int{from, to}]++
				}
			}
		})
	}
	maps.DeleteFunc(agreeing, func(c [2]int, count int) bool { return 10*count < 9*max(had[c[0]], has[c[1]]) })
	r.apply(slices.SortedFunc(maps.Keys(agreeing), func(a, b [2]int) int { return cmp.Or(agreeing[b]-agreeing[a], a[0]-b[0], a[1]-b[1]) }))
	return len(agreeing) > 0
}

// apply records renames, given as places among the removed and the added columns. The first one of each column counts.
func (r renames) apply(found [][2]int) {
	c := r.changes
	taken := map[string]bool{}
	oldTypes := typesOf(r.before.Columns)
	newTypes := typesOf(r.after.Columns)
	for _, places := range found {
		from := c.Removed[places[0]]
		to := c.Added[places[1]]
		if taken[from] || taken[to] {
			continue
		}
		taken[from] = true
		taken[to] = true
		c.Renamed = append(c.Renamed, datachange.RenamedColumn{From: from, To: to})
		if oldTypes[from] != newTypes[to] {
			c.Retyped = append(c.Retyped, datachange.RetypedColumn{Name: to, From: oldTypes[from], To: newTypes[to]})
		}
	}
	renamed := func(name string) bool { return taken[name] }
	c.Removed = slices.DeleteFunc(c.Removed, renamed)
	c.Added = slices.DeleteFunc(c.Added, renamed)
}
