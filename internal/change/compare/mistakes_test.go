package compare

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
)

// sites returns a CSV file with some extra rows from line 2 on, and then count sites in France.
func sites(count int, extra ...string) string {
	rows := append([]string{"id,name,phone,lon,lat,note"}, extra...)
	for n := range count {
		rows = append(rows, fmt.Sprintf("s%02d,Site %02[1]d,555-%02[1]d,2.%02[1]d,47.5,", n))
	}
	return strings.Join(rows, "\n") + "\n"
}

// sitesModel publishes the names and notes of sites.
func (s store) sitesModel(dialect model.Dialect, content string) *model.Model {
	layer := listing("id", "name", "note")
	layer.IDColumn = "id"
	layer.Filter = "id LIKE 's%'"
	m := s.model(layer, content)
	source := &m.DataSources[0]
	source.Type = model.TypeCSV
	source.Data.Path = "data/sites.csv"
	source.Dialect = dialect
	return m
}

func planSites(t *testing.T, c *Comparer, from, to model.Dialect, before, after string) plans.Plan {
	t.Helper()
	files := store{}
	plan, problems := planOf(t, c, files, between(files.sitesModel(from, before), files.sitesModel(to, after)))
	if len(problems) > 0 {
		t.Fatal(problems)
	}
	return plan
}

const (
	goodSite       = "sg,Good,,2.5,47.6,"
	unreadableSite = "su,Unreadable,,37.7,-122.4,"
	shortSite      = "ss,Short,,2.5,47.7"
	islandSite     = "si,Island,,55.5,-21.1,"
)

