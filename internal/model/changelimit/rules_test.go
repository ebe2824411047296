package changelimit

import (
	"slices"
	"strings"
	"testing"
)

func ofDay(limit Limit) Limits { return Limits{Columns: map[string]Limit{"day": limit}} }

// I29: raising a limit needs approval, so an edit must count as a raise if, and only if, it allows more changes.
func TestRaisesNamesEachLimitThatAllowsMore(t *testing.T) {
	added := func(limit Limit) Limits { return Limits{Added: limit} }
	replaces := Limits{Expects: Expectations{MostReplaced: true}}
	shrinks := Limits{Expects: Expectations{MostReplaced: true, CountDropped: true}}
	totalsOnly := Limits{Expects: Expectations{NotCompared: true}}
	for name, test := range map[string]struct {
		before, after Limits
		want          string
	}{
		"removed": {Limits{}, Limits{Removed: "6%"}, "removed from 5 % to 6 %"},
		"added":   {Limits{}, Limits{Added: "21%"}, "added from 20 % to 21 %"},
		"moved":   {Limits{}, Limits{Moved: "21%"}, "moved from 20 % to 21 %"},
		"changed": {Limits{}, Limits{Changed: "21%"}, "changed from 20 % to 21 %"},

		"any stays":       {added(Any), added(Any), ""},
		"any ends":        {added(Any), added("900%"), ""},
		"any begins":      {added("900%"), added(Any), "added from 900 % to any"},
		"a higher count":  {added("1"), added("2"), "added from 1 to 2"},
		"an equal count":  {added("9"), added("9"), ""},
		"any percentage":  {added("1000"), added("1%"), "added from 1000 to 1 %"},
		"0 % after three": {added("3"), added("0%"), "added from 3 to 0 %"},
		"0 % after four":  {added("4"), added("0%"), ""},
		"one after 0 %":   {added("0%"), added("1"), ""},
		"five after 90 %": {added("90%"), added("5"), "added from 90 % to 5"},

		"two of a small layer": {Limits{Dialect: NewestRules}, Limits{Added: "2", Dialect: NewestRules}, "added from 20 % to 2"},
		"the newest rules":     {Limits{}, Limits{Dialect: NewestRules}, ""},
		"the rules of 0.8.0":   {Limits{Dialect: NewestRules}, Limits{}, ""},

		"the net loss":       {replaces, shrinks, "net loss from 5 % to any"},
		"the same net loss":  {replaces, replaces, ""},
		"only totals":        {Limits{}, totalsOnly, "only the totals of a layer that is too large to compare"},
		"still only totals":  {totalsOnly, totalsOnly, ""},
		"a column":           {ofDay("1"), ofDay("2"), "column day from 1 to 2"},
		"a lower column":     {ofDay("2"), ofDay("1"), ""},
		"a new column":       {Limits{}, ofDay(Any), "column day from 20 % to any"},
		"later dates exempt": {ofDay("20%"), Limits{}, "column day from 20 % to 20 %"},
		"a column's any":     {ofDay(Any), Limits{}, ""},
	} {
		if got := strings.Join(test.before.Raises(test.after), " | "); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

// I29: without stable ids, a moved feature cannot always be told from one that was removed and another that was added.
// Such a feature counts against every limit that might apply.
func TestUsagesCountDoubtfulFeatures(t *testing.T) {
	counts := Counts{
		Before: 1000, After: 1000, Compared: true, Removed: 10, Added: 10, Moved: 30, Unrecognized: 5, IDs: 2,
		Columns: []ColumnCount{{Name: "name", Changed: 40}},
	}
	// The expected counts are for the limits on removed, added and moved features, on changed ids, and on the
	// column "name", in that order.
	trusted := []int{10, 10, 30, 2, 40}
	doubted := []int{15, 15, 40, 2, 55}
	for name, test := range map[string]struct {
		stable  bool
		idLimit Limit
		want    []int
	}{
		"stable ids":                   {true, "", trusted},
		"unstable ids":                 {false, "", doubted},
		"a strict limit on the ids":    {true, "20%", trusted},
		"a limit that expects new ids": {true, "21%", doubted},
	} {
		counts.StableIDs = test.stable
		var got []int
		for _, u := range (Limits{Columns: map[string]Limit{"id": test.idLimit}}).Usages(counts) {
			got = append(got, u.Count)
		}
		if !slices.Equal(got, test.want) {
			t.Errorf("%s: got %d, want %d", name, got, test.want)
		}
	}
}

func TestExceededListsEachMeasureAndColumnOnce(t *testing.T) {
	first := Limits{Removed: "0", Columns: map[string]Limit{"day": "0"}}
	second := Limits{Removed: "0", Added: "0", Changed: "0"}
	counts := load(Counts{Removed: 1, Added: 1, Columns: []ColumnCount{
		{Name: "day", Changed: 1}, {Name: "id", Changed: 1}, {Name: "name", Changed: 1},
	}})
	var got []string
	for _, u := range (Set{first, second}).Exceeded(counts) {
		if u.IDs {
			u.Column = "the ids"
		}
		got = append(got, strings.TrimSpace(string(u.Measure)+" "+u.Column))
	}
	if want := []string{"removed", "changed day", "added", "changed the ids", "changed name"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestSetStatesALimitOnlyIfAllItsElementsDo(t *testing.T) {
	both := Limits{Removed: "1", Moved: "1"}
	for name, test := range map[string]struct {
		set                    Set
		wantRemoved, wantMoved bool
	}{
		"no limits":         {nil, false, false},
		"all state both":    {Set{both, both}, true, true},
		"one lacks moved":   {Set{both, {Removed: "1"}}, true, false},
		"one lacks removed": {Set{both, {Moved: "1"}}, false, true},
	} {
		removed := test.set.StatesRemoved()
		moved := test.set.StatesMoved()
		if removed != test.wantRemoved || moved != test.wantMoved {
			t.Errorf("%s: removed %t, moved %t", name, removed, moved)
		}
	}
}

func TestFeedKeepsEveryElementOfASet(t *testing.T) {
	got := Set{{}, {Added: "1"}}.ForFeed().Exceeded(load(Counts{Removed: 500, Added: 2}))
	if len(got) != 1 || got[0].Measure != Added {
		t.Errorf("the feed exceeds %q", got)
	}
}

func TestUnreadableEntryHasTheDefaultLimits(t *testing.T) {
	got := ByLayer(`roads {"removed": "any", "added": 7}`)["roads"]
	if !slices.EqualFunc(got, Set{{Dialect: NewestRules}}, Limits.Equal) {
		t.Errorf("the entry is read as %+v", got)
	}
}

func TestSizeAndTrimmingRankColumnsByUnusualChanges(t *testing.T) {
	ids := ColumnCount{Name: "fid", Changed: 90}
	name := ColumnCount{Name: "name", Changed: 8}
	loaded := ColumnCount{Name: "loaded", Changed: 100, Routine: 99}
	counts := Counts{Removed: 1, Added: 2, Moved: 4, IDColumn: "fid", Columns: []ColumnCount{loaded, name, ids}}
	if got := counts.Size(); got != 15 {
		t.Errorf("the size is %d, want 15", got)
	}
	if got := counts.Trimmed(2).Columns; !slices.Equal(got, []ColumnCount{ids, name}) {
		t.Errorf("the columns that remain are %+v", got)
	}
}
