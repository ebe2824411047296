package planning

import (
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/change/policy"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
	"github.com/honua-io/honua-gitops/internal/parser"
)

// version has one layer of a database, with some more members.
func version(t *testing.T, layer, settings string) Version {
	t.Helper()
	v, err := NewVersions(nil).Parse("production", StoredVersion{Dialect: model.NewestDialect, Files: []parser.File{
		{Path: parser.MetadataPath("production"), Content: []byte(`{"services":[{"id":"s","title":"S","layers":[
			{"id":"parcels","title":"P","datasource":"pg","geometryColumn":"geom","geometryType":"Point","srid":4326,` + layer + `}]}]}`)},
		{Path: parser.DataSourcesPath("production"), Content: []byte(`{"datasources":[{"id":"pg","type":"PostgreSQL","connectionString":"Host=db"}]}`)},
		{Path: parser.AppSettingsPath("production"), Content: []byte("{" + settings + "}")},
	}})
	if err != nil {
		t.Fatal(err)
	}
	return v
}

func normalised(t *testing.T, change func(*policy.Policy)) []byte {
	t.Helper()
	p := policy.Default("production")
	change(&p)
	text, err := p.Normalise()
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// I19: text and Markdown name columns, values and migrations, and no secret.
func TestWhatAPlanNames(t *testing.T) {
	const all = `"table":"parcels"`
	const use = all + `,"properties":[{"name":"use","type":"string"}`
	lax := normalised(t, func(p *policy.Policy) { p.RequiresApproval = false })
	two := normalised(t, func(p *policy.Policy) { p.MinimumApprovers = 2 })
	layers := func(before, after string) Request {
		return Request{Before: version(t, before, ""), After: version(t, after, "")}
	}
	settings := func(before, after string) Request {
		return Request{Before: version(t, all, before), After: version(t, all, after)}
	}
	about := func(members string) Version {
		v, err := NewVersions(nil).Parse("production", StoredVersion{Dialect: model.NewestDialect, Files: []parser.File{
			{Path: parser.MetadataPath("production"), Content: []byte(`{"services":[],"catalog":{` + members + `}}`)},
		}})
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
	const filter = `,"filter":"open = TRUE and CASEI(\"land use\") NOT IN (CASEI('army')) AND (date > DATE('2020-01-01') OR area IS NULL OR area BETWEEN 1 AND 2)"`
	elsewhere := layers(all, all)
	elsewhere.After.Model.DataSources[0].ConnectionString = "Host=other;Password=hunter2"
	for name, test := range map[string]struct {
		request Request
		risk    model.Risk
		want    []string
	}{
		"a deleted list":   {layers(use+"]", all), model.RiskHigh, []string{"publishes every column of the table"}},
		"a new list":       {layers(all, use+"]"), model.RiskHigh, []string{"publishes only the column use"}},
		"a listed column":  {layers(use+"]", use+`,{"name":"owner","type":"string"}]`), model.RiskMedium, []string{"publishes the column owner", "pg needs the column owner in the table parcels"}},
		"another database": {elsewhere, model.RiskMedium, []string{"publishes every column of the table", "pg needs the table parcels"}},
		"another table":    {layers(all, `"table":"owners"`), model.RiskHigh, []string{"publishes every column of the table", "pg needs the table owners with the column geom"}},

		"a second layer": {layers(use+"]", use+`]},{"id":"copy","title":"C","datasource":"pg","geometryColumn":"geom","geometryType":"Point","srid":4326,`+all), model.RiskHigh,
			[]string{"shows every other column, which layer parcels of the same data withholds"}},
		"another id column": {layers(use+`],"idColumn":"id"`, use+`],"idColumn":"owner"`), model.RiskHigh, []string{"idColumn: id -> owner"}},

		"a filter":    {layers(all+`,"filter":"open = TRUE"`, all+filter), model.RiskHigh, []string{"pg needs the columns land use, date, area in the table parcels"}},
		"the catalog": {Request{Before: about(`"title":"Maps"`), After: about(`"title":"Atlas","contact":"hunter2"`)}, model.RiskMedium, []string{"catalog.title: Maps -> Atlas"}},

		"a first policy":             {Request{After: Version{Policy: lax}}, model.RiskHigh, []string{"requiresApproval: true -> false"}},
		"back to the settings":       {Request{Before: Version{Policy: two}, Fallback: lax}, model.RiskCritical, []string{"minimumApprovers: 2 -> 1", "requiresApproval: true -> false"}},
		"an equal policy":            {Request{After: Version{Policy: lax}, Fallback: lax}, model.RiskLow, []string{"the settings of the cluster -> the repository, with the same values"}},
		"an equal policy, taken out": {Request{Before: Version{Policy: lax}, Fallback: lax}, model.RiskHigh, []string{"who can change it"}},

		"a default, written down": {settings(``, `"Cors":{"AllowedOrigins":[]}`), model.RiskLow, []string{"[], the default"}},
		"a default, taken out":    {settings(`"Cors":{"AllowedOrigins":[]}`, ``), model.RiskLow, []string{"[], the default"}},
		"a known setting":         {settings(``, `"Cors":{"AllowedOrigins":["*"]}`), model.RiskMedium, []string{`[] -> ["*"]`}},
		"unknown settings": {settings(`"Mail":{"Port":25,"Url":"hunter2"}`, `"Mail":{"Port":587,"Url":["hunter2"],"Password":4711}`), model.RiskMedium,
			[]string{"Port: 25 -> 587", "Url: *** -> ***", "Password: none -> ***"}},
	} {
		test.request.Environment = "production"
		plan, _ := Make(test.request)
		var text, markdown strings.Builder
		if (plans.TextFormat{}).Write(&text, plan) != nil || plans.WriteMarkdown(&markdown, plan) != nil || plan.Risk != test.risk {
			t.Errorf("%s: the risk is %v", name, plan.Risk)
		}
		for _, want := range test.want {
			if !strings.Contains(text.String(), want) || !strings.Contains(markdown.String(), want) {
				t.Errorf("%s: %q is not in both\n%s\n%s", name, want, &text, &markdown)
			}
		}
		stored, err := plan.MarshalJSON()
		for _, wrong := range []string{"hunter2", "4711", "use is removed", "autoRollback", `unknown property \"catalog`} {
			if err != nil || strings.Contains(string(stored), wrong) {
				t.Errorf("%s: %q is in %s: %v", name, wrong, stored, err)
			}
		}
	}
}

// A policy that lets features go does not let unknown columns be published.
func TestUnknownColumnsAreARisk(t *testing.T) {
	lax := normalised(t, func(p *policy.Policy) { p.RemovedFeaturesRisk.Share = 1 })
	for want, layer := range map[model.Risk]*model.Layer{model.RiskHigh: {}, model.RiskLow: {Properties: []model.Property{{Name: "use"}}}} {
		plan, _ := Make(Request{Fallback: lax, Compare: func(_, _ *model.Model) []plans.LayerData {
			return []plans.LayerData{{Layer: layer, Replaced: true, Change: datachange.Summary{Reason: "the earlier data cannot be read"}}}
		}})
		if plan.Risk != want {
			t.Errorf("%v, not %v", plan.Risk, want)
		}
	}
}

// I5: a policy with any threshold asks before its values change. Only the built-in default may give way to a first commit.
func TestRiskOfAPolicyChange(t *testing.T) {
	normalised := func(approvers int) []byte {
		p := policy.Default("production")
		p.MinimumApprovers = approvers
		text, err := p.Normalise()
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	builtIn := normalised(1)
	two := normalised(2)
	three := normalised(3)
	m := &model.Model{}
	for name, test := range map[string]struct {
		before   Version
		fallback []byte
		want     model.Risk
	}{
		"the active policy":                {Version{Model: m, Policy: two}, nil, model.RiskCritical},
		"the default of a running one":     {Version{Model: m}, builtIn, model.RiskCritical},
		"the same values as the settings":  {Version{Model: m}, three, model.RiskLow},
		"a first one, over the default":    {Version{}, builtIn, model.RiskHigh},
		"a first one, over a chosen value": {Version{}, two, model.RiskCritical},
	} {
		plan, _ := Make(Request{Environment: "production", Before: test.before, After: Version{Model: m, Policy: three}, Fallback: test.fallback})
		if plan.Risk != test.want {
			t.Errorf("%s: %s %q", name, plan.Risk, plan.RiskReasons)
		}
	}
}

func TestPlansHaveOnlyNewExposuresAndErrors(t *testing.T) {
	old := model.Problem{Message: "old", Severity: model.Warning}
	added := model.Problem{Message: "new", Severity: model.Warning}
	version := func(problems ...model.Problem) Version {
		return Version{Model: &model.Model{Ineffective: problems}, Exposures: problems, Warnings: []model.Problem{{Message: "other"}}}
	}
	plan, errs := Make(Request{Environment: "production", Before: version(old), After: version(old, added)})
	if !slices.Equal(plan.Warnings, []string{"new", "other"}) || len(errs) != 1 || errs[0].Message != "new" {
		t.Errorf("%q, %v", plan.Warnings, errs)
	}
}

func TestAdoptingThePolicyInEffectRaisesNoRisk(t *testing.T) {
	inEffect, err := policy.Default("production").Normalise()
	if err != nil {
		t.Fatal(err)
	}
	m := &model.Model{}
	for name, test := range map[string]struct {
		request  Request
		warnings int
	}{
		"a first deployment": {request: Request{Fallback: inEffect}},
		"a later deployment": {request: Request{Before: Version{Model: m}, Fallback: inEffect}},
		"offline":            {request: Request{Before: Version{Model: m}}, warnings: 1},
	} {
		test.request.Environment = "production"
		test.request.After = Version{Model: m, Policy: inEffect}
		plan, _ := Make(test.request)
		if len(plan.Risks) > 0 || plan.Risk != model.RiskLow {
			t.Errorf("%s: risk %s, because of %q", name, plan.Risk, plan.Risks)
		}
		if len(plan.Modified) != 1 || len(plan.Warnings) != test.warnings {
			t.Errorf("%s: changes %+v, warnings %q", name, plan.Modified, plan.Warnings)
		}
	}
}

func TestSettingsOfAFirstDeploymentAreNoReason(t *testing.T) {
	const layer = `"table": "parcels"`
	const caching = `"ResponseCaching": {"Enabled": true}`
	for name, test := range map[string]struct {
		request Request
		want    model.Risk
	}{
		"the first deployment": {Request{After: version(t, layer, caching)}, model.RiskLow},
		"a later one":          {Request{Before: version(t, layer, ""), After: version(t, layer, caching)}, model.RiskMedium},
	} {
		plan, _ := Make(test.request)
		isListed := slices.ContainsFunc(plan.Added, func(item plans.Item) bool { return item.ID == "ResponseCaching.Enabled" })
		if plan.Risk != test.want || !isListed {
			t.Errorf("%s: got the risk %s for %+v", name, plan.Risk, plan.Added)
		}
	}
}

func TestCatalogOfAFirstDeploymentIsNoReason(t *testing.T) {
	for members, want := range map[string]model.Risk{
		`"catalog": {"title": "Open data"}`:               model.RiskLow,
		`"catalog": {"title": "Open data"}, "servces": 1`: model.RiskMedium,
	} {
		first, err := NewVersions(nil).Parse("production", StoredVersion{Dialect: model.NewestDialect, Files: []parser.File{
			{Path: parser.MetadataPath("production"), Content: []byte(`{"services": [], ` + members + "}")},
		}})
		if err != nil {
			t.Fatal(err)
		}
		if plan, _ := Make(Request{After: first}); plan.Risk != want || len(plan.Modified) != 1 {
			t.Errorf("%s: got the risk %s for %+v", members, plan.Risk, plan.Modified)
		}
	}
}
