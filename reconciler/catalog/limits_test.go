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

func TestOnlyCapturedLayersOfTheNewDialectHaveDefaultLimits(t *testing.T) {
	for _, test := range []struct {
		dialect          model.Dialect
		capture, members string
		want             int
		warning          string
	}{
		{model.NewestDialect, `{}`, "", 1, ""},
		{model.NewestDialect, `null`, `"changeLimits": {"added": 3}`, 0, "has no effect"},
		{format.DialectCaptures, `{}`, `"changeLimits": {"added": 3}`, 0, "unknown property"},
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
		{`{}`, `{"added": 4}`, model.RiskLow},
		{`{}`, `{"added": 5}`, model.RiskHigh},      // more than 20 % of a small layer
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
