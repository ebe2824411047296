package catalog

import (
	"bytes"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/format"
	"github.com/honua-io/honua-gitops/internal/model"
)

// limitedFiles returns capturedFiles with some more members of the layer.
func limitedFiles(capture, members string) []File {
	files := capturedFiles(capture)
	if members != "" {
		files[0].Content = bytes.Replace(files[0].Content, []byte(`"srid": 4326`), []byte(`"srid": 4326, `+members), 1)
	}
	return files
}

func limitedModel(t *testing.T, members string) *model.Model {
	t.Helper()
	model, problems := Parse("production", limitedFiles(`{}`, members))
	if model == nil {
		t.Fatal(problems)
	}
	return model
}

func TestChangeLimitsAreObeyedOrRefused(t *testing.T) {
	parsed := ParseIn(model.NewestDialect, "production", limitedFiles(`{}`, `"changeLimits": {"removed": 0}`))
	if parsed.Dialect != format.DialectChangeLimits || !parsed.Must {
		t.Errorf("a cluster with an earlier format would ignore the key: dialect %d", parsed.Dialect)
	}
	const listed = `"idColumn": "ref", "properties": [{"name": "status", "type": "string"}], `
	for members, want := range map[string]string{
		`"changeLimits": {"removed": 0.3}`:                       `such as "30%"`,
		`"changeLimits": {"added": -1}`:                          `such as "30%"`,
		`"changeLimits": {"moved": true}`:                        `such as "30%"`,
		`"changeLimits": {"remove": 3}`:                          `"removed"`,
		`"changeLimits": "5%"`:                                   "must be an object",
		`"changeLimits": {"columns": ["status"]}`:                "must be an object",
		listed + `"changeLimits": {"columns": {"staus": "any"}}`: `no column "staus"`,
	} {
		model, problems := Parse("production", limitedFiles(`{}`, members))
		if model != nil || !strings.Contains(problems[0].Message, want) || problems[0].Line == 0 {
			t.Errorf("%s: %v", members, problems)
		}
	}
	limitedModel(t, listed+`"changeLimits": {"columns": {"status": "any", "ref": "1 %"}}`)
}

func TestOnlyCapturedLayersHaveDefaultLimits(t *testing.T) {
	for _, test := range []struct {
		dialect          model.Dialect
		capture, members string
		want             int
		warning          string
	}{
		{model.NewestDialect, `{}`, "", 1, ""},
		{model.NewestDialect, `null`, `"changeLimits": {"added": 3}`, 0, "has no effect"},
		{format.DialectCaptures, `{}`, `"changeLimits": {"added": 3}`, 1, "unknown property"},
		{format.DialectCaptures, `null`, "", 0, ""},
	} {
		parsed := ParseIn(test.dialect, "production", limitedFiles(test.capture, test.members))
		layer, _ := parsed.Model.Layer("roads")
		var warning string
		for _, problem := range parsed.Problems {
			warning += problem.Message
		}
		if len(layer.Limits()) != test.want || !strings.Contains(warning, test.warning) || (warning == "") != (test.warning == "") {
			t.Errorf("%+v: the limits are %+v, and the warning is %q", test, layer.Limits(), warning)
		}
	}
}

// I29.
func TestRiskOfChangeLimits(t *testing.T) {
	for _, test := range []struct {
		before, after string
		want          model.Risk
	}{
		{`{}`, `{"added": "21%"}`, model.RiskHigh},
		{`{}`, `{"added": "19%"}`, model.RiskLow},
		{`{}`, someBounds, model.RiskHigh},
		{someBounds, `{}`, model.RiskHigh},
		{someBounds, strings.Replace(someBounds, "150", "151", 1), model.RiskHigh},
		{someBounds, strings.Replace(someBounds, "150", "149", 1), model.RiskLow},
		{`{}`, `{"added": 1}`, model.RiskLow},
		{`{}`, `{"added": 2}`, model.RiskHigh},      // more than 20 % of a small layer
		{`{}`, `{"removed": "1%"}`, model.RiskHigh}, // it replaces a sign
		{`{}`, `{"moved": 0}`, model.RiskHigh},
		{`{"removed": 9}`, `{"removed": 8}`, model.RiskLow},
		{`{"removed": 0}`, `{}`, model.RiskHigh},
		{`{}`, `{"columns": {"status": "any"}}`, model.RiskHigh},
		{`{"columns": {"status": "any"}}`, `{}`, model.RiskLow},
		{`{"columns": {"day": "20%"}}`, `{}`, model.RiskHigh}, // later dates no longer count
	} {
		plan := Diff(limitedModel(t, `"changeLimits": `+test.before), limitedModel(t, `"changeLimits": `+test.after))
		if plan.Risk != test.want || len(plan.Modified) != 1 {
			t.Errorf("%s to %s: %s, with the changes %+v", test.before, test.after, plan.Risk, plan.Modified)
		}
	}
}

