package pairing

import (
	"bytes"
	"cmp"
	"hash/maphash"
	"iter"
	"math"
	"slices"
	"strconv"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
)

// none stands for no feature.
const none = -1

// side is a Side while it is compared. Its features are numbered by their places in Rows.
type side struct {
	Side
	partner  []int32 // by feature, or none
	unpaired []int32 // in ascending order
	// centres has the middle of the box of each unpaired feature; NaN if it has no geometry. Equal shapes have equal centres.
	centres []orb.Point

	// The feature that was read last is kept, because it is compared with several others.
	record            *record
	shape             shape
	recordOf, shapeOf int32
	scratch           [24]byte
}

func newSide(s Side, names []string) *side {
	n := &side{Side: s, record: newRecord(names), recordOf: none, shapeOf: none}
	n.reset()
	return n
}

// reset forgets all pairs.
func (s *side) reset() {
	s.partner = slices.Repeat([]int32{none}, len(s.Rows))
	s.unpaired = make([]int32, len(s.Rows))
	for i := range s.unpaired {
		s.unpaired[i] = int32(i)
	}
}

func (s *side) values(i int32) *record {
	if s.recordOf != i {
		s.record.read(s.properties(i))
		s.recordOf = i
	}
	return s.record
}

// properties returns all properties of a feature, hidden ones included.
func (s *side) properties(i int32) []byte { return s.Table.Properties(int(s.Rows[i])) }

func (s *side) geometryText(i int32) []byte { return s.Table.Geometry(int(s.Rows[i])) }

func (s *side) geometry(i int32) *shape {
	if s.shapeOf != i {
		s.shape.read(s.geometryText(i))
		s.shapeOf = i
	}
	return &s.shape
}

// id returns the id as an address has it, where 7 and "7" are the same.
func (s *side) id(i int32) []byte {
	id := s.Table.ID(int(s.Rows[i]), s.scratch[:0])
	if rawjson.IsString(id) {
		return rawjson.Text(id)
	}
	return id
}

func (s *side) locate() {
	s.centres = make([]orb.Point, len(s.Rows))
	for _, i := range s.unpaired {
		s.centres[i][0] = math.NaN()
		if box, stored := s.storedBound(s.Rows[i]); stored && !spansMap(box) {
			s.centres[i] = box.Center()
		} else if g := s.geometry(i); !g.empty() {
			s.centres[i] = g.centre()
		}
	}
}

func (s *side) located(i int32) bool { return !math.IsNaN(s.centres[i][0]) }

// column is one that both sides have.
type column struct {
	model.Property // as it will be
	retyped        bool
}

// matcher holds the pairs of one comparison. In its methods, i is an old feature and j a new one.
type matcher struct {
	old, next *side
	columns   []column
	seed      maphash.Seed
	by        string
	differing []int
	// rounded has the columns that the last call of diffValues left out, because their numbers are only rounded.
	rounded []int
}

func newMatcher(before, after Side, renamed []datachange.RenamedColumn, seed maphash.Seed) *matcher {
	types := typesOf(before.Columns)
	formerName := map[string]string{}
	for _, r := range renamed {
		formerName[r.To] = r.From
	}
	m := &matcher{seed: seed, by: datachange.MatchedByContent}
	var oldNames, newNames []string
	for _, p := range after.Columns {
		former := cmp.Or(formerName[p.Name], p.Name)
		if formerType, found := types[former]; found {
			m.columns = append(m.columns, column{Property: p, retyped: formerType != p.Type})
			oldNames = append(oldNames, former)
			newNames = append(newNames, p.Name)
		}
	}
	m.old = newSide(before, oldNames)
	m.next = newSide(after, newNames)
	return m
}

func typesOf(columns []model.Property) map[string]string {
	types := make(map[string]string, len(columns))
	for _, p := range columns {
		types[p.Name] = p.Type
	}
	return types
}

