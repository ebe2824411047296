package pairing

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model/changelimit"
)

func limitCounts(t *testing.T, before, after Side, srid int) changelimit.Counts {
	t.Helper()
	counts, err := mustCompare(t, before, after).LimitCounts(t.Context(), srid, time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC))
	if err != nil {
		t.Fatal(err)
	}
	return counts
}

// featureSample is the property value and the coordinates of one feature.
type featureSample struct {
	value any
	at    [][2]float64
}

// side returns one version of a layer with twenty wells. columnType is the type of the column "value". The first well
// takes its position and its value from r.
func (r featureSample) side(columnType string) Side {
	features := wells(20)
	for _, f := range features {
		f.values["value"] = "other"
	}
	features[0].values["value"] = r.value
	features[0].positions = r.at
	s := export{}.side(features)
	s.Columns[1].Type = columnType
	return s
}

// I29: change limits ignore two kinds of routine change: a date that moves forward, and a coordinate column (such as "x")
// that changes together with the feature's geometry. No other change may be classified as routine.
func TestOnlyLaterDatesAndFollowingCoordinatesAreRoutine(t *testing.T) {
	here := [][2]float64{{7, 47}}
	there := [][2]float64{{7.5, 47.5}}
	const webMercator = 3857
	for name, test := range map[string]struct {
		columnType string
		srid       int
		was, is    featureSample
		want       int
	}{
		"a later date":          {"date", geo.WGS84, featureSample{"2020-01-01", here}, featureSample{"2020-01-02", here}, 1},
		"a later time":          {"datetime", geo.WGS84, featureSample{"2020-01-01T10:00:00Z", here}, featureSample{"2020-01-01T11:00:00Z", here}, 1},
		"an earlier date":       {"date", geo.WGS84, featureSample{"2020-01-02", here}, featureSample{"2020-01-01", here}, 0},
		"the same instant":      {"datetime", geo.WGS84, featureSample{"2020-01-01T10:00:00Z", here}, featureSample{"2020-01-01T11:00:00+01:00", here}, 0},
		"a date in a string":    {"string", geo.WGS84, featureSample{"2020-01-01", here}, featureSample{"2020-01-02", here}, 0},
		"a first date":          {"date", geo.WGS84, featureSample{nil, here}, featureSample{"2020-01-02", here}, 0},
		"a lost date":           {"date", geo.WGS84, featureSample{"2020-01-01", here}, featureSample{nil, here}, 0},
		"a date replaces words": {"date", geo.WGS84, featureSample{"unknown", here}, featureSample{"2020-01-02", here}, 0},
		"words replace a date":  {"date", geo.WGS84, featureSample{"2020-01-01", here}, featureSample{"unknown", here}, 0},

		"a longitude follows":      {"number", geo.WGS84, featureSample{7.0, here}, featureSample{7.5, there}, 1},
		"a latitude follows":       {"number", geo.WGS84, featureSample{47.0, here}, featureSample{47.5, there}, 1},
		"both are lost":            {"number", geo.WGS84, featureSample{7.0, here}, featureSample{nil, nil}, 1},
		"an easting follows":       {"number", webMercator, featureSample{779_236.0, here}, featureSample{834_896.0, there}, 1},
		"an easting in WGS 84":     {"number", geo.WGS84, featureSample{779_236.0, here}, featureSample{834_896.0, there}, 0},
		"the geometry stays":       {"number", geo.WGS84, featureSample{7.0, here}, featureSample{7.0005, here}, 0},
		"the axes swap":            {"number", geo.WGS84, featureSample{7.0, here}, featureSample{47.5, there}, 0},
		"it falls behind":          {"number", geo.WGS84, featureSample{7.0, here}, featureSample{7.4, there}, 0},
		"it overshoots":            {"number", geo.WGS84, featureSample{7.0, here}, featureSample{7.6, there}, 0},
		"it was no coordinate":     {"number", geo.WGS84, featureSample{3.0, here}, featureSample{7.5, there}, 0},
		"only the value is lost":   {"number", geo.WGS84, featureSample{7.0, here}, featureSample{nil, there}, 0},
		"it outlasts its geometry": {"number", geo.WGS84, featureSample{7.0, here}, featureSample{0.0, nil}, 0},
	} {
		got := limitCounts(t, test.was.side(test.columnType), test.is.side(test.columnType), test.srid).Columns
		if diff := cmp.Diff([]changelimit.ColumnCount{{Name: "value", Changed: 1, Routine: test.want}}, got); diff != "" {
			t.Errorf("%s: %s", name, diff)
		}
	}
}

