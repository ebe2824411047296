package parser

import (
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
)

const metadataYAML = `# the town's layers
defaults: &defaults
  datasource: pg
  geometryColumn: geom
  geometryType: Point
  srid: 4326
services:
  - id: s
    title: S
    layers:
      - <<: *defaults
        id: cities
        title: Städte
        table: cities
        idColumn: "gid"
`

// A file means the same in YAML and in JSON.
func TestYAMLMeansTheSame(t *testing.T) {
	want := ParseIn(model.Dialect(2), "production", []File{
		{MetadataPath("production"), []byte(`{"defaults": {"datasource": "pg", "geometryColumn": "geom", "geometryType": "Point", "srid": 4326},
"services": [{"id": "s", "title": "S", "layers": [{"id": "cities", "title": "Städte", "datasource": "pg", "table": "cities",
"geometryColumn": "geom", "geometryType": "Point", "srid": 4326, "idColumn": "gid"}]}]}`)},
		{DataSourcesPath("production"), []byte(`{"datasources": [{"id": "pg", "type": "PostgreSQL", "connectionString": "${DB}"}]}`)},
		{AppSettingsPath("production"), []byte(`{"Ogc": {"MaxLimit": 500}}`)},
	}).Model
	parsed := ParseIn(model.Dialect(2), "production", []File{
		{"environments/production/metadata.yaml", []byte(metadataYAML)},
		{"environments/production/datasources.yml", []byte("datasources:\r\n- {id: pg, type: PostgreSQL, connectionString: '${DB}'}\r\n")},
		{"environments/production/appsettings.yaml", []byte("Ogc:\n  MaxLimit: 500\n")},
	})
	if parsed.Model == nil || parsed.Dialect != model.Dialect(2) {
		t.Fatal(parsed.Problems)
	}
	got := withoutPlaces(t, parsed.Model)
	expected := withoutPlaces(t, want)
	expected = strings.ReplaceAll(expected, "metadata.json", "metadata.yaml")
	if got != expected {
		t.Errorf("it means\n%s, not\n%s", got, expected)
	}
	if layer, _ := parsed.Model.Layer("cities"); layer.Pos.String() != "environments/production/metadata.yaml:11:9" {
		t.Errorf("the layer stands at %s", layer.Pos)
	}
}

// A value that YAML reads as something else than its author meant is refused. The message has the place and the remedy.
func TestYAMLTraps(t *testing.T) {
	for content, want := range map[string]string{
		"services: []\nsrid: 04326":                        `2:7: Invalid YAML in configuration file: "04326" is not the same number`,
		"services: []\nsrid: 0x10":                         `"0x10" is not the same number`,
		"services: []\nn: 1_000":                           `"1_000" is not the same number`,
		"services: []\nn: .inf":                            `".inf" is not the same number`,
		"services:\n- {id: 1e3, title: S, layers: []}":     "2:8: services[0].id: must be a string, not a number; put it in quotes",
		"services:\n- {id: true, title: S, layers: []}":    "must be a string, not a boolean; put it in quotes",
		"services:\n- {id: s, enabled: no, layers: []}":    "must be a boolean, not a string; write true or false",
		"services: []\nservices: []":                       "2:1: services: the property is given twice",
		"services: []\nä: {é: x, é: y}":                    "2:13:",
		"services: []\n---\nservices: []":                  "only one document is allowed",
		"services: []\n1: x":                               "2:1: Invalid YAML in configuration file: a name must be a text; put it in quotes",
		"services: [\n":                                    "Invalid YAML in configuration file: ",
		"services: !!binary aGk=":                          `the tag "!!binary" is not read`,
		"a: &a [*a]":                                       "nested deeper than 64 levels",
		"a: &a {<<: *a}":                                   "merged deeper than 64 levels",
		"a: &a [x]\n<<: *a":                                "<< takes a mapping",
		"# nothing":                                        "the file is empty",
		strings.Repeat("- ", 100) + "x":                    "nested deeper than 64 levels",
		"services: []\nx: " + strings.Repeat("a", maxYAML): "YAML is limited to 4194304",
	} {
		parsed := ParseIn(model.Dialect(2), "production", []File{{"environments/production/metadata.yaml", []byte(content)}})
		if parsed.Model != nil || !strings.Contains(listing(parsed.Problems), want) {
			t.Errorf("%.80q:\n%swant %q", content, listing(parsed.Problems), want)
		}
	}
	country := ParseIn(model.Dialect(2), "production", []File{{"environments/production/metadata.yaml", []byte("services: []\ncountry: NO\nday: 2024-01-01\nat: 12:30\n")}})
	if extra := country.Model.Extra["environments/production/metadata.yaml"]; string(extra["country"]) != `"NO"` ||
		string(extra["day"]) != `"2024-01-01"` || string(extra["at"]) != `"12:30"` {
		t.Errorf("texts became something else: %s", extra)
	}
}

// An alias of a few bytes can stand for any amount of text. The conversion stops at a limit, before the memory is used
// up.
func TestYAMLAliasesEnd(t *testing.T) {
	var bomb strings.Builder
	bomb.WriteString("a0: &a0 [" + strings.Repeat("x,", 99) + "x]\n")
	for i := 1; i < 10; i++ {
		fmt.Fprintf(&bomb, "a%d: &a%d [%sx]\n", i, i, strings.Repeat(fmt.Sprintf("*a%d,", i-1), 99))
	}
	parsed := ParseIn(model.Dialect(2), "production", []File{{"environments/production/metadata.yaml", []byte(bomb.String())}})
	if want := "aliases stand for more than"; !strings.Contains(listing(parsed.Problems), want) {
		t.Errorf("%s", listing(parsed.Problems))
	}
}

func TestTwoSpellingsOfOneFile(t *testing.T) {
	parsed := ParseIn(model.Dialect(2), "production", []File{
		{MetadataPath("production"), []byte(`{"services": []}`)},
		{"environments/production/metadata.yaml", []byte(`services: []`)},
		{"environments/production/AppSettings.json", []byte(`{}`)},
	})
	want := `error invalid environments/production/AppSettings.json: is not read under this name; rename it to environments/production/appsettings.json
error duplicate_id environments/production/metadata.yaml: says the same as environments/production/metadata.json; keep one of the two files
`
	if got := listing(parsed.Problems); got != want {
		t.Errorf("%s", got)
	}
}

// Stored versions may have these spellings, and so may the commits that nodes of an earlier release have to read. Version 4
// of the YAML library treats each of them differently.
func TestYAMLGrammarIsThatOfEarlierReleases(t *testing.T) {
	for text, want := range map[string]string{
		`a: "b"#comment`: `{"a":"b"}`,
		`a: "it\'s"`:     `{"a":"it's"}`,
		"a: [-]":         `{"a":["-"]}`,
		"a: [b:]":        `{"a":["b:"]}`,
		"a: ! 1":         `{"a":1}`,
		`a: "\/"`:        "",
		"a: {b: c?}":     "",
	} {
		if got, _, err := convertYAML([]byte(text)); string(got) != want {
			t.Errorf("%s: got %s, %v; want %s", text, got, err, want)
		}
	}
}

func TestYAMLErrorNamesTheLineOfTheMistake(t *testing.T) {
	_, _, err := convertYAML([]byte(strings.Replace(metadataYAML, " table:", "table:", 1)))
	if err == nil || err.line != 14 {
		t.Errorf("got %+v, want line 14", err)
	}
}
