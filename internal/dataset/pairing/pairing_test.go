package pairing

import (
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
	"github.com/honua-io/honua-gitops/test/lib/seed"
)

var seeds = flag.Int("seeds", 60, "how many random histories each test tries")

// feature is a point, a line or a ring, by the number of its positions: one, two or more.
type feature struct {
	id        int
	positions [][2]float64
	values    map[string]any
}

func (f feature) clone() feature {
	return feature{f.id, slices.Clone(f.positions), maps.Clone(f.values)}
}

// export says how a program writes features.
type export struct{ noIDs, rounded, converted bool }

// table has id, geometry and properties of each row, and counts how often they are read.
type table struct {
	rows  [][3][]byte
	reads int
}

func (t *table) ID(row int, _ []byte) []byte { return t.rows[row][0] }
func (t *table) Geometry(row int) []byte     { t.reads++; return t.rows[row][1] }
func (t *table) Properties(row int) []byte   { t.reads++; return t.rows[row][2] }

func encode(value any) []byte {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err)
	}
	return text
}

func (e export) geometry(f feature) []byte {
	positions := slices.Clone(f.positions)
	if e.rounded {
		for i, p := range positions {
			positions[i] = [2]float64{math.Round(p[0]*1e6) / 1e6, math.Round(p[1]*1e6) / 1e6}
		}
	}
	name := "LineString"
	coordinates := any(positions)
	switch {
	case len(positions) == 0:
		return nil
	case len(positions) == 1:
		name = "Point"
		coordinates = positions[0]
	case len(positions) > 2:
		if e.converted {
			slices.Reverse(positions)
		}
		name = "Polygon"
		coordinates = []any{append(positions, positions[0])}
	}
	if e.converted {
		name = "Multi" + name
		coordinates = []any{coordinates}
	}
	return encode(map[string]any{"type": name, "coordinates": coordinates})
}

func (e export) side(features []feature) Side {
	t := &table{}
	types := map[string]string{}
	s := Side{Table: t, HasIDs: !e.noIDs}
	for row, f := range features {
		values := maps.Clone(f.values)
		for name, value := range values {
			types[name] = "string"
			if number, ok := value.(int); ok {
				types[name] = "integer"
				if e.converted {
					values[name] = json.Number(fmt.Sprintf("%d.0", number))
				}
			}
		}
		if e.noIDs {
			f.id = row + 1
		}
		t.rows = append(t.rows, [3][]byte{encode(f.id), e.geometry(f), encode(values)})
		s.Rows = append(s.Rows, int32(row))
	}
	for _, name := range slices.Sorted(maps.Keys(types)) {
		s.Columns = append(s.Columns, model.Property{Name: name, Type: types[name]})
	}
	return s
}

func place(r *rand.Rand) [][2]float64 {
	x := 7 + r.Float64()
	y := 47 + r.Float64()
	return [][2]float64{{x, y}, {x + 1e-4, y}, {x + 1e-4, y + 2e-4}, {x, y + 1e-4}}[:1+r.IntN(4)]
}

func shuffle(r *rand.Rand, features []feature) {
	r.Shuffle(len(features), func(i, j int) { features[i], features[j] = features[j], features[i] })
}

func mustCompare(t *testing.T, before, after Side) *Result {
	t.Helper()
	result, err := Compare(t.Context(), before, after)
	if err != nil {
		t.Fatal(err)
	}
	return result
}

