package pairing

import (
	"bytes"
	"cmp"
	"context"
	"hash/maphash"
	"math"
	"strconv"

	"github.com/honua-io/honua-gitops/internal/model/datachange"
)

const (
	// sampleSize is the number of features from which the nature of a column is judged.
	sampleSize = 2000
	// maxKeys limits the columns that are tried as keys.
	maxKeys = 3
)

// match pairs by content, and by id if that gives no more differences. Row numbers never separate an unchanged feature.
func match(ctx context.Context, before, after Side, renamed []datachange.RenamedColumn, seed maphash.Seed) *matcher {
	fresh := func() *matcher { return newMatcher(before, after, renamed, seed) }
	m := fresh()
	inPlace := m.pairByContent(ctx)
	mostMove := 2*inPlace < min(len(before.Rows), len(after.Rows))
	if mostMove && ctx.Err() == nil {
		m = cmp.Or(m.byUniqueName(ctx, fresh), m)
	}
	m.old.centres = nil
	m.next.centres = nil
	if !m.hasIDs() || ctx.Err() != nil {
		return m
	}
	byID := fresh()
	byID.by = datachange.MatchedByID
	byID.pairBy(ctx, rule{key: byID.idKey})
	if ctx.Err() != nil || (m.old.idsCountRows() && m.next.idsCountRows() && m.keepsUnchanged(byID)) {
		return m
	}
	if byContent := m.differences(byID, math.MaxInt); byID.differences(m, byContent) <= byContent {
		return byID
	}
	return m
}

// pairIdentical pairs the features that are written alike. Most end here, and their geometries are never parsed.
func (m *matcher) pairIdentical(ctx context.Context) {
	m.pairBy(ctx, rule{key: func(s *side, i int32) (uint64, bool) { return m.hashFeature(s, i, nil), true }})
}

// pairByContent goes from the strongest evidence to the weakest. It returns the number of pairs whose geometry is the same.
func (m *matcher) pairByContent(ctx context.Context) (inPlace int) {
	m.pairIdentical(ctx)
	if m.done() || ctx.Err() != nil {
		return m.pairCount()
	}
	m.old.locate()
	m.next.locate()
	m.pairBy(ctx, rule{radius: tolerance, accept: m.sameGeometry, key: m.valuesKey(nil)})
	m.pairByLocation(ctx, rule{radius: tolerance, accept: m.sameGeometry, cost: m.unlikeness})
	inPlace = m.pairCount()
	m.pairByLocation(ctx, rule{radius: nearby, cost: m.unlikeness, accept: func(i, j int32) bool { return m.old.geometry(i).near(m.next.geometry(j)) }})
	if !m.done() && ctx.Err() == nil {
		m.pairByValues(ctx)
	}
	return inPlace
}

// pairByValues pairs features that moved, or that have no geometry. Equal values come before keys: they include every key
// that is a column, and an id may be a row number that happened to agree so far.
func (m *matcher) pairByValues(ctx context.Context) {
	pairs := 0
	renumbered := 0
	changed := make([]int, len(m.columns))
	for i, j := range m.pairs(sampleSize) {
		pairs++
		if !m.sameID(i, j) {
			renumbered++
		}
		for _, column := range m.diffValues(i, j) {
			changed[column]++
		}
		for _, column := range m.rounded { // the keys below are exact
			changed[column]++
		}
	}
	agrees := func(exceptions int) bool { return 10*exceptions <= pairs }
	var rewritten, keys, numbers []int
	for column, share := range m.distinctShares(m.old) {
		switch {
		case datachange.Rewritten(changed[column], pairs):
			rewritten = append(rewritten, column)
		case share < uniqueShare || !agrees(changed[column]):
		case m.columns[column].Type == "integer":
			numbers = append(numbers, column) // last, because they may be row numbers
		default:
			keys = append(keys, column)
		}
	}
	m.pairBy(ctx, rule{cost: m.unlikeness, key: func(s *side, i int32) (uint64, bool) {
		key := m.hashValues(s, i, rewritten)
		return key, key != 0
	}})
	keys = append(keys, numbers...)
	for _, column := range keys[:min(len(keys), maxKeys)] {
		if key := m.columnKey(column); !m.done() && unique(m.old, key) {
			m.pairBy(ctx, rule{key: key, cost: m.unlikeness})
		}
	}
	if m.hasIDs() && pairs > 0 && agrees(renumbered) {
		m.pairBy(ctx, rule{key: m.idKey})
	}
}