// I29: after a rollback to laxer limits, the commit that puts them into effect has the same files.
func TestLiftingRetainedLimitsIsHigh(t *testing.T) {
	lax := limitedModel(t, `"changeLimits": {"added": "any"}`)
	entries := strings.Join(append(lax.LimitEntries(), limitedModel(t, "").LimitEntries()...), "\n")
	if plan := Diff(lax.WithLimits(entries), lax); plan.Risk != model.RiskHigh || plan.Reasons[0].Message != "the change limits rise: added from 20 % to any" {
		t.Errorf("the reasons are %+v", plan.Reasons)
	}
	if plan := Diff(lax.WithLimits(entries), limitedModel(t, "")); plan.Risk != model.RiskLow {
		t.Errorf("the return to the limits in effect has the reasons %+v", plan.Reasons)
	}
}

const someBounds = `{"bounds": {"min": 1, "max": 150, "bbox": [170, -20, -170, 20]}}`

func TestBoundsAreObeyedOrRefused(t *testing.T) {
	files := limitedFiles(`{}`, `"changeLimits": `+someBounds)
	if parsed := ParseIn(model.NewestDialect, "production", files); parsed.Dialect != format.DialectBounds || !parsed.Must {
		t.Errorf("a cluster with an earlier format would ignore the key: dialect %d", parsed.Dialect)
	}
	if parsed := ParseIn(format.DialectChangeLimits, "production", files); parsed.Model != nil {
		t.Error("the dialect of 0.8.0 accepts bounds")
	}
	for bounds, want := range map[string]string{
		`5`:                                  "must be an object",
		`{"max": 9, "bbox": [0, 0, 1, 1]}`:   "min: is required",
		`{"min": 0, "bbox": [0, 0, 1, 1]}`:   "max: is required",
		`{"min": 0, "max": 9, "bbox": null}`: "bbox: is required",

		`{"min": -1, "max": 9, "bbox": [0, 0, 1, 1]}`:             "must be an integer from 0",
		`{"min": 10, "max": 9, "bbox": [0, 0, 1, 1]}`:             "more than max",
		`{"min": 0, "max": 9, "bbox": [0, 0, 0, 1, 1, 1]}`:        "four numbers",
		`{"min": 0, "max": 9, "bbox": "0, 0, 1, 1"}`:              "must be a list",
		`{"min": 0, "max": 9, "bbox": [0, 2, 1, 1]}`:              "more than north",
		`{"min": 0, "max": 9, "bbox": [32, -125, 42, -114]}`:      "in degrees",
		`{"min": 0, "max": 9, "bbox": [500000, 0, 510000, 1]}`:    "in degrees",
		`{"min": 0, "max": 9, "bbox": [0, 0, 1, 1], "crs": 4326}`: "crs",
	} {
		m, problems := Parse("production", limitedFiles(`{}`, `"changeLimits": {"bounds": `+bounds+`}`))
		if m != nil || !strings.Contains(problems[0].Error(), want) {
			t.Errorf("%s: %v", bounds, problems)
		}
	}
}

func TestExpectedChangeOfAnotherTypeIsReportedOnce(t *testing.T) {
	m, problems := Parse("production", limitedFiles(`{}`, `"expectedChanges": [7]`))
	if m != nil || len(problems) != 1 || !strings.Contains(problems[0].Message, "string") {
		t.Errorf("problems: %v", problems)
	}
}

func TestContactDetailsAreExpectedForOneColumn(t *testing.T) {
	parsed := ParseIn(model.NewestDialect, "production", limitedFiles(`{}`, `"expectedChanges": ["Contact-Details: Tel:1", "outliers"]`))
	layer, _ := parsed.Model.Layer("roads")
	if got := strings.Join(layer.ExpectedChanges(), ", "); got != "contact-details:Tel:1, outliers" || parsed.Dialect != format.DialectContactDetails {
		t.Errorf("the layer expects %s, in dialect %d", got, parsed.Dialect)
	}
	for _, entry := range []string{"contact-details", "contact-details:"} {
		m, problems := Parse("production", limitedFiles(`{}`, `"expectedChanges": ["`+entry+`"]`))
		if m != nil || !strings.Contains(problems[0].Message, "must name the column") {
			t.Errorf("%s: %v", entry, problems)
		}
	}
}
