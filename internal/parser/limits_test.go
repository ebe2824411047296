package parser

import (
	"bytes"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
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
	if parsed.Dialect != dialects.ChangeLimits || !parsed.Must {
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
		{dialects.Captures, `{}`, `"changeLimits": {"added": 3}`, 1, "unknown property"},
		{dialects.Captures, `null`, "", 0, ""},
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

const someBounds = `{"bounds": {"min": 1, "max": 150, "bbox": [170, -20, -170, 20]}}`

func TestBoundsAreObeyedOrRefused(t *testing.T) {
	files := limitedFiles(`{}`, `"changeLimits": `+someBounds)
	if parsed := ParseIn(model.NewestDialect, "production", files); parsed.Dialect != dialects.Bounds || !parsed.Must {
		t.Errorf("a cluster with an earlier format would ignore the key: dialect %d", parsed.Dialect)
	}
	if parsed := ParseIn(dialects.ChangeLimits, "production", files); parsed.Model != nil {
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
	if got := strings.Join(layer.ExpectedChanges(), ", "); got != "contact-details:Tel:1, outliers" || parsed.Dialect != dialects.ContactDetails {
		t.Errorf("the layer expects %s, in dialect %d", got, parsed.Dialect)
	}
	for _, entry := range []string{"contact-details", "contact-details:"} {
		m, problems := Parse("production", limitedFiles(`{}`, `"expectedChanges": ["`+entry+`"]`))
		if m != nil || !strings.Contains(problems[0].Message, "must name the column") {
			t.Errorf("%s: %v", entry, problems)
		}
	}
}