// Each rule begins at its threshold, names its rows, and only warns in dialect 5.
func TestMistakesInFewRows(t *testing.T) {
	const firstFive = "lines 2, 3, 4, 5, 6 of sites.csv"
	const mirrored = "outliers: 1 of 62 features would be near the others only with swapped axes or a flipped sign"
	const erased = "column-emptied: a third or more of the values become empty or a marker such as NA, in name"
	const emptied = "cells-emptied: 20 values become empty or a marker such as NA, in name"
	const shifted = "columns-shifted: values move between columns: from phone to name"
	const line2 = "line 2 of sites.csv"
	clean := sites(60)
	wide := sites(60, islandSite)
	for name, test := range map[string]struct{ before, after, reason, rows string }{
		"a latitude of -122": {clean, sites(60, unreadableSite), "new-defects: 1 position cannot be read", line2},
		"half a position":    {clean, sites(60, "sn,N,,2.5,,"), "new-defects: 1 position cannot be read", line2},
		"a short row":        {clean, sites(60, shortSite), "new-defects: 1 row has too few cells", line2},
		"a long row":         {clean, sites(60, goodSite+","), "new-defects: 1 row has too many cells", line2},
		"another delimiter":  {clean, clean + "sn;N;;2.5;47.6;\n", "new-defects: 1 line of one cell is left out", "line 62 of sites.csv"},
		"a repeated id":      {clean, sites(60, "s07,N,,2.5,47.6,"), "new-defects: 1 id is repeated", "lines 2, 10 of sites.csv"},
		"a further defect": {
			sites(60, shortSite), sites(60, shortSite, "sn,N,,2.5,47.8"), "new-defects: 2 rows have too few cells, up from 1", "line 3 of sites.csv",
		},
		"one kind for another":  {sites(60, shortSite), sites(60, unreadableSite), "new-defects: 1 position cannot be read", line2},
		"old defects":           {before: sites(60, shortSite, unreadableSite), after: sites(60, goodSite, shortSite, unreadableSite)},
		"empty coordinates":     {before: clean, after: sites(60, "sn,N,,,,")},
		"a comment":             {before: clean, after: clean + "# checked\n"},
		"hidden defects":        {before: clean, after: sites(60, "h,H,,2.5,north,", "h,H,,2.5,47,")},
		"rows are always short": {before: edit(clean, ",\n", "\n"), after: edit(sites(61), ",\n", "\n")},

		"swapped axes":          {wide, sites(60, "sn,N,,48.5,2.35,", islandSite), mirrored, line2},
		"a lost minus":          {edit(wide, "47.5", "-47.5"), edit(sites(60, "sn,N,,55.4,21,", islandSite), "47.5", "-47.5"), mirrored, line2},
		"on both sides already": {before: wide, after: sites(60, "sn,N,,55.4,21,", islandSite)},
		"a worldwide layer": {
			before: sites(60, islandSite, "sw,W,,-61.5,16.2,"),
			after:  sites(60, islandSite, "sw,W,,-61.5,16.2,", "sn,N,,48.5,2.35,", "so,O,,-55.4,-21,"),
		},
		"a stray minus":        {wide, sites(60, "sn,N,,-55.4,-21,", islandSite), mirrored, line2},
		"mirrored by 340 km":   {before: wide, after: sites(60, "sn,N,,-2.5,47.5,", islandSite)},
		"six times nearer":     {before: wide, after: sites(60, "sn,N,,51.5,2.35,", islandSite)},
		"another distant site": {before: wide, after: sites(60, "sn,N,,-61.5,16.2,", islandSite)},

		"a third become markers": {clean, edit(clean, `Site [01]\d`, "#N/A"), erased, firstFive + ", and more"},
		"a third become empty":   {clean, edit(clean, `Site [01]\d`, ""), erased, firstFive + ", and more"},
		"most of a small layer":  {sites(8), edit(sites(8), `Site 0[0-4]`, "null"), erased, firstFive},
		"less than a third":      {sites(61), edit(sites(61), `Site [01]\d`, "NA"), emptied, firstFive + ", and more"},
		"nineteen values":        {before: sites(40), after: edit(sites(40), `Site (0\d|1[0-8])`, "NA")},
		"markers replace blanks": {before: clean, after: edit(clean, ",\n", ",NA\n")},
		"nine notes are cleared": {before: edit(clean, `(2\.0[0-8],47.5,)`, "${1}closed"), after: clean},

		"five hidden values":    {clean, edit(clean, `(Site 0[0-4]),(555-..)`, "$2,$1"), shifted, firstFive},
		"more than are sampled": {sites(5000), edit(sites(5000), `(Site \d+),(555-\d+)`, "$2,$1"), shifted, firstFive + ", and more"},
		"four hidden values":    {before: clean, after: edit(clean, `(Site 0[0-3]),(555-..)`, "$2,$1")},
		"half of the changes":   {before: clean, after: edit(clean, `Site (0[0-4])`, "555-$1", `Site (0[5-9])`, "Place $1")},
		"one value many times":  {before: edit(clean, `555-0.`, "x"), after: edit(clean, `Site 0.`, "x")},
	} {
		t.Run(name, func(t *testing.T) {
			plan := planSites(t, new(Comparer), model.Dialect(6), model.Dialect(6), test.before, test.after)
			if got := describeReasons(plan); got != test.reason {
				t.Fatalf("got %q, want %q", got, test.reason)
			}
			if test.reason == "" {
				return
			}
			if plan.Risk != model.RiskHigh || plan.Reasons[0].Rows != test.rows || strings.Contains(plan.Risks[0], "sites.csv") {
				t.Errorf("got %+v, want the rows %q outside its key", plan.Reasons, test.rows)
			}
			plan = planSites(t, new(Comparer), model.Dialect(5), model.Dialect(5), test.before, test.after)
			needsDefectCounts := strings.HasPrefix(test.reason, model.SignNewDefects) // which that importer does not make
			if !needsDefectCounts && describeReasons(plan) != test.reason {
				t.Errorf("in dialect 5: %v, with the warnings %q", plan.Reasons, plan.Warnings)
			}
		})
	}
}

func TestDefectsOnlyWarnAgainstBaselineWithoutCounts(t *testing.T) {
	plan := planSites(t, new(Comparer), model.Dialect(5), model.Dialect(6), sites(20), sites(20, shortSite))
	if plan.Risk != model.RiskLow || len(plan.NewWarnings()) != 1 {
		t.Errorf("%v, with the warnings %q", plan.Reasons, plan.Warnings)
	}
}

func TestDefectsCountInChildAndWithoutPairs(t *testing.T) {
	large := goodSite + strings.Repeat("x", inlineBytes)
	for _, c := range []*Comparer{{Executable: os.Args[0], Indexes: onDisk(t)}, {MaxFeatures: 5}} {
		plan := planSites(t, c, model.Dialect(6), model.Dialect(6), sites(20, large), sites(20, large, shortSite))
		if len(plan.Reasons) == 0 || plan.Reasons[0].Code != model.SignNewDefects || plan.Reasons[0].Rows != "line 3 of sites.csv" {
			t.Errorf("%#v", plan.Reasons)
		}
	}
}

