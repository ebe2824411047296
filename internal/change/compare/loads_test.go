package compare

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/change/policy"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/changelimit"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

// wellBounds configures change limits that the test wells satisfy. The wells lie east of 9°E at about 47.85°N.
const wellBounds = "changeLimits: {bounds: {min: 5, max: 200, bbox: [8, 47, 12, 49]}}"

func distinctCodes(plan plans.Plan) string {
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
		"removed replaces the default": {dialects.Newest, laxLimits, "", false},
		"so do bounds":                 {dialects.Newest, wellBounds, "", false},
		"another limit does not":       {dialects.Newest, "changeLimits: {added: any}", "", true},
		"nor in a version of 0.8.0":    {dialects.ChangeLimits, laxLimits, "", true},
		"a stated rule applies":        {dialects.Newest, laxLimits, statedLossRule, true},
		"even if it is the default":    {dialects.Newest, wellBounds, defaultLossRule, true},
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
		before := s.wellVersionIn(t, dialects.ChangeLimits, wellRows(100), test.limits)
		after := s.wellVersion(t, wellRows(100), test.limits)
		before.Policy = lossPolicy(t, test.before)
		after.Policy = lossPolicy(t, test.after)
		after.PolicyFile, _ = policy.Parse(policy.File, []byte("environments: {production: {"+test.after+"}}"))
		plan, _ := s.plan(t, before, after)
		if plan.Risk != test.want {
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
			Compare: func(old, next *model.Model) []plans.LayerData {
				return comparer.Models(t.Context(), old, next, s.open)
			},
		})
		if got := reasonsWith(plan, "change-limit"); len(got) != test.want {
			t.Errorf("%s in a commit of %s: the reasons are %q", test.date, test.committed, got)
		}
	}
}

func TestStatingTheDefaultLossRuleIsAPolicyChangeAndFreesNoData(t *testing.T) {
	for dialect, want := range map[model.Dialect]string{
		dialects.OneLossRule:  "count-dropped policy-value",
		dialects.ChangeLimits: "count-dropped", // its policy file may have stated the rule already
	} {
		s := store{}
		before := s.wellVersionIn(t, dialect, wellRows(100))
		after := s.wellVersion(t, wellRows(55))
		before.Policy = lossPolicy(t, "")
		after.Policy = lossPolicy(t, defaultLossRule)
		after.PolicyFile, _ = policy.Parse(policy.File, []byte("environments: {production: {"+defaultLossRule+"}}"))
		if plan, _ := s.plan(t, before, after); distinctCodes(plan) != want {
			t.Errorf("after dialect %d, the reasons are %+v, want %s", dialect, plan.Reasons, want)
		}
	}
}

func TestFeedMayBecomeEmptyWithinItsBounds(t *testing.T) {
	listed := []model.Property{{Name: "name", Type: "string"}}
	for name, test := range map[string]struct {
		layer          model.Layer
		min            int
		empties, fills string
	}{
		"listed columns":             {model.Layer{Properties: listed}, 0, "", ""},
		"a filter on another column": {model.Layer{Properties: listed, Filter: "size > 1"}, 0, "", ""},
		"no list":                    {model.Layer{Filter: "size > 1"}, 0, "", "layer-unlisted-column"},
		"below its bounds":           {model.Layer{Properties: listed, Filter: "size > 1"}, 1, "change-limit", ""},
	} {
		s := store{}
		test.layer.ChangeLimits = &changelimit.Limits{
			Dialect: changelimit.NewestRules, Columns: map[string]changelimit.Limit{"name": "0"},
			Bounds: &changelimit.Bounds{Min: test.min, Max: 9, Box: changelimit.Box{-180, -90, 180, 90}},
		}
		busy := planning.Version{Model: s.model(test.layer, collection(tree(1, 1, `"name":"oak","size":2`)))}
		quiet := planning.Version{Model: s.model(test.layer, collection())}
		if plan, problems := s.plan(t, busy, quiet); distinctCodes(plan) != test.empties || len(problems) > 0 {
			t.Errorf("%s: the empty load has the reasons %+v, and the problems %v", name, plan.Reasons, problems)
		}
		if plan, problems := s.plan(t, quiet, busy); distinctCodes(plan) != test.fills || len(problems) > 0 {
			t.Errorf("%s: the next load has the reasons %+v, and the problems %v", name, plan.Reasons, problems)
		}
	}
}

