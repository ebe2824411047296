package parser

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/rogpeppe/go-internal/txtar"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datasetinfo"
)

// checkNeed fails if the parser says that files mean the same in the strict dialect, although they do not. One digest
// would then stand for two catalogs (I6).
func checkNeed(t *testing.T, environment string, files []File) {
	t.Helper()
	parsed := ParseIn(model.NewestDialect, environment, files)
	if parsed.Model == nil || parsed.Dialect > model.Dialect(1) {
		return
	}
	strict := ParseIn(model.Dialect(1), environment, files)
	if strict.Model == nil {
		t.Fatalf("the strict dialect refuses what is said to need no later one: %v", strict.Problems)
	}
	if !cmp.Equal(strict.Model, parsed.Model) {
		t.Fatalf("the strict dialect reads something else (-strict +newest):\n%s", cmp.Diff(strict.Model, parsed.Model))
	}
}

func TestI6DialectsAgreeUnlessToldApart(t *testing.T) {
	var paths []string
	for _, pattern := range []string{"testdata/*/*.txtar", "../change/plans/testdata/*/*.txtar"} {
		found, err := filepath.Glob(pattern)
		if err != nil || len(found) == 0 {
			t.Fatalf("no files match %s: %v", pattern, err)
		}
		paths = append(paths, found...)
	}
	for _, path := range paths {
		archive, err := txtar.ParseFile(path)
		if err != nil {
			t.Fatal(err)
		}
		files, _ := split(archive)
		checkNeed(t, "production", files)
	}
}

// layerFile returns a metadata.json with one layer, which also has the properties in more.
func layerFile(more string) []File {
	return []File{
		{MetadataPath("production"), []byte(`{"services": [{"id": "s", "title": "S", "layers": [{"id": "cities", "title": "Cities",
"datasource": "pg", "table": "cities", "geometryColumn": "geom", "geometryType": "Point", "srid": 4326` + more + `}]}]}`)},
		{DataSourcesPath("production"), []byte(`{"datasources": [{"id": "pg", "type": "PostgreSQL", "connectionString": "${DB}"}]}`)},
	}
}

// A property that hides columns, layers or services takes effect. The parser reports that an earlier dialect must not
// read these files.
func TestWhatHidesDataIsObeyed(t *testing.T) {
	layer := func(m *model.Model) model.Layer { l, _ := m.Layer("cities"); return l }
	names := func(m *model.Model) (names []string) {
		for _, p := range layer(m).Properties {
			names = append(names, p.Name+" "+p.Type)
		}
		return names
	}
	cases := map[string][]string{
		`, "fields": [{"name": "id", "type": "integer", "alias": "ID"}, {"name": "name", "dataType": "string"}]`: {"id integer", "name string"},
		`, "fields": [{"name": "name", "type": "string"}, {"name": "geom", "type": "string"}]`:                   {"name string"},
		`, "fields": [{"name": "name", "type": "string"}, {"name": "shape", "type": "geometry"}]`:                {"name string"},
		`, "Properties": [{"Name": "name", "Type": "string"}]`:                                                   {"name string"},
	}
	for more, want := range cases {
		parsed := ParseIn(model.Dialect(2), "production", layerFile(more))
		if parsed.Model == nil || !cmp.Equal(want, names(parsed.Model)) || !parsed.Must || parsed.Dialect != model.Dialect(2) {
			t.Errorf("%s: must %v, dialect %d, %v", more, parsed.Must, parsed.Dialect, parsed.Problems)
		}
		if strict := ParseIn(model.Dialect(1), "production", layerFile(more)); strict.Model == nil || len(layer(strict.Model).Properties) != 0 {
			t.Errorf("%s: the strict dialect reads something else than before", more)
		}
	}
	parsed := ParseIn(model.Dialect(2), "production", layerFile(`, "fields": [{"name": "name", "type": "string", "alias": "Name"}]`))
	if alias := layer(parsed.Model).Properties[0].Extra["alias"]; string(alias) != `"Name"` {
		t.Errorf("the alias is %s", alias)
	}
	parsed = ParseIn(model.Dialect(2), "production", layerFile(`, "enabled": false`))
	if parsed.Model == nil || parsed.Model.LayerCount() != 0 || !parsed.Must {
		t.Errorf("a layer that is not enabled: %v", parsed.Problems)
	}
	for filter, want := range map[string]string{`{"cql": " public = 1 "}`: "public = 1", `{"CQL": "a = 'b'"}`: "a = 'b'", `{"cql": ""}`: "", `{}`: "", `null`: ""} {
		parsed = ParseIn(model.Dialect(2), "production", layerFile(`, "query": {"autoFilter": `+filter+`}`))
		if parsed.Model == nil || layer(parsed.Model).Filter != want || parsed.Must != (want != "") {
			t.Errorf("%s: must %v, %v", filter, parsed.Must, parsed.Problems)
		}
	}
	for _, more := range []string{
		`, "fields": [{"name": "geom", "type": "geometry"}]`,
		`, "fields": [], "properties": []`,
		`, "query": {"autoFilter": {"sql": "public = 1"}}`,
		`, "query": {"autoFilter": "public = 1"}`,
		`, "query": {"autoFilter": {"cql": ["public = 1"]}}`,
		`, "sqlView": {"sql": "SELECT 1"}`,
	} {
		if parsed := ParseIn(model.Dialect(2), "production", layerFile(more)); parsed.Model != nil {
			t.Errorf("%s is let in", more)
		}
	}
}