func TestPlanSeparatesNewWarnings(t *testing.T) {
	const (
		repeated   = "s07,N,,2.5,47.6,"
		otherShort = "sn,N,,2.5,47.8"
	)
	for name, test := range map[string]struct {
		before, after   []string
		added, existing int
	}{
		"lines move":      {[]string{shortSite, unreadableSite, repeated}, []string{goodSite, shortSite, unreadableSite, repeated}, 0, 3},
		"another kind":    {[]string{unreadableSite}, []string{unreadableSite, shortSite}, 1, 1},
		"more short rows": {[]string{shortSite}, []string{shortSite, otherShort}, 1, 0},
		"more positions":  {[]string{unreadableSite}, []string{unreadableSite, "sn,N,,2,99,"}, 1, 0},
		"more ids":        {[]string{repeated}, []string{repeated, repeated}, 1, 0},
		"one is repaired": {[]string{shortSite, otherShort}, []string{shortSite}, 0, 1},
	} {
		plan := planSites(t, new(Comparer), model.Dialect(6), model.Dialect(6), sites(20, test.before...), sites(20, test.after...))
		if len(plan.Warnings) != test.added+test.existing || !slices.Equal(plan.Warnings[test.added:], plan.ExistingWarnings) {
			t.Errorf("%s: new %q, existing %q", name, plan.NewWarnings(), plan.ExistingWarnings)
		}
		var text strings.Builder
		if err := (plans.TextFormat{}).Write(&text, plan); err != nil {
			t.Fatal(err)
		}
		if _, existing, _ := strings.Cut(text.String(), "Existing Warnings:"); strings.Count(existing, "  - ") != test.existing {
			t.Errorf("%s:\n%s", name, &text)
		}
	}
}

func TestAbsentPropertyIsRefusedOnlyIfNeeded(t *testing.T) {
	for name, test := range map[string]struct {
		layer   model.Layer
		dialect model.Dialect
		refused bool
	}{
		"only listed":       {},
		"in dialect 5":      {dialect: model.Dialect(5), refused: true},
		"the id":            {layer: model.Layer{IDColumn: "rare"}, refused: true},
		"in the filter":     {layer: model.Layer{Filter: "rare IS NULL"}, refused: true},
		"in a condition":    {layer: model.Layer{Checks: []model.Check{{Every: "rare IS NULL"}}}, refused: true},
		"in a unique check": {layer: model.Layer{Checks: []model.Check{{Unique: []string{"rare"}}}}, refused: true},
	} {
		files := store{}
		test.layer.Properties = listing("name", "rare").Properties
		before := files.model(test.layer, homes(20, first(1, func(r *row) { r.properties += `,"rare":"x"` })))
		after := files.model(test.layer, homes(20, nil))
		after.DataSources[0].Dialect = cmp.Or(test.dialect, model.Dialect(6))
		plan, problems := planOf(t, new(Comparer), files, between(before, after))
		if (len(problems) > 0) != test.refused || (!test.refused && (plan.Risk != model.RiskLow || len(plan.Warnings) != 1)) {
			t.Errorf("%s: %v; %v; %q", name, problems, plan.Reasons, plan.Warnings)
		}
	}
}

func TestIntegerAcceptsOnlyExactIntegers(t *testing.T) {
	layer := model.Layer{Properties: []model.Property{{Name: "n", Type: "integer"}}}
	for number, fits := range map[string]bool{
		"10.0": true, "-0.00": true, "1.5E+3": true, "9007199254740993.0": true,
		"10.5": false, "10.00000000000000000001": false, "1e-1": false, "1e19": false, "1e99999999999999999999": false,
	} {
		for _, dialect := range []model.Dialect{model.Dialect(5), model.Dialect(6)} {
			files := store{}
			m := files.model(layer, collection(tree(1, 7, `"n":1.0`), tree(2, 7, `"n":`+number)))
			m.DataSources[0].Dialect = dialect
			if _, problems := planOf(t, new(Comparer), files, between(nil, m)); (len(problems) == 0) != (fits && dialect == model.Dialect(6)) {
				t.Errorf("%s in dialect %d: %v", number, dialect, problems)
			}
		}
	}
}
