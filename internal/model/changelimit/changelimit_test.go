package changelimit

import (
	"encoding/json"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/seed"
)

func TestParseAcceptsPercentagesCountsAndAny(t *testing.T) {
	for text, want := range map[string]Limit{
		"30%": "30%", "30 %": "30%", "30\u00a0%": "30%", "0.50%": "0.5%", "250%": "250%", "012": "12", "0": "0", "ANY": Any, " 7 ": "7",
		"": "", "0.3": "", "-1": "", "-5%": "", "%": "", "1e3": "", "5,5%": "", "none": "", "12345678901": "",
	} {
		if got, ok := Parse(text); got != want || ok != (want != "") {
			t.Errorf("Parse(%q) = %q, %t; want %q", text, got, ok, want)
		}
	}
}

func TestPercentageAllowsAFewFeaturesAndCountIsExact(t *testing.T) {
	for _, test := range []struct {
		limit          Limit
		features, want int
	}{
		{"5%", 100, 5}, {"5%", 119, 5}, {"5%", 20, 4}, {"5%", 19, 3}, {"5%", 12, 2}, {"5%", 4, 1}, {"5%", 0, 1},
		{"0%", 1000, 4}, {"0.07%", 10_000, 7}, {"0", 100, 0}, {"2", 0, 2},
	} {
		want := test.want
		for _, dialect := range []int{NewestRules, 0} {
			limits := Set{{Added: test.limit, Dialect: dialect}}
			adding := func(count int) Counts {
				return Counts{Before: test.features, After: test.features + count, Added: count, Compared: true}
			}
			if len(limits.Exceeded(adding(want))) > 0 || len(limits.Exceeded(adding(want+1))) == 0 {
				t.Errorf("in dialect %d, %s of %d features does not allow exactly %d", dialect, test.limit, test.features, want)
			}
		}
	}
}

func TestNoPercentageBelowAllLetsALayerLoseItsOnlyFeature(t *testing.T) {
	limits := Set{{Removed: "90%", Dialect: NewestRules}}
	for counts, want := range map[*Counts]int{
		{Before: 1, After: 0, Removed: 1, Compared: true}:                  1,
		{Before: 1, After: 1, Removed: 1, LostGeometry: 1, Compared: true}: 1,
		{Before: 1, After: 1, Removed: 1, Added: 1, Compared: true}:        0,
	} {
		if got := limits.Exceeded(*counts); len(got) != want {
			t.Errorf("%+v exceeds %q", *counts, got)
		}
	}
}

// load returns the counts of a compared layer of 1,000 features with stable ids.
func load(c Counts) Counts {
	c.Before = 1000
	c.After = 1000 + c.Added - c.Removed + c.LostGeometry
	c.Compared = true
	c.StableIDs = c.IDs == 0
	return c
}

func column(name string, changed, routine int) Counts {
	return load(Counts{Columns: []ColumnCount{{Name: name, Changed: changed, Routine: routine}}})
}

