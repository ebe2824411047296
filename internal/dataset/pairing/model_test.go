package pairing

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// metresPerDegree holds along a meridian of a sphere with the equatorial radius of WGS 84.
const metresPerDegree = 6378137 * math.Pi / 180

// wells returns points in a row from 7,47 to 8,47, each with a key.
func wells(count int) []feature {
	features := make([]feature, count)
	for id := range features {
		features[id] = feature{id, [][2]float64{{7 + float64(id)/float64(max(1, count-1)), 47}}, map[string]any{"ref": fmt.Sprint("W", id)}}
	}
	return features
}

func cloneAll(features []feature) (clones []feature) {
	for _, f := range features {
		clones = append(clones, f.clone())
	}
	return clones
}

// amidHiddenRows returns a side whose table has other rows in between, as that of a layer with a filter has.
func amidHiddenRows(r *rand.Rand, s Side) Side {
	mixed := &table{}
	rows := []int32(nil)
	for _, row := range s.Table.(*table).rows {
		for range r.IntN(3) {
			mixed.rows = append(mixed.rows, [3][]byte{[]byte("-1"), []byte(`{"type":"Point","coordinates":[0,0]}`), []byte(`{"ref":"hidden"}`)})
		}
		rows = append(rows, int32(len(mixed.rows)))
		mixed.rows = append(mixed.rows, row)
	}
	s.Table = mixed
	s.Rows = rows
	return s
}

// history is two versions of a layer, and the differences that the test has made.
type history struct {
	old, next []feature
	want      datachange.Summary
	// had and lost count the values of each column among the features that stay.
	had, lost map[string]int
	// moves are in metres.
	moves []float64
	// edited has the ids of the features that differ.
	edited []int
}

func sparseColumns() []string { return []string{"depth", "note", "owner"} }

// randomHistory fills each column sparsely, and edits, empties and fills some of its values.
func randomHistory(r *rand.Rand) *history {
	h := &history{old: wells(2 + r.IntN(18)), had: map[string]int{}, lost: map[string]int{}}
	h.want.Columns = &datachange.ColumnChanges{Changed: map[string]int{}}
	for _, column := range sparseColumns() {
		density := r.Float64()
		for _, f := range h.old {
			if r.Float64() < density {
				f.values[column] = "old"
			}
		}
	}
	for i, f := range h.old {
		if i > 0 && r.IntN(6) == 0 {
			h.want.Removed++
			h.edited = append(h.edited, f.id)
			continue
		}
		h.next = append(h.next, h.edit(r, f.clone()))
	}
	for id := range r.IntN(3) {
		h.want.Added++
		h.edited = append(h.edited, 100+id)
		h.next = append(h.next, feature{100 + id, [][2]float64{{9, 48 + float64(id)}}, map[string]any{"ref": fmt.Sprint("N", id)}})
	}
	shuffle(r, h.next)
	h.summarize()
	return h
}

func (h *history) edit(r *rand.Rand, f feature) feature {
	changed := false
	for _, column := range sparseColumns() {
		was := f.values[column]
		is := seed.Pick(r, was, was, nil, any(""), any("new"))
		f.values[column] = is
		if was != nil {
			h.had[column]++
		}
		if was != nil && (is == nil || is == "") {
			h.lost[column]++
		}
		if is != was {
			h.want.Columns.Changed[column]++
			changed = true
		}
	}
	switch {
	case r.IntN(5) == 0:
		degrees := seed.Pick(r, 0.001, 0.01, 0.2, 0.3)
		f.positions[0][1] += degrees
		h.moves = append(h.moves, degrees*metresPerDegree)
	case changed:
		h.want.Changed++
	default:
		return f
	}
	h.edited = append(h.edited, f.id)
	return f
}

func (h *history) summarize() {
	c := &h.want
	c.Before = new(len(h.old))
	c.After = new(len(h.next))
	c.Compared = true
	c.Edited = len(h.edited)
	c.Moved = len(h.moves)
	for _, column := range sparseColumns() {
		notable := h.lost[column] > 9 || float64(h.lost[column]) >= float64(len(h.old)-c.Removed)/5
		if kept := h.had[column] - h.lost[column]; h.lost[column] > kept && notable {
			c.Columns.Emptied = append(c.Columns.Emptied, column)
		}
	}
	slices.Sort(h.moves)
	slices.Sort(h.edited)
	if c.Moved > 0 {
		c.MedianMove = h.moves[(c.Moved-1)/2]
		c.LargestMove = h.moves[c.Moved-1]
	}
	const tenthOfTheExtent = 7600 // one degree of longitude at 47° north is 76 km
	far := slices.DeleteFunc(slices.Clone(h.moves), func(move float64) bool { return move < tenthOfTheExtent })
	if len(far) > 0 {
		c.Displaced = len(far)
		c.Distance = far[len(far)/2]
	}
}

