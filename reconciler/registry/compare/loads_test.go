package compare

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/changelimit"
	"github.com/honua-io/honua-gitops/internal/format"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/planning"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
	"github.com/honua-io/honua-gitops/reconciler/policy"
)

// wellBounds configures change limits that the test wells satisfy. The wells lie east of 9°E at about 47.85°N.
const wellBounds = "changeLimits: {bounds: {min: 5, max: 200, bbox: [8, 47, 12, 49]}}"

func distinctCodes(plan catalog.Plan) string {
	var codes []string
	for _, reason := range plan.Reasons {
		codes = append(codes, reason.Code)
	}
	slices.Sort(codes)
	return strings.Join(slices.Compact(codes), " ")
}

// I29.
func TestBoundsOfFiles(t *testing.T) {
	const kinds = "properties: [{name: kind, type: string}]"
	bounded := []string{wellBounds, kinds}
	far := edited(100, func(w *well) { w.east += 150_000 })
	for name, test := range map[string]struct {
		before, after []string
		rows          []well
		want          string
	}{
		"nearly all go":        {bounded, bounded, wellRows(5), ""},
		"all are replaced":     {bounded, bounded, wellRows(300)[100:], ""},
		"all move in the box":  {bounded, bounded, far, ""},
		"too few":              {bounded, bounded, wellRows(4), "change-limit"},
		"too many":             {bounded, bounded, wellRows(201), "change-limit"},
		"one leaves the box":   {bounded, bounded, edited(1, func(w *well) { w.east += 300_000 }), "change-limit"},
		"another sign":         {bounded, bounded, edited(90, func(w *well) { w.kind = "" }), "column-emptied"},
		"a commit states them": {[]string{kinds}, bounded, wellRows(5), "count-dropped features-removed layer-change-limit-raised"},
		"a filter hides most":  {bounded, append([]string{`filter: "id < 3"`}, bounded...), wellRows(100), "change-limit layer-filter"},
	} {
		s := store{}
		plan, _ := s.plan(t, s.wellVersion(t, wellRows(100), test.before...), s.wellVersion(t, test.rows, test.after...))
		if got := distinctCodes(plan); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

func TestBoundsJudgeAFirstVersionButNoChangeThatReadersCannotSee(t *testing.T) {
	s := store{}
	if plan, _ := s.plan(t, planning.Version{}, s.wellVersion(t, wellRows(4), wellBounds)); len(reasonsWith(plan, "change-limit")) != 1 {
		t.Errorf("a first version has the reasons %+v", plan.Reasons)
	}
	lines := []string{wellBounds, "properties: [{name: kind, type: string}]"}
	hidden := wellRows(4)
	hidden[0].status = "closed"
	if plan, _ := s.plan(t, s.wellVersion(t, wellRows(4), lines...), s.wellVersion(t, hidden, lines...)); plan.Risk != model.RiskLow {
		t.Errorf("a change of a hidden column has the reasons %+v", plan.Reasons)
	}
}

func TestGeometryHasToTouchTheBox(t *testing.T) {
	pacific := changelimit.Box{170, -10, -170, 10}
	for geometry, want := range map[string]int{
		`null`:                                   0,
		`{"type":"Point","coordinates":[175,0]}`: 0,
		`{"type":"Point","coordinates":[-170,-10]}`: 0,
		`{"type":"Point","coordinates":[0,0]}`:      1,

		`{"type":"LineString","coordinates":[[160,0],[175,20]]}`:          1, // only its box does
		`{"type":"LineString","coordinates":[[160,-20],[179,15]]}`:        0,
		`{"type":"MultiPoint","coordinates":[[179,0],[-179,0],[-179,1]]}`: 0,
	} {
		s := store{}
		m := s.geoJSONModel(t, fmt.Sprintf(`{"type":"Feature","geometry":%s,"properties":{}}`, geometry))
		m.Services[0].Layers[0].ChangeLimits = &changelimit.Limits{Bounds: &changelimit.Bounds{Max: 1, Box: pacific}}
		load := new(Comparer).Models(t.Context(), nil, m, s.open)[0].Counts.To
		if load.Outside[0].Features != want || (load.Extent != nil && load.Extent[2]-load.Extent[0] > 180) {
			t.Errorf("%s: the load is %+v, in %v", geometry, load, load.Extent)
		}
	}
}

func lossPolicy(t *testing.T, rule string) []byte {
	t.Helper()
	document, problems := policy.Parse(policy.File, []byte("environments: {production: {requiresApproval: true, "+rule+"}}"))
	if len(problems) > 0 {
		t.Fatal(problems)
	}
	resolved, err := policy.Resolve("production", document.For("production"), nil)
	if err != nil {
		t.Fatal(err)
	}
	normalised, err := resolved.Normalise()
	if err != nil {
		t.Fatal(err)
	}
	return planning.WithStatedLossRule(normalised, document.For("production"))
}

const (
	laxLimits       = "changeLimits: {removed: 90%}"
	statedLossRule  = "removedFeaturesRisk: {share: 0.6, risk: High}"
	defaultLossRule = "removedFeaturesRisk: {share: 0.5, risk: High}"
)

func TestOneRuleJudgesALoss(t *testing.T) {
	for name, test := range map[string]struct {
		dialect      model.Dialect
		limits, rule string
		wantRule     bool
	}{
		"removed replaces the default": {format.DialectNewest, laxLimits, "", false},
		"so do bounds":                 {format.DialectNewest, wellBounds, "", false},
		"another limit does not":       {format.DialectNewest, "changeLimits: {added: any}", "", true},
		"nor in a version of 0.8.0":    {format.DialectChangeLimits, laxLimits, "", true},
		"a stated rule applies":        {format.DialectNewest, laxLimits, statedLossRule, true},
		"even if it is the default":    {format.DialectNewest, wellBounds, defaultLossRule, true},
	} {
		s := store{}
		before := s.wellVersionIn(t, test.dialect, wellRows(100), test.limits)
		after := s.wellVersion(t, wellRows(20), test.limits)
		before.Policy = lossPolicy(t, test.rule)
		after.Policy = before.Policy
		plan, _ := s.plan(t, before, after)
		if got := len(reasonsWith(plan, "features-removed")) > 0; got != test.wantRule {
			t.Errorf("%s: the reasons are %+v", name, plan.Reasons)
		}
	}
}

func TestFirstPlanOfTheNewRulesNamesWhoLosesTheDefaultRule(t *testing.T) {
	for name, test := range map[string]struct {
		limits, before, after string
		want                  model.Risk
	}{
		"it states removed":     {laxLimits, "", "", model.RiskHigh},
		"it does not":           {"changeLimits: {added: any}", "", "", model.RiskLow},
		"the rule is stated":    {laxLimits, statedLossRule, statedLossRule, model.RiskLow},
		"the default is stated": {laxLimits, "", defaultLossRule, model.RiskLow}, // 0.8.0 did not store that
	} {
		s := store{}
		before := s.wellVersionIn(t, format.DialectChangeLimits, wellRows(100), test.limits)
		after := s.wellVersion(t, wellRows(100), test.limits)
		before.Policy = lossPolicy(t, test.before)
		after.Policy = lossPolicy(t, test.after)
		after.PolicyFile, _ = policy.Parse(policy.File, []byte("environments: {production: {"+test.after+"}}"))
		plan, _ := s.plan(t, before, after)
		if plan.Risk != test.want || !strings.Contains(strings.Join(plan.Warnings, " "), "change limits are tighter") {
			t.Errorf("%s: the reasons are %+v, and the warnings %q", name, plan.Reasons, plan.Warnings)
		}
	}
}

func TestAdviceNamesAStatedRuleAndOffersNoLineForThePolicy(t *testing.T) {
	for rule, wantNote := range map[string]bool{"": false, statedLossRule: true} {
		s := store{}
		before := s.wellVersion(t, wellRows(100), "changeLimits: {}")
		after := s.wellVersion(t, wellRows(20), "changeLimits: {}")
		before.Policy = lossPolicy(t, rule)
		after.Policy = before.Policy
		plan, _ := s.plan(t, before, after)
		text := plan.SuggestionsText()
		saysLoss := strings.Contains(text, "remove 90 of 100 features.")
		if len(plan.Suggestions) != 1 || !saysLoss || strings.Contains(text, "removedFeaturesRisk still gives") != wantNote {
			t.Errorf("with the rule %q, the advice is %s", rule, text)
		}
	}
}

func TestAdviceOffersNoSignThatGuardsPrivateData(t *testing.T) {
	lines := []string{"changeLimits: {}", `filter: "status = 'open'"`}
	s := store{}
	plan, _ := s.plan(t, s.wellVersion(t, edited(40, func(w *well) { w.status = "secret" }), lines...), s.wellVersion(t, wellRows(100), lines...))
	want := []string{"changeLimits: { removed: 45%, added: 75% }"}
	if !slices.Equal(plan.Suggestions[0].Lines, want) || !strings.Contains(plan.SuggestionsText(), "hidden-rows-appear still needs approval") {
		t.Errorf("the advice is %s", plan.SuggestionsText())
	}
}

// I29.
func TestDateIsExemptUpToADayAfterItsCommit(t *testing.T) {
	lines := []string{"changeLimits: {}", "properties: [{name: checked, type: date}]"}
	committed := time.Date(2026, 4, 1, 12, 0, 0, 0, time.UTC)
	comparer := new(Comparer) // it remembers results, which must not be those of another time
	for _, test := range []struct {
		date      string
		committed time.Time
		want      int
	}{
		{"2026-04-02", committed, 0},
		{"2026-04-03", committed, 1},
		{"2026-04-03", committed.AddDate(0, 0, 1), 0},
		{"2126-03-01", committed.AddDate(200, 0, 0), 1},
	} {
		s := store{}
		after := s.wellVersion(t, edited(100, func(w *well) { w.checked = test.date }), lines...)
		after.Time = test.committed
		plan, _ := planning.Make(planning.Request{
			Environment: "production", Before: s.wellVersion(t, wellRows(100), lines...), After: after,
			Compare: func(old, next *model.Model) []catalog.LayerData {
				return comparer.Models(t.Context(), old, next, s.open)
			},
		})
		if got := reasonsWith(plan, "change-limit"); len(got) != test.want {
			t.Errorf("%s in a commit of %s: the reasons are %q", test.date, test.committed, got)
		}
	}
}