// Known edits are counted exactly, however the file is written afterwards.
func TestKnownEditsAreCountedExactly(t *testing.T) {
	seed.LogCommand(t)
	type counts struct{ Added, Removed, Moved, Lost, Edited, Depths int }
	for seed := range *seeds {
		r := rand.New(rand.NewPCG(uint64(seed), 1))
		coin := func() bool { return r.IntN(2) == 0 }
		create := func(id int) feature {
			return feature{id, place(r), map[string]any{"ref": fmt.Sprint("W", id), "depth": r.IntN(20), "kind": fmt.Sprint("k", r.IntN(3)), "guid": fmt.Sprint("g", r.Uint64())}}
		}
		var old, next []feature
		var want counts
		for id := range 100 + r.IntN(100) {
			f := create(id)
			if id%10 == 9 {
				f.positions = old[id-1].positions // two on one place
			}
			old = append(old, f)
			f = f.clone()
			edit := r.IntN(50)
			if edit < 7 {
				want.Edited++
			}
			switch edit {
			case 0:
				want.Removed++
				continue
			case 1:
				want.Added++
				next = append(next, create(1000+id))
			case 2, 3:
				want.Moved++
				f.positions = place(r)
			case 5:
				want.Moved++
				f.positions[0][0] += 5e-6
			case 6:
				want.Moved++
				want.Lost++
				f.positions = nil
			}
			if edit == 3 || edit == 4 {
				want.Depths++
				f.values["depth"] = 100
			}
			next = append(next, f)
		}
		shuffle(r, next)
		renumber := coin()
		rewrite := coin()
		rename := coin()
		for i, f := range next {
			if renumber {
				next[i].id = i
			}
			if rewrite {
				f.values["guid"] = fmt.Sprint("g", r.Uint64())
			}
			if rename {
				f.values["KIND"] = f.values["kind"]
				delete(f.values, "kind")
			}
		}
		e := export{noIDs: coin(), rounded: coin(), converted: coin()}
		result := mustCompare(t, export{noIDs: e.noIDs}.side(old), e.side(next))
		c := result.Change
		if got := (counts{c.Added, c.Removed, c.Moved, c.LostGeometry, c.Edited, c.Columns.Changed["depth"]}); got != want {
			t.Errorf("seed %d: %+v, not %+v", seed, got, want)
		}
		stable := !renumber && !e.noIDs
		if (c.MatchedBy == datachange.MatchedByID) != stable || (c.Renumbered == 0) != stable || (len(c.Columns.Renamed) == 1) != rename ||
			(c.Columns.Changed["guid"] == len(old)-want.Removed) != rewrite || (c.Rounded == len(old)-want.Removed-want.Moved) != (e.rounded || e.converted) {
			t.Errorf("seed %d: by %s: %v", seed, c.MatchedBy, c)
		}
		checkNothingIsLost(t, result, old, next)
	}
}

// checkNothingIsLost applies the reported changes to the old features, and expects the new ones.
func checkNothingIsLost(t *testing.T, result *Result, old, next []feature) {
	t.Helper()
	applied := map[int]feature{}
	edited := 0
	for row, f := range old {
		f = f.clone()
		for _, r := range result.Change.Columns.Renamed {
			f.values[r.To] = f.values[r.From]
			delete(f.values, r.From)
		}
		applied[row] = f
	}
	for d := range result.Differences() {
		if d.Edited {
			edited++
		}
		f := applied[d.Before]
		switch {
		case d.Before < 0:
			applied[len(old)+d.After] = next[d.After]
		case d.After < 0:
			delete(applied, d.Before)
		default:
			if d.Moved {
				f.positions = next[d.After].positions
			}
			for _, name := range d.Columns {
				f.values[name] = next[d.After].values[name]
			}
			applied[d.Before] = f
		}
	}
	texts := func(features []feature) (list []string) {
		for _, f := range features {
			maps.DeleteFunc(f.values, func(_ string, value any) bool { return value == nil })
			list = append(list, fmt.Sprint(f.positions, f.values))
		}
		slices.Sort(list)
		return list
	}
	if diff := cmp.Diff(texts(next), texts(slices.Collect(maps.Values(applied)))); diff != "" || edited != result.Change.Edited {
		t.Fatalf("%d of %d edits; the new features (-want +got)\n%s", edited, result.Change.Edited, diff)
	}
}