// A column is emptied if it loses most of the values that it had, however few features had one.
func TestSparseHistoriesAgainstModel(t *testing.T) {
	seed.Run(t, 300, func(t *testing.T, r *rand.Rand) {
		h := randomHistory(r)
		before := amidHiddenRows(r, export{}.side(h.old))
		after := amidHiddenRows(r, export{}.side(h.next))
		before.Columns = nil
		for _, name := range append(sparseColumns(), "ref") {
			before.Columns = append(before.Columns, model.Property{Name: name, Type: "string"})
		}
		after.Columns = before.Columns
		result := mustCompare(t, before, after)
		ignored := cmpopts.IgnoreFields(datachange.Summary{}, "MatchedBy", "Replaced")
		if diff := cmp.Diff(h.want, result.Change, ignored, cmpopts.EquateEmpty(), cmpopts.EquateApprox(0, 1)); diff != "" {
			t.Fatalf("the counts differ from the edits (-want +got):\n%s", diff)
		}
		var edited []int
		for d := range result.Differences() {
			side := before
			row := d.Before
			if row < 0 {
				side = after
				row = d.After
			}
			id, _ := strconv.Atoi(string(side.Table.ID(row, nil)))
			edited = append(edited, id)
		}
		slices.Sort(edited)
		if !slices.Equal(edited, h.edited) {
			t.Fatalf("differences name the rows of the tables: features %v, want %v", edited, h.edited)
		}
	})
}

// Each change of a column is the opposite one when the versions are swapped.
func TestColumnChangesHaveADirection(t *testing.T) {
	for _, test := range []struct {
		edited  int
		renamed bool
	}{{0, true}, {2, true}, {3, false}} { // nine of ten values must agree
		old := wells(20)
		next := cloneAll(old)
		for i := range old {
			old[i].values["zip"] = 8000 + i
			next[i].values["postcode"] = strconv.Itoa(8000 + i)
			if i < test.edited {
				next[i].values["postcode"] = "unknown"
			}
		}
		sides := []Side{export{}.side(old), export{}.side(next)}
		names := []string{"zip", "postcode"}
		types := []string{"integer", "string"}
		for from, to := range []int{1, 0} {
			want := &datachange.ColumnChanges{Removed: names[from : from+1], Added: names[to : to+1]}
			if test.renamed {
				want = &datachange.ColumnChanges{
					Renamed: []datachange.RenamedColumn{{From: names[from], To: names[to]}},
					Retyped: []datachange.RetypedColumn{{Name: names[to], From: types[from], To: types[to]}},
				}
			}
			got := mustCompare(t, sides[from], sides[to]).Change.Columns
			if diff := cmp.Diff(want, got, cmpopts.EquateEmpty(), cmpopts.IgnoreFields(*got, "Changed")); diff != "" {
				t.Errorf("%s to %s with %d edits (-want +got):\n%s", names[from], names[to], test.edited, diff)
			}
		}
	}
}

// Each sign is raised at its threshold, and not one step before.
func TestSignsAtTheirThresholds(t *testing.T) {
	copies := func(next []feature, n int) []feature {
		for i, f := range cloneAll(next[:n]) {
			f.id = 1000 + i
			next = append(next, f)
		}
		return next
	}
	moveBy := func(metres float64) func([]feature, int) []feature {
		return func(next []feature, n int) []feature {
			for _, f := range next[:n] {
				f.positions[0][1] += metres / metresPerDegree
			}
			return next
		}
	}
	for name, test := range map[string]struct {
		code            string
		size, below, at int
		damage          func(next []feature, n int) []feature
	}{
		"five copies":           {model.SignDuplicates, 20, 4, 5, copies},
		"a tenth are copies":    {model.SignDuplicates, 100, 9, 10, copies},
		"most of an even count": {model.SignMostMoved, 10, 5, 6, moveBy(50)},
		"most of an odd count":  {model.SignMostMoved, 11, 5, 6, moveBy(50)},
		"more than ten metres": {model.SignMostMoved, 10, 99, 101, func(next []feature, decimetres int) []feature {
			return moveBy(float64(decimetres)/10)(next, len(next))
		}},
		"ten features move": {model.SignMostMoved, 12, 9, 10, func(next []feature, n int) []feature { return moveBy(50)(next, n)[:n] }},
		"two diagonals away": {model.SignOutliers, 20, 150, 154, func(next []feature, km int) []feature {
			return moveBy(1000*float64(km))(next, 1)
		}},
		"a tenth of the distinct values": {model.SignColumnUniform, 100, 11, 10, func(next []feature, distinct int) []feature {
			for i, f := range next {
				f.values["ref"] = fmt.Sprint("W", i%distinct)
			}
			return next
		}},
		"one garbled value": {model.SignGarbledText, 20, 0, 1, func(next []feature, n int) []feature {
			for _, f := range next[:n] {
				f.values["ref"] = "MÃ¼nchen"
			}
			return next
		}},
	} {
		for n, want := range map[int][]string{test.below: nil, test.at: {test.code}} {
			old := wells(test.size)
			result := mustCompare(t, export{}.side(old), export{}.side(test.damage(cloneAll(old), n)))
			var got []string
			for _, sign := range result.Assess(t.Context()) {
				got = append(got, sign.Code)
			}
			if !slices.Equal(got, want) {
				t.Errorf("%s, with %d: signs %v, want %v", name, n, got, want)
			}
		}
	}
}