func TestDamagedLoadPromptsNoWiderBounds(t *testing.T) {
	const tight = "changeLimits: {bounds: {min: 90, max: 110, bbox: [8, 47, 12, 49]}}"
	s := store{}
	plan, _ := s.plan(t, s.wellVersion(t, wellRows(100), tight), s.wellVersion(t, wellRows(3), tight))
	if distinctCodes(plan) != "change-limit" || len(plan.Suggestions) > 0 {
		t.Errorf("the reasons are %+v, and the advice is %s", plan.Reasons, plan.SuggestionsText())
	}
}

// A history table keeps the old versions of a row under the same id, and its layer hides them.
func TestNewRuleForIDsIsCountedButHoldsNoLoad(t *testing.T) {
	history := func(versions int) []well {
		return append(edited(versions, func(w *well) { w.status = "old" })[:versions], wellRows(100)...)
	}
	lines := []string{`filter: "status = 'open'"`, "changeLimits: {}"}
	for dialect, wantWarning := range map[model.Dialect]bool{dialects.VisibleIDs - 1: true, dialects.VisibleIDs: false} {
		s := store{}
		plan, _ := s.plan(t, s.wellVersionIn(t, dialect, history(40), lines...), s.wellVersionIn(t, dialects.VisibleIDs, history(70), lines...))
		warns := len(plan.Warnings) > 0
		if plan.Risk != model.RiskLow || warns != wantWarning || (warns && !strings.HasPrefix(plan.Warnings[0], "wells: 40 feature ids change")) {
			t.Errorf("after dialect %d, the reasons are %+v, and the warnings %q", dialect, plan.Reasons, plan.Warnings)
		}
	}
}

func TestDateThatBecomesATimeIsComparedByValue(t *testing.T) {
	s := store{}
	before := s.model(model.Layer{}, collection(tree(1, 1, `"at":"2026-03-01"`), tree(2, 2, `"at":"2026-03-02"`)))
	after := s.model(model.Layer{}, collection(tree(1, 1, `"at":"2026-03-01T00:00:00Z"`), tree(2, 2, `"at":"2026-03-01T23:00:00Z"`)))
	if columns := new(Comparer).Models(t.Context(), before, after, s.open)[0].Change.Columns; columns.Changed["at"] != 1 {
		t.Errorf("the columns change by %+v, want one value", columns)
	}
}

func TestPlanExplainsCorrectedTimesAndShapes(t *testing.T) {
	var tracks []string
	for i := range 40 {
		tracks = append(tracks, fmt.Sprintf(`{"type":"Feature","id":%d,"properties":{"at":"2020-06-01T19:%02d:00"},`+
			`"geometry":{"type":"LineString","coordinates":[[3117000,%[1]d000],[3562000,%[1]d000]]}}`, 3*i+1, i))
	}
	s := store{}
	version := func(dialect model.Dialect) planning.Version {
		m := s.geoJSONModel(t, tracks...)
		m.DataSources[0].Dialect = dialect
		layer := &m.Services[0].Layers[0]
		layer.SRID = 3832
		layer.Properties = []model.Property{{Name: "at", Type: "datetime"}}
		return planning.Version{Model: m}
	}
	plan, _ := s.plan(t, version(10), version(11))
	for _, want := range []string{"times without a zone", "projected shapes"} {
		if !strings.Contains(fmt.Sprint(plan.Warnings), "places: from this deployment on, "+want) {
			t.Errorf("%q is not among the warnings %q", want, plan.Warnings)
		}
	}
	if plan.Risk != model.RiskLow {
		t.Errorf("the reasons are %+v", plan.Reasons)
	}
}