// dateTest caches its last result, which must not be reused for a different pair of dates.
func TestEachPairOfDatesIsJudgedByItself(t *testing.T) {
	var dates dateTest
	for _, step := range []struct {
		was, is int
		want    bool
	}{{2, 3, true}, {2, 3, true}, {2, 1, false}, {2, 3, true}, {4, 3, false}} {
		day := func(number int) []byte { return fmt.Appendf(nil, `"2020-01-%02d"`, number) }
		if got := dates.movesForward(day(step.was), day(step.is)); got != step.want {
			t.Errorf("from day %d to %d: got %t, want %t", step.was, step.is, got, step.want)
		}
	}
}

func TestDateColumnMakesNoOtherColumnRoutine(t *testing.T) {
	side := func(day string, longitude float64) Side {
		features := wells(20)
		for _, f := range features {
			f.values["day"] = day
			f.values["text"] = day
			f.values["x"] = f.positions[0][0] + longitude
		}
		s := export{}.side(features)
		s.Columns[0].Type = "date"
		return s
	}
	// routineChanges normally examines only the features that moved. The changed date makes it examine these unmoved
	// features too. Their new x is still close to the longitude, but must not count as routine, because the geometry is
	// unchanged.
	got := limitCounts(t, side("2020-01-01", 0), side("2020-01-02", 0.0001), geo.WGS84).Columns
	want := []changelimit.ColumnCount{{Name: "day", Changed: 20, Routine: 20}, {Name: "text", Changed: 20}, {Name: "x", Changed: 20}}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

// I29: a load may give a new row the id of a deleted one, so an equal id does not prove that a feature has merely moved.
// A moved feature is recognised as the same feature only if it also keeps another unique value, such as a reference
// number. Otherwise it is counted in Counts.Unrecognized.
func TestMovedFeatureIsRecognizedOnlyByAValueBesideItsID(t *testing.T) {
	for name, test := range map[string]struct {
		key  func(id int) any
		want int
	}{
		"a unique value": {func(id int) any { return fmt.Sprint("W", id) }, 0},
		"its id":         {func(id int) any { return id }, 1},
		"a blank":        {func(id int) any { return strings.TrimPrefix(fmt.Sprint("W", id), "W0") }, 1},
	} {
		before := wells(100)
		for _, f := range before {
			f.values["ref"] = test.key(f.id)
		}
		after := cloneAll(before)
		after[0].positions = [][2]float64{{9, 49}}
		if got := limitCounts(t, export{}.side(before), export{}.side(after), geo.WGS84); got.Unrecognized != test.want {
			t.Errorf("%s: the counts are %+v", name, got)
		}
	}
}

// I29.
func TestLimitsCountFeaturesByStableIDs(t *testing.T) {
	renumber := func(count int) func([]feature) []feature {
		return func(features []feature) []feature {
			for i := range count {
				features[i].id += 1000
			}
			return features
		}
	}
	move := func(to [][2]float64, ref string) func([]feature) []feature {
		return func(features []feature) []feature {
			features[0].positions = to
			features[0].values["ref"] = ref
			return features
		}
	}
	far := [][2]float64{{9, 49}}
	newRef := []changelimit.ColumnCount{{Name: "ref", Changed: 1}}
	for name, test := range map[string]struct {
		export export
		edit   func([]feature) []feature
		want   changelimit.Counts
	}{
		"four stray ids":      {edit: renumber(4), want: changelimit.Counts{StableIDs: true, IDs: 4, Removed: 4, Added: 4}},
		"five stray ids":      {edit: renumber(5), want: changelimit.Counts{IDs: 5}},
		"all ids change":      {edit: renumber(100), want: changelimit.Counts{IDs: 100}},
		"a lost geometry":     {edit: move(nil, "W0"), want: changelimit.Counts{StableIDs: true, Removed: 1, LostGeometry: 1}},
		"a move with its key": {edit: move(far, "W0"), want: changelimit.Counts{StableIDs: true, Moved: 1}},
		"a move without its key": {
			edit: move(far, "X"), want: changelimit.Counts{StableIDs: true, Moved: 1, Unrecognized: 1, Columns: newRef},
		},
		"a small move without its key": {
			edit: move([][2]float64{{7, 47.000005}}, "X"), want: changelimit.Counts{StableIDs: true, Moved: 1, Columns: newRef},
		},
		"new features at old places": {
			edit: func(features []feature) []feature {
				for i := range 5 {
					features[i].values["ref"] = fmt.Sprint("X", i)
				}
				return renumber(5)(features)
			},
			want: changelimit.Counts{StableIDs: true, Removed: 5, Added: 5},
		},
		"positions in a file": {
			export: export{noIDs: true}, edit: func(features []feature) []feature { return append(features[1:], features[0]) },
		},
	} {
		want := test.want
		want.Before = 100
		want.After = 100
		want.Compared = true
		got := limitCounts(t, test.export.side(wells(100)), test.export.side(test.edit(wells(100))), geo.WGS84)
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s: %s", name, diff)
		}
	}
}