// A column is suggested if most ids change, and it changes in at most one of a hundred features and has few gaps.
func TestStableIDColumnAtItsThresholds(t *testing.T) {
	for _, test := range []struct {
		renumbered, edited, gaps int
		want                     string
	}{{51, 0, 0, "ref"}, {50, 0, 0, ""}, {100, 1, 0, "ref"}, {100, 2, 0, ""}, {100, 0, 5, "ref"}, {100, 0, 6, ""}} {
		old := wells(100)
		for _, f := range old[100-test.gaps:] {
			delete(f.values, "ref")
		}
		next := cloneAll(old)
		for i := range next[:test.renumbered] {
			next[i].id += 1000
		}
		for i, f := range next[:test.edited] {
			f.values["ref"] = fmt.Sprint("edited", i)
		}
		result := mustCompare(t, export{}.side(old), export{}.side(next))
		result.Assess(t.Context())
		if c := result.Change; c.StableIDColumn != test.want || (test.want != "" && c.StableIDGaps != test.gaps) {
			t.Errorf("%+v: it suggests %q, with %d gaps", test, c.StableIDColumn, c.StableIDGaps)
		}
	}
}

// Rows are shown, hidden, deleted and added at random.
func TestRevealAgainstModel(t *testing.T) {
	seed.Run(t, 100, func(t *testing.T, r *rand.Rand) {
		all := export{}.side(wells(30))
		states := []string{"shown", "hidden", "absent"}
		before := map[string][]int32{}
		after := map[string][]int32{}
		counts := map[[2]string]int{}
		for _, row := range all.Rows {
			was := seed.Pick(r, states...)
			is := seed.Pick(r, states...)
			before[was] = append(before[was], row)
			after[is] = append(after[is], row)
			counts[[2]string{was, is}]++
		}
		side := func(rows []int32) Side {
			s := all
			s.Rows = rows
			return s
		}
		shared := slices.Concat(after["hidden"], all.Rows) // the hidden rows have spare capacity that is in use
		unchanged := slices.Clone(shared)
		result := mustCompare(t, side(before["shown"]), side(after["shown"]))
		revealed, hidden, err := result.Reveal(t.Context(), side(before["hidden"]), side(shared[:len(after["hidden"])]))
		if err != nil || len(revealed) != counts[[2]string{"hidden", "shown"}] || hidden != counts[[2]string{"hidden", "hidden"}] {
			t.Errorf("%d rows are revealed and %d still hidden, of %v: %v", len(revealed), hidden, counts, err)
		}
		if !slices.Equal(shared, unchanged) {
			t.Error("Reveal appends to the rows of its caller")
		}
	})
}

// A rename would hide that most values of the column are lost, or new.
func TestColumnWithFewSharedValuesIsNotRenamed(t *testing.T) {
	full := wells(20)
	sparse := cloneAll(full)
	for i := range full {
		full[i].values["zip"] = 8000 + i
		if i < 3 {
			sparse[i].values["postcode"] = 8000 + i
		}
	}
	for _, versions := range [][2][]feature{{full, sparse}, {sparse, full}} {
		got := mustCompare(t, export{}.side(versions[0]), export{}.side(versions[1])).Change.Columns
		if len(got.Renamed) > 0 || len(got.Removed) != 1 || len(got.Added) != 1 {
			t.Errorf("got %+v, want one removed and one added column", got)
		}
	}
}