func (m *matcher) pair(i, j int32) {
	m.old.partner[i] = j
	m.next.partner[j] = i
}

func (m *matcher) pairCount() int { return len(m.old.Rows) - len(m.old.unpaired) }

// done reports whether nothing is left that could be paired.
func (m *matcher) done() bool { return len(m.old.unpaired) == 0 || len(m.next.unpaired) == 0 }

// pairs yields about limit pairs from all over the file, or all if there are no more.
func (m *matcher) pairs(limit int) iter.Seq2[int32, int32] {
	return func(yield func(i, j int32) bool) {
		stride := max(1, m.pairCount()/limit)
		seen := 0
		for i, j := range m.old.partner {
			if j == none {
				continue
			}
			seen++
			if seen%stride == 0 && !yield(int32(i), j) {
				return
			}
		}
	}
}

// hashCell hashes a value with its column. A new type is reported for the column, and not again for each value.
func (m *matcher) hashCell(column int, value []byte) uint64 {
	if m.columns[column].retyped {
		value = untyped(value)
	}
	return rawjson.MixHashes(uint64(column), rawjson.Hash(m.seed, value))
}

// hashValues hashes the values of a feature, except those in some columns, which are sorted. It is 0 if there are none.
func (m *matcher) hashValues(s *side, i int32, except []int) (sum uint64) {
	r := s.values(i)
	for _, column := range r.filled {
		if _, skip := slices.BinarySearch(except, column); !skip {
			sum += m.hashCell(column, r.values[column])
		}
	}
	return sum
}

// diffValues returns the columns in which two features differ. The result is valid until the next call.
func (m *matcher) diffValues(i, j int32) []int {
	a := m.old.values(i)
	b := m.next.values(j)
	m.differing = m.differing[:0]
	m.rounded = m.rounded[:0]
	for _, column := range a.filled {
		was := a.values[column]
		is := b.values[column]
		switch {
		case is != nil && (bytes.Equal(was, is) || m.hashCell(column, was) == m.hashCell(column, is)):
		case isRounded(was, is) && !m.old.holdsID(i, column):
			m.rounded = append(m.rounded, column)
		default:
			m.differing = append(m.differing, column)
		}
	}
	for _, column := range b.filled {
		if a.values[column] == nil {
			m.differing = append(m.differing, column)
		}
	}
	return m.differing
}

// isRounded reports whether two JSON values are numbers that agree to 14 significant digits, and are not both integers.
func isRounded(was, is []byte) bool {
	const digits = 14
	if max(len(was), len(is)) <= digits || !rawjson.IsNumber(was) || !rawjson.IsNumber(is) {
		return false
	}
	a, _ := strconv.ParseFloat(string(was), 64) // a number that is out of range becomes infinite, and fails below
	b, _ := strconv.ParseFloat(string(is), 64)
	hasFraction := a != math.Trunc(a) || b != math.Trunc(b)
	lastDigit := math.Pow(10, math.Floor(math.Log10(min(math.Abs(a), math.Abs(b))))+1-digits)
	// A step of one in that digit is an edit, although it can come out a little smaller in binary.
	return hasFraction && math.Abs(a-b) < 0.95*min(lastDigit, 1)
}

// diffGeometry reports whether a feature gets another geometry, or the same one in another form.
func (m *matcher) diffGeometry(i, j int32) (moved, rounded bool) {
	if bytes.Equal(m.old.geometryText(i), m.next.geometryText(j)) {
		return false, false
	}
	a := m.old.geometry(i)
	b := m.next.geometry(j)
	if !a.equal(b) {
		return true, false
	}
	return false, !a.identical(b)
}

func (m *matcher) sameGeometry(i, j int32) bool {
	moved, _ := m.diffGeometry(i, j)
	return !moved
}

func (m *matcher) sameID(i, j int32) bool { return bytes.Equal(m.old.id(i), m.next.id(j)) }

func (m *matcher) hasIDs() bool { return m.old.HasIDs && m.next.HasIDs }