// Files in the forms that Visual Studio, PowerShell and .NET write or accept mean the same as strict JSON.
func TestFilesAsPeopleSaveThem(t *testing.T) {
	clean := layerFile(`, "idColumn": "gid"`)
	want := ParseIn(model.Dialect(2), "production", clean).Model
	change := func(old, new string) []File {
		files := layerFile(`, "idColumn": "gid"`)
		for i := range files {
			files[i].Content = []byte(strings.ReplaceAll(string(files[i].Content), old, new))
		}
		return files
	}
	marked := layerFile(`, "idColumn": "gid"`)
	for i := range marked {
		marked[i].Content = append([]byte("\ufeff"), marked[i].Content...)
	}
	for name, files := range map[string][]File{
		"byte order mark": marked,
		"nulls":           change(`"srid": 4326`, `"srid": 4326, "bbox": null, "description": null`),
		"whole floats":    change(`4326`, `4326.0`),
		"trailing commas": change(`}]`, `, },]`),
		"a comment":       change(`"srid": 4326`, `"srid": 4326 /* WGS 84, "srid": 1 */`),
		"line comments":   change(`,`+"\n", ", // it's \"here\"\r\n"),
		"upper case":      change(`"geometryType"`, `"GeometryType"`),
	} {
		parsed := ParseIn(model.Dialect(2), "production", files)
		if parsed.Model == nil || parsed.Dialect != model.Dialect(2) {
			t.Errorf("%s: dialect %d, %v", name, parsed.Dialect, parsed.Problems)
			continue
		}
		got := withoutPlaces(t, parsed.Model)
		if want := withoutPlaces(t, want); got != want {
			t.Errorf("%s: it means\n%s, not\n%s", name, got, want)
		}
	}
}