// I29: a feature counts against the limit on changed ids only if nothing but its id has changed. Two kinds of column may
// differ nevertheless: those that change in nearly every feature, such as a load time, and those that hold a copy of the
// id. Every test case also changes the id of feature 50, so `want` is at least 1.
func TestOnlyUnchangedFeaturesCountAsStrayIDs(t *testing.T) {
	setAll := func(features []feature, column string, value func(feature) any) {
		for _, f := range features {
			f.values[column] = value(f)
		}
	}
	for name, test := range map[string]struct {
		edit func(before, after []feature)
		want int
	}{
		"a new id": {func(_, after []feature) { after[0].id = 1000 }, 2},
		"a new id and value": {func(_, after []feature) {
			after[0].id = 1000
			after[0].values["ref"] = "X"
		}, 1},
		"a new id and position": {func(_, after []feature) {
			after[0].id = 1000
			after[0].positions = [][2]float64{{9, 49}}
		}, 1},
		"a column changes everywhere": {func(before, after []feature) {
			setAll(before, "load", func(feature) any { return "first" })
			setAll(after, "load", func(feature) any { return "second" })
		}, 1},
		"a column repeats the id": {func(before, after []feature) {
			setAll(before, "fid", func(f feature) any { return f.id })
			setAll(after, "fid", func(f feature) any { return f.id })
		}, 1},
		"different features swap ids": {func(_, after []feature) { after[0].id, after[1].id = after[1].id, after[0].id }, 3},
		"equal features swap ids": {func(before, after []feature) {
			before[1] = before[0].clone()
			before[1].id = 1
			after[0] = before[1].clone()
			after[1] = before[0].clone()
		}, 1},
	} {
		before := wells(100)
		after := wells(100)
		after[50].id = 5000
		test.edit(before, after)
		if got := limitCounts(t, export{}.side(before), export{}.side(after), geo.WGS84); got.IDs != test.want {
			t.Errorf("%s: got %d stray ids, want %d: %+v", name, got.IDs, test.want, got)
		}
	}
}
