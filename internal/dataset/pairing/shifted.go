package pairing

import (
	"fmt"
	"maps"
	"slices"

	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

const (
	// minShiftedValues is the least number of distinct values that a column must take from another. Flags agree by chance.
	minShiftedValues = 5
	// maxHolders limits the columns of a feature that have one value. Beyond it, the value identifies none of them.
	maxHolders = 16
	// minCopies is how many values of a column must change before copying from another column counts as a broken export.
	// A few copies are usually corrections, as when a city is respelled to match the province of the same name. isShift
	// has the full rule.
	minCopies = 20
)

// evenSample keeps at most sampleSize of any number of features, evenly spaced.
type evenSample struct {
	features       []int32
	seen, halvings int
}

func (s *evenSample) add(i int32) {
	if s.seen&(1<<s.halvings-1) == 0 {
		s.features = append(s.features, i)
	}
	s.seen++
	if len(s.features) < sampleSize {
		return
	}
	for n := range sampleSize / 2 {
		s.features[n] = s.features[2*n]
	}
	s.features = s.features[:sampleSize/2]
	s.halvings++
}

// inflow counts the values that one column takes from another.
type inflow struct {
	// `count` is the number of values that one column received from the other. `moved` is how many of those values are no
	// longer in their original column.
	count, moved int
	distinct     []uint64 // up to minShiftedValues hashes
}

func (f inflow) with(value uint64, moved bool) inflow {
	f.count++
	if moved {
		f.moved++
	}
	if len(f.distinct) < minShiftedValues && !slices.Contains(f.distinct, value) {
		f.distinct = append(f.distinct, value)
	}
	return f
}

// shiftedColumns finds the columns whose new values are mostly those that one other column had in the same rows. That one
// may be hidden, which makes the shift a disclosure.
func (r *Result) shiftedColumns(t *tally) Evidence {
	m := r.matcher
	donors := map[int]string{}
	var shifts []string
	for column, inflows := range m.inflows(t) {
		best := len(t.columns[column].sample.features) / 2
		for _, name := range slices.Sorted(maps.Keys(inflows)) {
			f := inflows[name]
			if f.count > best && len(f.distinct) == minShiftedValues && r.isShift(f, t.columns[column]) {
				donors[column] = name
				best = f.count
			}
		}
		if donor, found := donors[column]; found {
			shifts = append(shifts, fmt.Sprintf("from %s to %s", donor, m.columns[column].Name))
		}
	}
	if len(shifts) == 0 {
		return Evidence{}
	}
	rows := m.changedRows(func(i int32, column int, is []byte) bool {
		donor, found := donors[column]
		if !found || is == nil {
			return false
		}
		was := rawjson.Member(m.old.properties(i), donor)
		return was != nil && m.hashUntyped(was) == m.hashUntyped(is)
	})
	return Evidence{
		Code: model.SignColumnsShifted, Rows: rows,
		Message: "values move between columns: " + quantity.List(shifts, maxNamedColumns),
	}
}

// isShift reports whether the values that f counts probably ended up in the wrong column by mistake. `target` describes
// all changes to the column that received the values. If quietSigns is set, values that were copied and not moved count
// as a deliberate edit, unless that column changed in many features.
func (r *Result) isShift(f inflow, target columnCount) bool {
	if 2*f.moved > f.count {
		return true
	}
	changes := target.sample.seen
	return 2*changes > r.kept() || (changes >= minCopies && 10*changes >= r.kept())
}

// inflows returns for each column where the new values of its sample were before, by the names of the old file's columns.
func (m *matcher) inflows(t *tally) []map[string]inflow {
	inflows := make([]map[string]inflow, len(m.columns))
	sampled := map[int32][]int{} // the columns by feature, so that each feature is read once
	for column, count := range t.columns {
		if len(count.sample.features) < minShiftedValues {
			continue
		}
		inflows[column] = map[string]inflow{}
		for _, i := range count.sample.features {
			sampled[i] = append(sampled[i], column)
		}
	}
	published := map[string]int{}
	for column, name := range m.old.record.names {
		published[name] = column
	}
	holders := map[uint64][]string{}
	for i, columns := range sampled {
		clear(holders)
		for name, value := range rawjson.Members(m.old.properties(i)) {
			hash := m.hashUntyped(value)
			holders[hash] = append(holders[hash], string(name))
		}
		// `stays` reports whether the value is still in its original column, which means that it was copied and not
		// moved. Values from an unpublished column always count as moved. Otherwise isShift would tolerate a few such
		// copies, although each one discloses hidden data.
		stays := func(name string, hash uint64) bool {
			column, isPublished := published[name]
			if !isPublished {
				return false
			}
			value := m.next.values(m.old.partner[i]).values[column]
			return len(value) > 0 && m.hashUntyped(value) == hash
		}
		for _, column := range columns {
			was := m.old.values(i).values[column]
			is := m.next.values(m.old.partner[i]).values[column]
			hash := m.hashUntyped(is)
			// A 1 that is padded to 01 has not come from another column that has 01.
			isRespelled := losesZeros(was, is) || losesZeros(is, was)
			if isRespelled || len(holders[hash]) > maxHolders {
				continue
			}
			for _, name := range holders[hash] {
				if name != m.old.record.names[column] {
					inflows[column][name] = inflows[column][name].with(hash, !stays(name, hash))
				}
			}
		}
	}
	return inflows
}

// hashUntyped gives 12 and "12" one hash, because a shifted value takes the type of its new column.
func (m *matcher) hashUntyped(value []byte) uint64 { return rawjson.Hash(m.seed, unquoted(value)) }