// I29.
func TestViolations(t *testing.T) {
	renumbered := Limits{Columns: map[string]Limit{"id": Any}}
	replaces := Limits{Expects: Expectations{MostReplaced: true}}
	totalsOnly := Limits{Expects: Expectations{NotCompared: true}}
	future := load(Counts{Columns: []ColumnCount{{Name: "loaded", Changed: 1000, Routine: 999, Future: 200}}})
	for name, test := range map[string]struct {
		limits Limits
		counts Counts
		want   string
	}{
		"at the defaults":            {Limits{}, load(Counts{Removed: 50, Added: 200, Moved: 200}), ""},
		"removed beside additions":   {Limits{}, load(Counts{Removed: 51, Added: 51}), "the layer loses 51 of 1,000 features; the limit is 5 %"},
		"added":                      {Limits{}, load(Counts{Added: 201}), "the layer has 1,000 features, and gains 201; the limit is 20 %"},
		"moved":                      {Limits{}, load(Counts{Moved: 201}), "the geometry changes in 201 of 1,000 features; the limit is 20 %"},
		"changed":                    {Limits{}, column("height", 998, 0), "height changes in 998 of 1,000 features; the limit is 20 %"},
		"ids":                        {Limits{}, load(Counts{IDs: 201, IDColumn: "fid"}), "the feature id (fid) changes in 201 of 1,000 features; the limit is 20 %"},
		"a count of zero":            {Limits{Removed: "0"}, load(Counts{Removed: 1}), "the layer loses 1 of 1,000 features; the limit is 0"},
		"later dates":                {Limits{}, column("loaded", 1000, 800), ""},
		"later dates with own limit": {Limits{Columns: map[string]Limit{"loaded": "50%"}}, column("loaded", 501, 501), "loaded changes in 501 of 1,000 features; the limit is 50 %"},
		"dates in the future":        {Limits{Dialect: NewestRules}, future, "loaded changes in 201 of 1,000 features; the limit is 20 %"},
		"the same in 0.8.0":          {Limits{}, future, "loaded changes in 201 of 1,000 features; the limit is 20 %"},
		"a column without a limit":   {Limits{Columns: map[string]Limit{"status": Any}}, column("status", 1000, 0), ""},
		"renumbered ids":             {renumbered, load(Counts{IDs: 1000, Removed: 50, Added: 50}), ""},

		"count-dropped lifts removed":   {Limits{Expects: Expectations{CountDropped: true}}, load(Counts{Removed: 900}), ""},
		"duplicates lifts added":        {Limits{Expects: Expectations{Duplicates: true}}, load(Counts{Added: 900}), ""},
		"a feed moves and shrinks":      {Limits{}.ForFeed(), load(Counts{Removed: 400, Moved: 600}), ""},
		"nothing lifts a stated limit":  {Limits{Moved: "10"}.ForFeed(), load(Counts{Moved: 11}), "the geometry changes in 11 of 1,000 features; the limit is 10"},
		"most-replaced lifts all":       {replaces, load(Counts{Removed: 900, Added: 850, Moved: 100, IDs: 900}), ""},
		"most-replaced lifts moved":     {replaces, load(Counts{Moved: 900}), ""},
		"most-replaced limits net loss": {replaces, load(Counts{Removed: 900, Added: 849}), "the layer shrinks from 1,000 features to 949; the limit is 5 %"},

		"not compared":           {Limits{}, Counts{Before: 1000, After: 1000}, "the features were not compared, so the change limits count as exceeded"},
		"totals within":          {totalsOnly, Counts{Before: 1000, After: 1200}, ""},
		"totals beyond":          {totalsOnly, Counts{Before: 1000, After: 949}, "the layer shrinks from 1,000 features to 949; the limit is 5 %"},
		"moves with trusted ids": {Limits{}, load(Counts{Moved: 100, Unrecognized: 100}), ""},
		"moves without trusted ids": {
			renumbered, load(Counts{Moved: 100, Unrecognized: 51}),
			"the layer loses 51 of 1,000 features (counting 51 that cannot be identified without stable ids); the limit is 5 %",
		},
		"moves that hide among replacements": {
			renumbered, load(Counts{Moved: 170, Removed: 40, Added: 40}),
			"the geometry changes in 210 of 1,000 features (counting 40 that cannot be identified without stable ids); the limit is 20 %",
		},
	} {
		if got := strings.Join(Set{test.limits}.Violations(test.counts), " | "); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

func TestSetAppliesEachOfItsLimits(t *testing.T) {
	set := Set{{Removed: "30%"}}.With(Limits{Removed: "100"}, Limits{Removed: "30%"})
	small := Counts{Before: 100, After: 60, Removed: 40, Compared: true}
	if len(set) != 2 || len(set.Exceeded(small)) != 1 || len(set.Exceeded(load(Counts{Removed: 101}))) != 1 || len(set.Exceeded(load(Counts{Removed: 400}))) != 1 {
		t.Errorf("the set %+v does not hold each excess exactly once", set)
	}
}

func randomLimits(random *rand.Rand) Limits {
	pick := func() Limit { return seed.Pick[Limit](random, "", "", "", "0", "4", "30", "0%", "5%", "40%", Any) }
	rarely := func() bool { return random.IntN(6) == 0 }
	l := Limits{Removed: pick(), Added: pick(), Moved: pick(), Changed: pick(), Expects: Expectations{rarely(), rarely(), rarely(), rarely(), rarely()}}
	if limit := pick(); limit != "" {
		l.Columns = map[string]Limit{"day": limit}
	}
	l.Dialect = seed.Pick(random, 0, NewestRules, NewestRules)
	if rarely() {
		l.Bounds = &Bounds{Min: seed.Pick(random, 0, 10), Max: seed.Pick(random, 100, 9000), Box: seed.Pick(random, Box{0, 0, 10, 10}, Box{170, 0, 20, 10})}
	}
	return l
}

func randomCounts(random *rand.Rand) Counts {
	c := Counts{Before: seed.Pick(random, 0, 1, 10, 100, 5000), Compared: true, StableIDs: random.IntN(3) > 0}
	some := func(of int) int { return seed.Pick(random, 0, 0, random.IntN(of/20+1), random.IntN(of+1)) }
	c.Removed = some(c.Before)
	c.Added = some(2*c.Before + 10)
	c.After = c.Before + c.Added - c.Removed
	c.Moved = some(c.Before - c.Removed)
	c.Unrecognized = some(c.Moved)
	days := some(c.Before - c.Removed)
	c.Columns = []ColumnCount{{Name: "name", Changed: some(c.Before - c.Removed)}, {Name: "day", Changed: days, Routine: some(days)}}
	c.Columns[1].Future = some(c.Columns[1].Routine)
	c.To = &Load{Features: c.After, Located: c.After, Extent: seed.Pick(random, &Box{1, 1, 2, 2}, &Box{1, 1, 15, 2})}
	return c
}

// I29: limits that pass for no raise let nothing through that the earlier ones held.
func TestLimitsThatAreNotRaisedHoldAsMuch(t *testing.T) {
	seed.Run(t, 10, func(t *testing.T, random *rand.Rand) {
		for range 20_000 {
			before := randomLimits(random)
			after := randomLimits(random)
			if len(before.Raises(after)) > 0 {
				continue
			}
			for range 50 {
				c := randomCounts(random)
				c.Compared = random.IntN(10) > 0
				if len(Set{before}.Violations(c)) > 0 && len(Set{after}.Violations(c)) == 0 {
					t.Fatalf("%+v holds %+v, and %+v does not", before, c, after)
				}
			}
		}
	})
}

func TestEntriesKeepEveryField(t *testing.T) {
	full := Limits{"1", "2", "3", "4", map[string]Limit{"two\nlines": Any}, &Bounds{1, 2, Box{3, 4, 5, 6.5}}, Expectations{true, true, true, true, true}, 9}
	const stored = `roads {"removed":"1","added":"2","moved":"3","changed":"4","columns":{"two\nlines":"any"},` +
		`"bounds":{"min":1,"max":2,"bbox":[3,4,5,6.5]},` +
		`"expects":{"countDropped":true,"duplicates":true,"mostMoved":true,"mostReplaced":true,"notCompared":true},"dialect":9}`
	if got := Entry("Roads", full); got != stored {
		t.Errorf("the entry is %s", got)
	}
	if got := ByLayer(stored + "\nroads {}")["roads"]; !slices.EqualFunc(got, Set{full, {}}, Limits.Equal) {
		t.Errorf("the entries are read as %+v", got)
	}
	for i := range reflect.TypeFor[Limits]().NumField() {
		other := full
		reflect.ValueOf(&other).Elem().Field(i).SetZero()
		if full.Equal(other) {
			t.Errorf("Equal ignores the field %s", reflect.TypeFor[Limits]().Field(i).Name)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, text := range []string{"30%", "0.5 %", "12", "any", "1e9"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		limit, ok := Parse(text)
		if !ok {
			return
		}
		again, _ := Parse(string(limit))
		if again != limit || limit.allowed(2_500_000, 0) < 0 || !json.Valid([]byte(Limits{Removed: limit}.Format(JSON))) {
			t.Errorf("%q is read as %q, and that as %q", text, limit, again)
		}
	})
}

func TestSetIsNotRaisedWhileAnyElementKeepsTheLimit(t *testing.T) {
	strict := Limits{Removed: "5%"}
	lax := Limits{Removed: "50%"}
	if raised := (Set{strict}).Raises(Set{lax, strict}); len(raised) > 0 {
		t.Errorf("the strict limit still applies, but got %q", raised)
	}
	if raised := (Set{strict}).Raises(Set{lax}); len(raised) == 0 {
		t.Error("the lax limit alone raises nothing")
	}
}