// Where nothing tells features apart, the pairs are arbitrary. The differences are complete all the same.
func TestNoDifferenceIsLost(t *testing.T) {
	seed.LogCommand(t)
	for seed := range *seeds {
		r := rand.New(rand.NewPCG(uint64(seed), 2))
		places := [][][2]float64{nil, place(r), place(r), {{7, 47}}, {{7.000004, 47}}}
		create := func() (features []feature) {
			for row, id := range r.Perm(1 + r.IntN(60)) {
				f := feature{id, places[r.IntN(len(places))], map[string]any{"a": r.IntN(3), "b": strconv.Itoa(r.IntN(1 + seed))}}
				if row > 0 && r.IntN(4) == 0 {
					delete(f.values, "a")
				}
				features = append(features, f)
			}
			return features
		}
		old := create()
		next := create()
		before := export{}.side(old)
		after := export{noIDs: seed%2 == 0, rounded: seed%3 == 0}.side(next)
		result := mustCompare(t, before, after)
		checkNothingIsLost(t, result, old, next)
		if diff := cmp.Diff(result.Change, mustCompare(t, before, after).Change); diff != "" {
			t.Errorf("seed %d gives two results:\n%s", seed, diff)
		}
	}
}

// Features on one point are told apart by their values, and the work grows with their number, not with its square.
func TestCrowds(t *testing.T) {
	seed.LogCommand(t)
	const n = 5000
	for name, test := range map[string]struct {
		edit func(row int, values map[string]any)
		want map[string]int
	}{
		"row numbers": {func(row int, v map[string]any) {
			v["row"] = n + row
			if row < 3 {
				v["a"] = -1
			}
		}, map[string]int{"row": n, "a": 3}},
		"edits in several columns": {func(row int, v map[string]any) { v[[]string{"a", "ref"}[row%2]] = []any{-1, "?"}[row%2] }, map[string]int{"a": n / 2, "ref": n / 2}},
		"nothing stays": {func(_ int, v map[string]any) {
			v["a"] = -1
			v["ref"] = "?"
			v["row"] = -1
		}, map[string]int{"a": n, "ref": n, "row": n}},
	} {
		var old, next []feature
		for id := range n {
			f := feature{id, [][2]float64{{7, 47}}, map[string]any{"ref": fmt.Sprint("W", id), "a": id % 7, "row": id}}
			old = append(old, f)
			next = append(next, f.clone())
		}
		shuffle(rand.New(rand.NewPCG(1, 3)), next)
		for row, f := range next {
			test.edit(row, f.values)
		}
		after := export{noIDs: true}.side(next)
		c := mustCompare(t, export{noIDs: true}.side(old), after).Change
		if reads := after.Table.(*table).reads; !maps.Equal(c.Columns.Changed, test.want) || reads > n*n/10 {
			t.Errorf("%s: %v, with %d reads", name, c, reads)
		}
	}
}

func TestWhatIsEqual(t *testing.T) {
	const (
		square = `[[0,0],[1,0],[1,1],[0,1],[0,0]]`
		hole   = `[[0.2,0.2],[0.4,0.2],[0.4,0.4],[0.2,0.2]]`
	)
	geometry := func(kind, coordinates string) [3][]byte {
		return [3][]byte{[]byte("1"), []byte(`{"type":"` + kind + `","coordinates":` + coordinates + `}`), nil}
	}
	value := func(text string) [3][]byte { return [3][]byte{[]byte("1"), nil, []byte(`{"v":` + text + `}`)} }
	const (
		same    = "0 0 0"
		rounded = "1 0 0"
		moved   = "0 1 0"
		changed = "0 0 1"
	)
	for _, test := range []struct {
		a, b [3][]byte
		want string
	}{
		{geometry("Point", "[7,47]"), geometry("Point", "[7.0,4.7e1]"), same},
		{geometry("Point", "[7,47]"), geometry("Point", "[7.000001,46.999999]"), rounded},
		{geometry("Point", "[7,47]"), geometry("Point", "[7,47.0000011]"), moved},
		{geometry("Point", "[7,47,500]"), geometry("Point", "[7,47]"), moved},
		{geometry("LineString", square), geometry("Polygon", "["+square+"]"), moved},
		{geometry("LineString", "[[0,0],[1,1]]"), geometry("LineString", "[[1,1],[0,0]]"), moved},
		{geometry("Polygon", "["+square+"]"), geometry("Polygon", "[[[1,1],[1,0],[0,0],[0,1],[1,1]]]"), rounded},
		{geometry("Polygon", "["+square+"]"), geometry("Polygon", "[[[0,0],[1,1],[1,0],[0,1],[0,0]]]"), moved},
		{geometry("MultiPolygon", "[["+square+","+hole+"]]"), geometry("MultiPolygon", "[["+square+"],["+hole+"]]"), moved},
		{value(`244.717`), value(`244.71700000000001`), same},
		{value(`"é"`), value(`"\u00e9"`), same},
		{value(`{"a":1,"b":[2]}`), value(`{"b":[2.0],"a":1}`), same},
		{value(`null`), [3][]byte{[]byte("1")}, same},
		{value(`{"a":1,"b":2}`), value(`{"a":2,"b":1}`), changed},
		{value(`[1,2]`), value(`[2,1]`), changed},
		{value(`1`), value(`"1"`), changed},
		{value(`null`), value(`""`), changed},
		{value(`9007199254740992`), value(`9007199254740993`), changed},
	} {
		side := func(row [3][]byte) Side {
			return Side{Table: &table{rows: [][3][]byte{row}}, Rows: []int32{0}, Columns: []model.Property{{Name: "v", Type: "json"}}, HasIDs: true}
		}
		if c := mustCompare(t, side(test.a), side(test.b)).Change; fmt.Sprint(c.Rounded, c.Moved, c.Changed) != test.want || c.Added > 0 {
			t.Errorf("%s and %s: %v", test.a, test.b, c)
		}
	}
}

