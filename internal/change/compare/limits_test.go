package compare

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/change/policy"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/parser"
)

// well is a row of a CSV file. Its place is in UTM zone 32.
type well struct {
	id, east     int
	kind, status string
	checked      string
}

func wellRows(count int) (rows []well) {
	for id := 1; id <= count; id++ {
		rows = append(rows, well{id: id, east: 500_000 + 50*id, kind: "bore", status: "open", checked: "2026-03-01"})
	}
	return rows
}

// edited returns the first hundred wells, of which some are changed.
func edited(count int, change func(*well)) []well {
	rows := wellRows(100)
	for i := range count {
		change(&rows[i])
	}
	return rows
}

// wellVersion parses a layer on a CSV file, with some more lines of YAML.
func (s store) wellVersion(t *testing.T, rows []well, lines ...string) planning.Version {
	t.Helper()
	return s.wellVersionIn(t, dialects.Newest, rows, lines...)
}

func (s store) wellVersionIn(t *testing.T, dialect model.Dialect, rows []well, lines ...string) planning.Version {
	t.Helper()
	var text strings.Builder
	text.WriteString("id,east,north,kind,status,checked\n")
	for _, r := range rows {
		fmt.Fprintf(&text, "%d,%d,%d,%s,%s,%s\n", r.id, r.east, 5_300_000+r.id%9*70, r.kind, r.status, r.checked)
	}
	sum := sha256.Sum256([]byte(text.String()))
	data := model.DataFile{Path: "data/wells.csv", SHA256: hex.EncodeToString(sum[:]), Size: int64(text.Len())}
	s[data.SHA256] = []byte(text.String())
	metadata := `
datasources: [{ id: file, type: CSV, path: /data/wells.csv, x: east, y: north }]
services:
  - id: water
    title: Water
    layers:
      - id: wells
        title: Wells
        datasource: file
        srid: 25832
        idColumn: id
        ` + strings.Join(lines, "\n        ")
	files := []parser.File{{Path: "environments/production/metadata.yaml", Content: []byte(metadata)}}
	parsed := parser.ParseWith(dialect, "production", files, []model.DataFile{data})
	if parsed.Model == nil {
		t.Fatal(parsed.Problems)
	}
	return planning.Version{Model: parsed.Model, Dialect: dialect}
}

func (s store) plan(t *testing.T, before, after planning.Version) (plans.Plan, []model.Problem) {
	t.Helper()
	return planning.Make(planning.Request{
		Environment: "production", Before: before, After: after,
		Compare: func(old, next *model.Model) []plans.LayerData {
			return new(Comparer).Models(t.Context(), old, next, s.open)
		},
	})
}

func reasonsWith(plan plans.Plan, code string) (messages []string) {
	for _, reason := range plan.Reasons {
		if reason.Code == code {
			messages = append(messages, reason.Message)
		}
	}
	return messages
}

