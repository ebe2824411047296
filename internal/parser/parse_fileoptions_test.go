package parser

import (
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

func TestFileOptions(t *testing.T) {
	parse := func(dialect model.Dialect, source string) Parsed {
		return ParseIn(dialect, "production", []File{
			{Path: "environments/common/data/a"},
			{Path: "environments/production/metadata.yaml", Content: []byte(
				"services: [{id: s, title: S, layers: [{id: a, title: A, datasource: d}]}]\ndataSources: [{id: d, " + source + "}]")},
		})
	}
	const csv = "type: CSV, path: data/a, "
	parsed := parse(model.Dialect(4), csv+"x: E, y: N, delimiter: tab, encoding: CP1250, fileColumn: f")
	want := model.FileOptions{X: "E", Y: "N", Delimiter: "\t", Encoding: "CP1250", FileColumn: "f"}
	if len(parsed.Problems) > 0 || parsed.Model.DataSources[0].Options != want || parsed.Dialect != model.Dialect(4) || !parsed.Must {
		t.Fatalf("%+v", parsed)
	}
	if layer, _ := parsed.Model.Layer("a"); layer.GeometryType != "Geometry" || layer.SRID != 0 {
		t.Errorf("%+v", layer)
	}
	for source, want := range map[string]string{
		csv + "x: a":               "required together with x",
		csv + "y: a":               "required together with y",
		csv + "x: a, y: a":         "the same column",
		csv + "x: a, y: b, wkt: c": "together with x and y",
		csv + "delimiter: ';;'":    "cannot separate",
		csv + "encoding: System":   "unknown encoding",
		"type: GeoPackage, path: data/a, encoding: a": "an option of CSV and Shapefile",
		"type: CSV, connectionString: a.csv":          "from this repository only",
		"type: GeoJSON, connectionString: a":          "srid: is required",
	} {
		if got := parse(model.Dialect(4), source); got.Model != nil || !strings.Contains(fmt.Sprint(got.Problems), want) {
			t.Errorf("%s: %v", source, got.Problems)
		}
	}
	if got := parse(model.Dialect(3), csv); !strings.Contains(fmt.Sprint(got.Problems), "unknown data-source type") {
		t.Errorf("an earlier dialect: %v", got.Problems)
	}
}

func TestUnreadableDataSourcesCauseNoErrorsInLayers(t *testing.T) {
	const metadata = `{"services": [{"id": "s", "title": "S", "layers": [{"id": "a", "title": "A", "datasource": "file"}]}]}`
	problems := ParseIn(model.NewestDialect, "production", []File{
		{Path: MetadataPath("production"), Content: []byte(metadata)},
		{Path: DataSourcesPath("production"), Content: []byte(`{"datasources": [`)},
	}).Problems
	if len(problems) != 1 || problems[0].File != DataSourcesPath("production") {
		t.Errorf("got %v", problems)
	}
}

func TestRangeNeedsItsDialectAndAWorkbook(t *testing.T) {
	parse := func(dialect model.Dialect, options string) Parsed {
		return ParseIn(dialect, "production", []File{
			{Path: "environments/common/data/a"},
			{Path: "environments/production/metadata.yaml", Content: []byte(
				"services: [{id: s, title: S, layers: [{id: a, title: A, datasource: d}]}]\ndataSources: [{id: d, path: data/a, " + options + "}]")},
		})
	}
	const valid = "type: Excel, range: 'B3:H'"
	if got := parse(model.NewestDialect, valid); got.Model.DataSources[0].Options.Range != "B3:H" || got.Dialect != dialects.SheetGrids || !got.Must {
		t.Errorf("%+v", got)
	}
	if got := parse(dialects.SheetGrids-1, valid); got.Model.DataSources[0].Options.Range != "" {
		t.Errorf("a stored version reads it: %+v", got)
	}
	for options, want := range map[string]string{"type: Excel, range: B3": "is no range of cells", "type: CSV, range: 'B3:H'": "an option of Excel"} {
		if got := parse(model.NewestDialect, options); !strings.Contains(fmt.Sprint(got.Problems), want) {
			t.Errorf("%s: %v", options, got.Problems)
		}
	}
}

func TestPatternSkipsTheLockFileOfAWorkbook(t *testing.T) {
	for dialect, want := range map[model.Dialect]int{dialects.LockFiles - 1: 2, dialects.LockFiles: 1} {
		got := ParseIn(dialect, "production", []File{
			{Path: "environments/common/data/a.xlsx"},
			{Path: "environments/common/data/~$a.xlsx"},
			{Path: "environments/production/metadata.yaml", Content: []byte("services: []\ndataSources: [{id: d, type: Excel, path: data/*.xlsx}]")},
		})
		if files := got.Model.DataSources[0].Files; len(files) != want {
			t.Errorf("dialect %d: got %v", dialect, files)
		}
	}
}

func TestReferencesToAColumnGetItsListedSpelling(t *testing.T) {
	spell := strings.NewReplacer("LISTED", "Gro\u0308ße", "TYPED", "Gr\u00f6ße", "NFD", "A\u0308", "NFC", "\u00c4").Replace
	got := ParseIn(model.NewestDialect, "production", []File{
		{Path: "environments/common/data/a.csv"},
		{Path: "environments/production/metadata.yaml", Content: []byte(spell(`
dataSources: [{id: d, type: CSV, path: data/a.csv}]
services:
  - id: s
    title: S
    layers:
      - id: a
        title: A
        datasource: d
        properties: [{name: LISTED, type: date}]
        idColumn: TYPED
        filter: "\"NFD\" = 'NFD' AND TYPED IS NOT NULL"
        time: {column: TYPED}
        checks: [{unique: [TYPED, NFD]}]
`))},
	})
	if len(got.Problems) > 0 {
		t.Fatal(got.Problems)
	}
	layer, _ := got.Model.Layer("a")
	names := fmt.Sprint(layer.IDColumn, "|", layer.Filter, "|", layer.Time.Start, "|", layer.Checks[0].Unique)
	if want := spell(`LISTED|"NFC" = 'NFD' AND "LISTED" IS NOT NULL|LISTED|[LISTED NFC]`); names != want {
		t.Errorf("got %+q, want %+q", names, want)
	}
}
