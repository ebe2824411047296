package parser

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

// stopsWith parses a layer with more members, which begin on line 7. The data source "csv" is a file of the repository.
func stopsWith(dialect model.Dialect, source, members string) Parsed {
	const metadata = `dataSources: [{id: csv, type: CSV, path: data/a}, {id: pg, type: PostgreSQL, connectionString: Host=db}]
services:
- id: s
  title: S
  layers:
  - {id: stops, title: Stops, datasource: %s, table: t, geometryColumn: g, geometryType: Point, srid: 4326,
%s}`
	return ParseIn(dialect, "production", []File{
		{Path: "environments/common/data/a"},
		{Path: "environments/production/metadata.yaml", Content: fmt.Appendf(nil, metadata, source, "    "+members)},
	})
}

func TestParseChecks(t *testing.T) {
	const checks = `checks: [{every: " name IS NOT NULL", message: Named}, {unique: [a, b]}, {unique: a}, {count: {min: 1500, max: 3000}, severity: warning}]`
	parsed := stopsWith(model.Dialect(5), "csv", checks)
	if len(parsed.Problems) > 0 || parsed.Dialect != model.Dialect(5) || !parsed.Must {
		t.Fatalf("%+v", parsed)
	}
	var got []string
	for _, c := range parsed.Model.Services[0].Layers[0].Checks {
		got = append(got, fmt.Sprintf("%v|%s|%v|%d", c, c.Message, c.Severity, c.Pos.Line))
	}
	want := []string{"every: name IS NOT NULL|Named|error|7", "unique: a, b||error|7", "unique: a||error|7", "count: 1,500 to 3,000||warning|7"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestMistakesInChecks(t *testing.T) {
	for members, want := range map[string]string{
		`checks: {every: a}`:                                      "checks: must be",
		`checks: [name IS NULL]`:                                  "checks[0]: must be",
		`checks: [{}]`:                                            "needs one of every, unique, count and fresh",
		`checks: [{every: null}]`:                                 "needs one of every, unique, count and fresh",
		`checks: [{evry: a}]`:                                     `did you mean "every"`,
		`checks: [{every: a, unique: [b]}]`:                       "has every and unique",
		`checks: [{every: " "}]`:                                  "must be a condition",
		`checks: [{every: true}]`:                                 "put it in quotes",
		`checks: [{every: a, severity: fatal}]`:                   "unknown severity",
		`checks: [{unique: []}]`:                                  "at least one column",
		`checks: [{unique: [a, a]}]`:                              "listed twice",
		`checks: [{count: 5}]`:                                    "count: must be",
		`checks: [{count: {}}]`:                                   "needs min, max or both",
		`checks: [{count: {minimum: 1}}]`:                         "unknown key",
		`checks: [{count: {min: -1}}]`:                            "from 0 to",
		`checks: [{count: {min: 2, max: 1}}]`:                     "min 2 is greater than max 1",
		`checks: [` + strings.Repeat("{every: a},", 101) + `]`:    "limited to 100 checks",
		`checks: [{unique: [` + strings.Repeat("1,", 101) + `]}]`: "limited to 100 columns",
		`expectedChanges: [most-move]`:                            `did you mean "most-moved"`,
		`expectedChanges: [comparison-failed]`:                    "unknown sign",
		`expectedChanges: most-moved`:                             "expectedChanges: must be",
	} {
		parsed := stopsWith(model.Dialect(5), "csv", members)
		if got := fmt.Sprint(parsed.Problems); parsed.Model != nil || !strings.Contains(got, want) || !strings.Contains(got, "metadata.yaml:7:") {
			t.Errorf("%.60s: %.300s", members, got)
		}
		if stopsWith(model.Dialect(4), "csv", members).Model == nil {
			t.Errorf("%.60s: a version that was deployed with this cannot be read any more", members)
		}
	}
	if parsed := stopsWith(model.Dialect(5), "pg", "checks: [{every: a}]"); parsed.Model != nil || !strings.Contains(fmt.Sprint(parsed.Problems), "use constraints") {
		t.Errorf("a database: %v", parsed.Problems)
	}
}

func TestFreshnessCheck(t *testing.T) {
	const check = "checks: [{fresh: {within: 36h, column: loaded_at}}]"
	parsed := stopsWith(model.NewestDialect, "pg", check)
	if len(parsed.Problems) > 0 || parsed.Dialect != dialects.Freshness {
		t.Fatalf("%+v", parsed)
	}
	if c := parsed.Model.Services[0].Layers[0].Checks[0]; c.String() != "fresh: loaded_at within 36h" || c.Severity != model.Warning {
		t.Errorf("%v has the severity %v", c, c.Severity)
	}
	if stopsWith(dialects.Freshness-1, "pg", check).Model != nil {
		t.Error("an earlier dialect ignores the check")
	}
	if problems := stopsWith(model.NewestDialect, "csv", "checks: [{fresh: {within: 36h}}]").Problems; len(problems) > 0 {
		t.Errorf("a file needs no column: %v", problems)
	}
	for members, want := range map[string]string{
		"{fresh: {within: 36h}}":                            "needs column",
		"{fresh: {column: a}}":                              "needs within",
		"{fresh: {within: 0s, column: a}}":                  "at least a second",
		"{fresh: {within: soon, column: a}}":                "must be a duration",
		"{fresh: {within: 1h, colum: a}}":                   `did you mean "column"`,
		"{fresh: {within: 1h, column: a}, severity: error}": "only raises a finding",
		"{fresh: {within: 1h, column: a}, count: {min: 1}}": "has fresh and count",
	} {
		parsed := stopsWith(model.NewestDialect, "pg", "checks: ["+members+"]")
		if parsed.Model != nil || !strings.Contains(fmt.Sprint(parsed.Problems), want) {
			t.Errorf("%s: %v", members, parsed.Problems)
		}
	}
}