// I29.
func TestChangeLimitsOfFiles(t *testing.T) {
	const defaults = "changeLimits: {}"
	const dated = "properties: [{name: kind, type: string}, {name: checked, type: date}, {name: east, type: integer}]"
	closed := edited(21, func(w *well) { w.status = "closed" })
	shifted := edited(40, func(w *well) { w.east += 30 })
	for name, test := range map[string]struct {
		before, after []string
		rows          []well
		want          string
	}{
		"a file without the key": {nil, nil, closed, ""},
		"the defaults":           {[]string{defaults}, []string{defaults}, closed, "status changes in 21 of 100 features; the limit is 20 %"},
		"a column's own limit":   {[]string{"changeLimits: {columns: {status: 21}}"}, nil, closed, ""},
		"a commit that raises":   {[]string{defaults}, []string{"changeLimits: {changed: any}"}, closed, "status changes in 21 of 100 features; the limit is 20 %"},
		"a hidden column":        {[]string{defaults, dated}, []string{defaults, dated}, closed, ""},
		"later dates":            {[]string{defaults, dated}, []string{defaults, dated}, edited(100, func(w *well) { w.checked = "2026-03-02" }), ""},
		"earlier dates": {
			[]string{defaults, dated}, []string{defaults, dated}, edited(21, func(w *well) { w.checked = "2026-02-28" }),
			"checked changes in 21 of 100 features; the limit is 20 %",
		},
		"coordinates that follow": {[]string{"changeLimits: {moved: 40%}", dated}, []string{dated}, shifted, ""},
		"moves":                   {[]string{defaults, dated}, []string{defaults, dated}, shifted, "the geometry changes in 40 of 100 features; the limit is 20 %"},
		"removals beside equal additions": {
			[]string{defaults, "properties: [{name: kind, type: string}]"}, []string{defaults, "properties: [{name: kind, type: string}]"},
			wellRows(115)[15:], "the layer loses 15 of 100 features; the limit is 5 %",
		},
		"rows that pass the filter": {
			[]string{"changeLimits: {removed: 20}", `filter: "status = 'open'"`}, []string{defaults, `filter: "status = 'open'"`},
			closed, "the layer loses 21 of 100 features; the limit is 20",
		},
		"rows that the commit hides": {[]string{defaults}, []string{defaults, `filter: "id > 50"`}, wellRows(101), ""},
	} {
		s := store{}
		plan, _ := s.plan(t, s.wellVersion(t, wellRows(100), test.before...), s.wellVersion(t, test.rows, test.after...))
		if got := strings.Join(reasonsWith(plan, "change-limit"), " | "); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

func TestSuggestedConfigurationLetsTheChangePass(t *testing.T) {
	s := store{}
	spoilt := edited(60, func(w *well) { w.status = "" })[:70]
	plan, _ := s.plan(t, s.wellVersion(t, wellRows(100), "changeLimits: {moved: 0}"), s.wellVersion(t, spoilt, "changeLimits: {moved: 0}"))
	if len(plan.Suggestions) != 1 || plan.Risk != model.RiskHigh || len(reasonsWith(plan, model.SignCountDropped)) != 1 {
		t.Fatalf("the plan is %+v", plan)
	}
	lines := plan.Suggestions[0].Lines
	want := []string{"changeLimits: { removed: 35%, added: 50%, moved: 0, columns: { status: 70% } }", "expectedChanges: [column-emptied]"}
	if !slices.Equal(lines, want) {
		t.Errorf("the suggestion is %q", lines)
	}
	if plan, _ := s.plan(t, s.wellVersion(t, wellRows(100), lines...), s.wellVersion(t, spoilt, lines...)); plan.Risk != model.RiskLow {
		t.Errorf("with the suggestion, the reasons are %+v", plan.Reasons)
	}
}

// A rule of the policy replaces the sign count-dropped, and used to leave nothing in its place.
func TestPolicysRuleForRemovedFeaturesLiftsNoLimit(t *testing.T) {
	rules := policy.Default("production")
	rules.RemovedFeaturesRisk = policy.RemovedFeatures{Share: 0.2, Risk: model.RiskCritical}
	normalised, err := rules.Normalise()
	if err != nil {
		t.Fatal(err)
	}
	s := store{}
	before := s.wellVersion(t, wellRows(100), "changeLimits: {}")
	after := s.wellVersion(t, wellRows(82), "changeLimits: {}")
	before.Policy = normalised
	after.Policy = normalised
	if plan, _ := s.plan(t, before, after); plan.Risk != model.RiskHigh || len(reasonsWith(plan, "change-limit")) != 1 {
		t.Errorf("the reasons are %+v", plan.Reasons)
	}
}

func TestLimitOnAColumnThatTheFileLacksIsAnError(t *testing.T) {
	s := store{}
	misspelt := s.wellVersion(t, wellRows(10), "changeLimits: {columns: {staus: any}}")
	_, planned := s.plan(t, s.wellVersion(t, wellRows(10)), misspelt)
	for _, problems := range [][]model.Problem{planned, new(Comparer).Check(t.Context(), misspelt.Model, s.open)} {
		if len(problems) != 1 || problems[0].Severity != model.Error || !strings.Contains(problems[0].Message, `"status"`) {
			t.Errorf("the problems are %+v", problems)
		}
	}
}

func TestLayerTooLargeToCompareExceedsItsLimits(t *testing.T) {
	for lines, want := range map[string]int{"changeLimits: {}": 1, "changeLimits: {}|expectedChanges: [not-compared]": 0} {
		s := store{}
		old := s.wellVersion(t, wellRows(100), strings.Split(lines, "|")...)
		next := s.wellVersion(t, wellRows(101), strings.Split(lines, "|")...)
		var plan plans.Plan
		plan.AddData((&Comparer{MaxFeatures: 10}).Models(t.Context(), old.Model, next.Model, s.open))
		if got := reasonsWith(plan, "change-limit"); len(got) != want {
			t.Errorf("%s: the reasons are %q", lines, got)
		}
	}
}