// withoutPlaces returns the content of a model without the places in the files.
func withoutPlaces(t *testing.T, m *model.Model) string {
	t.Helper()
	text, err := json.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	var tree any
	if err := json.Unmarshal(text, &tree); err != nil {
		t.Fatal(err)
	}
	clean(tree)
	text, err = json.MarshalIndent(tree, "", " ")
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func clean(tree any) {
	switch tree := tree.(type) {
	case map[string]any:
		for _, name := range []string{"Pos", "Sources", "Overridden", "Field"} {
			delete(tree, name)
		}
		for _, inner := range tree {
			clean(inner)
		}
	case []any:
		for _, inner := range tree {
			clean(inner)
		}
	}
}

func TestCommentsThatDoNotEnd(t *testing.T) {
	for content, want := range map[string]string{
		`{"a": 1 /* `: `found '/'; a comment must end with */`,
		`[1,,]`:       "expected a value, found ','",
		`[,]`:         "expected a value, found ','",
		`{"a": 1 # b`: "found '#'; comments begin with //",
	} {
		parsed := ParseIn(model.Dialect(2), "production", []File{{MetadataPath("production"), []byte(content)}})
		if len(parsed.Problems) != 1 || !strings.Contains(parsed.Problems[0].Message, want) {
			t.Errorf("%s: %v", content, parsed.Problems)
		}
	}
}

// A layer has the keywords, times and links of its configuration. Links that would mislead clients are left out.
func TestLayersAreDescribed(t *testing.T) {
	parsed := ParseIn(model.Dialect(2), "production", layerFile(`, "keywords": ["town"], "extent": {"bbox": [[1, 2, 3, 4]], "temporal": {"interval": [["2020-01-01T00:00:00Z", null], []]}},
"links": [{"href": "https://a.example/", "rel": "license"}, {"href": "https://b.example/", "rel": "self"}, {"href": "javascript:x", "rel": "about"}]`))
	layer, found := parsed.Model.Layer("cities")
	if !found || !cmp.Equal(layer.Keywords(), []string{"town"}) || !cmp.Equal(layer.Links(), []datasetinfo.Link{{Href: "https://a.example/", Rel: "license"}}) ||
		len(layer.Intervals()) != 1 || layer.Intervals()[0][1] != nil || !cmp.Equal(layer.BBox, []float64{1, 2, 3, 4}) {
		t.Errorf("%q %v %v %v", layer.Keywords(), layer.Links(), layer.Intervals(), layer.BBox)
	}
	if odd, _ := mustParse(t, layerFile(`, "keywords": 5`)).Layer("cities"); odd.Keywords() != nil {
		t.Errorf("a number gives the keywords %q", odd.Keywords())
	}
}

// dataSourceFiles returns an environment with a GeoJSON layer, whose data source has the given properties.
func dataSourceFiles(place string, more ...File) []File {
	return append([]File{
		{Path: MetadataPath("production"), Content: []byte(`{"services": [{"id": "s", "title": "S", "layers": [{"id": "cities", "title": "Cities",
"datasource": "files", "geometryType": "Point", "srid": 4326}]}]}`)},
		{Path: DataSourcesPath("production"), Content: []byte(`{"datasources": [{"id": "files", "type": "GeoJSON", ` + place + `}]}`)},
	}, more...)
}

// A path names a data file of the environment or a common one. Earlier dialects refuse it, so they never serve anything else.
func TestDataFileInTheRepository(t *testing.T) {
	own := File{Path: "environments/production/data/a.geojson", Content: []byte("own")}
	common := File{Path: "environments/common/data/a.geojson", Content: []byte("common")}
	other := File{Path: "environments/common/data/b.geojson", Content: []byte("other")}
	for _, file := range []File{own, common} {
		parsed := ParseIn(model.NewestDialect, "production", dataSourceFiles(`"path": "data/a.geojson"`, file, other))
		if parsed.Model == nil || parsed.Dialect != model.Dialect(3) || len(parsed.Model.DataFiles()) != 1 || parsed.Model.DataFiles()[0].Path != file.Path || parsed.Model.DataFiles()[0].Size != int64(len(file.Content)) {
			t.Fatalf("%s: dialect %d, %+v", file.Path, parsed.Dialect, parsed.Problems)
		}
		if len(parsed.Model.Files) != 0 {
			t.Errorf("files that nothing reads are part of the model: %v", parsed.Model.Files)
		}
		if ParseIn(model.Dialect(2), "production", dataSourceFiles(`"path": "data/a.geojson"`, file)).Model != nil {
			t.Error("an earlier dialect accepts the path")
		}
	}
	for place, want := range map[string]string{
		`"path": "data/a.geojson"`:                                  "names two files",
		`"path": "data/a.geojson", "connectionString": "a.geojson"`: "together with connectionString",
		`"description": "none"`:                                     "or path for a file",
		`"path": "a.geojson"`:                                       "there is neither",
		`"path": "data/../metadata.json"`:                           "there is neither",
		`"path": "data/c.geojson"`:                                  `did you mean "data/a.geojson"?`,
		`"path": 7`:                                                 "must be a string",
		`"path": "data/a.db", "Type": "SQLite"`:                     "SQLite cannot be in the repository",
	} {
		_, problems := Parse("production", dataSourceFiles(place, own, common))
		if len(problems) == 0 || !strings.Contains(problems[0].Message, want) {
			t.Errorf("%s: %v", place, problems)
		}
	}
}

// Nodes of 0.5 refuse the codes that they do not know.
func TestNewSignCodesNeedDialect6(t *testing.T) {
	for code, isNew := range map[string]bool{"outliers": false, "new-defects": true, "columns-shifted": true} {
		files := layerFile(`, "expectedChanges": ["` + code + `"]`)
		needed := ParseIn(model.Dialect(6), "production", files).Dialect
		refused := ParseIn(model.Dialect(5), "production", files).Model == nil
		if (needed == model.Dialect(6)) != isNew || refused != isNew {
			t.Errorf("%s needs dialect %d; refused in dialect 5: %t", code, needed, refused)
		}
	}
}

func TestValueSignCodesNeedDialect7(t *testing.T) {
	for _, code := range []string{"form-changed", "cells-emptied"} {
		files := layerFile(`, "expectedChanges": ["` + code + `"]`)
		needed := ParseIn(model.NewestDialect, "production", files).Dialect
		if needed != 7 || ParseIn(model.Dialect(6), "production", files).Model != nil {
			t.Errorf("%s needs dialect %d, or dialect 6 accepts it", code, needed)
		}
	}
}