func (m *matcher) idKey(s *side, i int32) (uint64, bool) {
	id := s.id(i)
	return maphash.Bytes(m.seed, id), len(id) > 0
}

func (m *matcher) valuesKey(except []int) func(*side, int32) (uint64, bool) {
	return func(s *side, i int32) (uint64, bool) { return m.hashValues(s, i, except), true }
}

func (m *matcher) columnKey(column int) func(*side, int32) (uint64, bool) {
	return func(s *side, i int32) (uint64, bool) {
		if value := s.values(i).values[column]; !blank(value) {
			return m.hashCell(column, value), true
		}
		return 0, false
	}
}

// uniqueShare is the part of the features that a key must tell apart. Real keys have a few gaps and repetitions.
const uniqueShare = 0.95

func unique(s *side, keyOf func(*side, int32) (uint64, bool)) bool {
	return float64(distinctKeys(s, keyOf)) >= uniqueShare*float64(len(s.Rows))
}

func distinctKeys(s *side, keyOf func(*side, int32) (uint64, bool)) int {
	keys := make([]uint64, 0, len(s.Rows))
	for i := range s.Rows {
		if key, ok := keyOf(s, int32(i)); ok {
			keys = append(keys, key)
		}
	}
	return countDistinct(keys)
}

// distinctShares returns for each column the number of different values in a sample, divided by the size of the sample.
func (m *matcher) distinctShares(s *side) []float64 {
	shares := make([]float64, len(m.columns))
	seen := map[uint64]bool{}
	size := 0
	const maxValues = 100 * sampleSize
	for i := 0; i < len(s.Rows) && len(seen) < maxValues; i += 1 + len(s.Rows)/sampleSize {
		size++
		r := s.values(int32(i))
		for _, column := range r.filled {
			if key := m.hashCell(column, r.values[column]); !seen[key] {
				seen[key] = true
				shares[column]++
			}
		}
	}
	for column := range shares {
		shares[column] /= float64(max(1, size))
	}
	return shares
}

// unlikeness is a cost that prefers the candidate with the fewest other values, and among those the nearest.
func (m *matcher) unlikeness(i, j int32) float64 {
	const far = 1000 // degrees
	a := m.old.centres[i]
	b := m.next.centres[j]
	way := math.Abs(a[0]-b[0]) + math.Abs(a[1]-b[1])
	if math.IsNaN(way) {
		way = far
	}
	return float64(len(m.diffValues(i, j))) + way/(2*far)
}

// idsCountRows reports whether the ids are the numbers of the rows, as an export assigns them.
func (s *side) idsCountRows() bool {
	var expected []byte
	for i, row := range s.Rows {
		expected = strconv.AppendInt(expected[:0], int64(row)+1, 10)
		if !bytes.Equal(s.id(int32(i)), expected) {
			return false
		}
	}
	return true
}

// keepsUnchanged reports whether a feature is unchanged here, but not for another matcher.
func (m *matcher) keepsUnchanged(other *matcher) bool {
	for i, j := range m.old.partner {
		theirs := other.old.partner[i]
		if j == none || j == theirs || m.pairDifferences(int32(i), j) > 0 {
			continue
		}
		if theirs == none || m.pairDifferences(int32(i), theirs) > 0 {
			return true
		}
	}
	return false
}

// differences counts the geometries and values that differ, come or go, where another matcher has chosen other partners.
// Counting whole features would not do: with a column that each export rewrites, all of them differ either way.
// It stops once the count exceeds limit.
func (m *matcher) differences(other *matcher, limit int) (count int) {
	for i, j := range m.old.partner {
		switch {
		case count > limit:
			return count
		case j == other.old.partner[i]:
		case j == none:
			count += 1 + len(m.old.values(int32(i)).filled)
		default:
			count += m.pairDifferences(int32(i), j)
		}
	}
	for _, j := range m.next.unpaired {
		if other.next.partner[j] != none {
			count += 1 + len(m.next.values(j).filled)
		}
	}
	return count
}

// pairDifferences leaves out a column that only repeats the id, because it would always speak for the ids.
func (m *matcher) pairDifferences(i, j int32) (count int) {
	if !m.sameGeometry(i, j) {
		count++
	}
	isID := func(s *side, feature int32, column int) bool {
		return bytes.Equal(bytes.Trim(s.values(feature).values[column], `"`), s.id(feature))
	}
	for _, column := range m.diffValues(i, j) {
		if !isID(m.old, i, column) || !isID(m.next, j, column) {
			count++
		}
	}
	return count
}