// At the equator, a thousandth of a degree is 111.3 m.
func TestMeasure(t *testing.T) {
	box := func(west, east float64) []byte {
		return export{}.geometry(feature{positions: [][2]float64{{west, 0}, {east, 0}, {east, 0.001}, {west, 0.001}}})
	}
	line := func(east float64) []byte {
		return export{}.geometry(feature{positions: [][2]float64{{0, 0}, {east, 0}}})
	}
	measure := func(before, after []byte) *Movement {
		result, d := comparePair(t, before, after)
		return result.MovementOf(t.Context(), d)
	}
	for want, m := range map[string]*Movement{
		"111 false [] []":          measure(box(0, 0.002), box(0.001, 0.003)),
		"56 true [24784 12392] []": measure(box(0, 0.002), box(0, 0.001)),
		"56 true [] [111 223]":     measure(line(0.001), line(0.002)),
	} {
		if got := fmt.Sprintf("%.0f %t %.0f %.0f", m.Distance, m.Reshaped, m.Areas, m.Lengths); got != want {
			t.Errorf("%s, not %s", got, want)
		}
	}
}

func TestReshapedFeaturesAreCounted(t *testing.T) {
	const line = `{"type":"LineString","coordinates":[[0,0],[1,0],[2,0]]}`
	side := func(geometry string) Side {
		return Side{Table: &table{rows: [][3][]byte{{[]byte("1"), []byte(geometry), []byte("{}")}}}, Rows: []int32{0}, HasIDs: true}
	}
	for name, test := range map[string]struct {
		before, after string
		reshaped      int
	}{
		"a bend":         {line, `{"type":"LineString","coordinates":[[0,0],[1,1],[2,0]]}`, 1},
		"a shift":        {line, `{"type":"LineString","coordinates":[[0,1],[1,1],[2,1]]}`, 0},
		"a raised point": {`{"type":"Point","coordinates":[0,0,1]}`, `{"type":"Point","coordinates":[0,0,9]}`, 0},
	} {
		if c := mustCompare(t, side(test.before), side(test.after)).Change; c.Moved != 1 || c.Reshaped != test.reshaped {
			t.Errorf("%s: %d moved, %d reshaped", name, c.Moved, c.Reshaped)
		}
	}
}

func TestNameColumn(t *testing.T) {
	var hydrants []feature
	for id := range 10 {
		hydrants = append(hydrants, feature{id, nil, map[string]any{"a_guid": fmt.Sprintf("{5C66D41%d-58AA-4470}", id), "a_row": id, "colour_name": "BLUE", "ref": fmt.Sprint("H", id)}})
	}
	if name := mustCompare(t, Side{}, export{}.side(hydrants)).NameColumn(); name != "ref" {
		t.Errorf("they are called by %q", name)
	}
}
