package compare

import (
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

// withValues returns homes whose column v has the given values in the first features, and a usual one in the others.
func withValues(count int, usual string, leading ...string) string {
	return homes(count, func(n int, r *row) {
		value := usual
		if n < len(leading) {
			value = leading[n]
		}
		r.properties += `,"v":` + value
	})
}

func planIn(t *testing.T, dialect model.Dialect, layer model.Layer, before, after string) plans.Plan {
	t.Helper()
	files := store{}
	old := files.model(layer, before)
	next := files.model(layer, after)
	old.DataSources[0].Dialect = dialect
	next.DataSources[0].Dialect = dialect
	plan, _ := planOf(t, new(Comparer), files, between(old, next))
	return plan
}

func TestFormChangedToleratesVariants(t *testing.T) {
	layer := model.Layer{Properties: []model.Property{{Name: "name", Type: "string"}, {Name: "v", Type: "json"}}}
	for _, test := range []struct {
		usual, added string
		tolerated    bool
	}{
		{`"12_31"`, `"1246_1296"`, true},
		{`"12"`, `"56D"`, true},
		{`"12"`, `"56-58"`, true},
		{`"31/12/2030"`, `"2030-12-31"`, true},
		{`"12.5"`, `"56D"`, false},
		{`"12"`, `"12 m"`, false},
		{`"2030-12-31"`, `"31/12/2030"`, false},
	} {
		before := withValues(20, test.usual)
		after := withValues(20, test.usual, test.added)
		for _, dialect := range []model.Dialect{dialects.ValueSigns, dialects.Newest} {
			if got := describeReasons(planIn(t, dialect, layer, before, after)); (got == "") != test.tolerated {
				t.Errorf("%s among %s in dialect %d: got %q", test.added, test.usual, dialect, got)
			}
		}
	}
}

func TestValueSignsBeginAtTheirThresholds(t *testing.T) {
	const unlike = "form-changed: 1 new value is unlike the "
	const large = "form-changed: 1 new number is at least 20 times the largest in v"
	const emptied = "cells-emptied: 20 values become empty or a marker such as NA, in v"
	const (
		list = `["a"]`
		date = `"31/12/2030"`
		text = `"x"`
	)
	nulls := slices.Repeat([]string{"null"}, 20)
	layer := model.Layer{Properties: []model.Property{{Name: "name", Type: "string"}, {Name: "v", Type: "json"}}}
	for name, test := range map[string]struct{ before, after, want string }{
		"a list becomes text":   {withValues(20, list), withValues(20, list, `"[object Object]"`), unlike + "lists in v"},
		"nineteen lists":        {withValues(19, list), withValues(19, list, text), ""},
		"95 percent":            {withValues(40, list, "1", "2"), withValues(40, list, "1", "2", text), unlike + "lists in v"},
		"less than 95 percent":  {withValues(39, list, "1", "2"), withValues(39, list, "1", "2", text), ""},
		"a known exception":     {withValues(40, "1", text), withValues(40, "1", text, text), ""},
		"an added feature":      {withValues(20, "1"), withValues(21, text, slices.Repeat([]string{"1"}, 20)...), unlike + "numbers in v"},
		"quoted numbers":        {withValues(20, `"12"`), withValues(20, `"12"`, `"12 m"`, `"1.5"`), unlike + "numbers in v"},
		"a boolean":             {withValues(20, "true"), withValues(20, "true", "false", "0"), unlike + "booleans in v"},
		"a two-digit year":      {withValues(20, date), withValues(20, date, `"31/12/30"`), unlike + "dates of one pattern in v"},
		"another separator":     {withValues(20, date), withValues(20, date, `"31.12.2030"`), unlike + "dates of one pattern in v"},
		"no leading zeros":      {withValues(20, date), withValues(20, date, `"1/2/2031"`), ""},
		"missing values":        {withValues(20, date), withValues(20, date, `""`, `"NA"`, `" "`, "null"), ""},
		"free text":             {withValues(20, text), withValues(20, text, "5"), ""},
		"twenty times":          {withValues(20, "5"), withValues(20, "5", "-100"), large},
		"almost twenty times":   {withValues(20, "-5"), withValues(20, "-5", "99.9"), ""},
		"only zeros before":     {withValues(20, "0"), withValues(20, "0", "7"), ""},
		"twenty cells":          {withValues(2000, text), withValues(2000, text, nulls...), emptied},
		"less than a hundredth": {withValues(2001, text), withValues(2001, text, nulls...), ""},
		"nineteen cells":        {withValues(100, text), withValues(100, text, nulls[1:]...), ""},
	} {
		t.Run(name, func(t *testing.T) {
			plan := planIn(t, dialects.Newest, layer, test.before, test.after)
			if got := describeReasons(plan); got != test.want {
				t.Fatalf("got %q, want %q", got, test.want)
			}
			if test.want == "" {
				return
			}
			if plan.Risk != model.RiskHigh || plan.Reasons[0].Rows == "" {
				t.Errorf("got %+v, want High with rows", plan.Reasons)
			}
			plan = planIn(t, dialects.ValueSigns-1, layer, test.before, test.after)
			if plan.Risk != model.RiskHigh || describeReasons(plan) != test.want {
				t.Errorf("in dialect 6: %v, with the warnings %q", plan.Reasons, plan.Warnings)
			}
		})
	}
}

func TestColumnEmptiedIncludesCellsEmptied(t *testing.T) {
	for _, test := range []struct {
		expected      string
		lost, reasons int
	}{{"", 40, 1}, {"column-emptied", 20, 0}, {"cells-emptied", 20, 0}, {"cells-emptied", 40, 1}} {
		after := withValues(100, "1", slices.Repeat([]string{"null"}, test.lost)...)
		plan := planIn(t, model.NewestDialect, expecting(model.Layer{}, test.expected), withValues(100, "1"), after)
		if len(plan.Reasons) != test.reasons {
			t.Errorf("%+v: %v", test, plan.Reasons)
		}
	}
}

func TestMirrorTestConsidersEveryVertex(t *testing.T) {
	line := func(positions string) string {
		return `{"type":"Feature","geometry":{"type":"LineString","coordinates":[` + positions + `]}}`
	}
	old := line("[10,20],[11,21]") + "," + line("[60,60],[61,61]")
	for positions, reasons := range map[string]int{"[10,-20],[11,-21]": 1, "[10,-20],[11,21]": 0} {
		plan := planIn(t, model.NewestDialect, model.Layer{}, collection(old), collection(old, line(positions)))
		if len(plan.Reasons) != reasons {
			t.Errorf("%s: %v", positions, plan.Reasons)
		}
	}
}

func TestQuotedCoordinatesAreReadFromDialect7(t *testing.T) {
	point := func(position string) string {
		return collection(`{"type":"Feature","geometry":{"type":"Point","coordinates":[` + position + `]}}`)
	}
	for position, readable := range map[string]bool{
		`"4.3","51.2"`: true, `4.3,51.2,"NaN"`: true, `" 4.3",51.2,""`: true, `"4,3","51,2"`: false, `4.3,"NaN"`: false,
	} {
		for dialect, want := range map[model.Dialect]bool{model.Dialect(6): false, dialects.QuotedCoordinates: readable} {
			change := planIn(t, dialect, model.Layer{}, point("4.3,51.2"), point(position)).Modified[0].Data
			if change.Invisible() != want || strings.Contains(change.Reason, "a string, not a number") == want {
				t.Errorf("[%s] in dialect %d: %v", position, dialect, change)
			}
		}
	}
}

func TestRewordedCheckIsLow(t *testing.T) {
	files := store{}
	checked := func(message string) *model.Model {
		return files.model(model.Layer{Checks: []model.Check{{Every: "name IS NOT NULL", Message: message}}}, homes(3, nil))
	}
	plan, _ := planOf(t, new(Comparer), files, between(checked("Has a name"), checked("Homes have names")))
	if plan.Risk != model.RiskLow || len(plan.Modified) != 1 || !slices.Equal(plan.Modified[0].Fields, []string{"checks"}) {
		t.Errorf("%+v", plan)
	}
}
