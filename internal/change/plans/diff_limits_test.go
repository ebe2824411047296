package plans

import (
	"bytes"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
	"github.com/honua-io/honua-gitops/internal/parser/parsertest"
)

// limitedFiles returns capturedFiles with some more members of the layer.
func limitedFiles(capture, members string) []parser.File {
	files := capturedFiles(capture)
	if members != "" {
		files[0].Content = bytes.Replace(files[0].Content, []byte(`"srid": 4326`), []byte(`"srid": 4326, `+members), 1)
	}
	return files
}

func limitedModel(t *testing.T, members string) *model.Model {
	t.Helper()
	model, problems := parsertest.Parse("production", limitedFiles(`{}`, members))
	if model == nil {
		t.Fatal(problems)
	}
	return model
}

// I29.
const someBounds = `{"bounds": {"min": 1, "max": 150, "bbox": [170, -20, -170, 20]}}`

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
