package layeredit

import (
	"errors"
	"regexp"
	"testing"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"github.com/honua-io/honua-gitops/internal/model"
)

func TestEditsKeepWhatPeopleWrote(t *testing.T) {
	include := func(d document) ([]byte, error) { return d.include(includePattern) }
	columns := func(d document) ([]byte, error) {
		return d.editColumns("b", columnEdit{
			removed: map[string]bool{"gone": true}, retyped: map[string]string{"int": "number"}, added: []model.Property{{Name: "no", Type: "date"}},
		})
	}
	set := func(list, key, value string) func(document) ([]byte, error) {
		return func(d document) ([]byte, error) { return d.set(list, "b", key, value) }
	}
	move := func(d document) ([]byte, error) { return d.move("b", "new") }
	// In the texts, «old→new» is a change.
	change := regexp.MustCompile(`«([^→]*)→([^»]*)»`)
	for _, c := range []struct {
		name string
		edit func(document) ([]byte, error)
		text string
	}{
		{"a.json", include, "\ufeff{«→\r\n\t\"include\": [\"layers/*.yaml\"],»\r\n\t// ours\r\n\t\"services\": [],\r\n} // end"},
		{"a.json", include, `{"Include": ["x.yaml"«→, "layers/*.yaml"»]}`},
		{"a.yml", include, "# ours\n\nservices:   []\n«→include:\n  - \"layers/*.yaml\"\n»"},
		{"a.yml", include, "include: [x.yaml«→, \"layers/*.yaml\"»] # ours\n"},
		{"a.json", columns, `{"layers": [{"id": "a", "fields": [{"name": "gone"}]}, {"id": "b", "fields": [
  {"name": "int", "dataType": "«int→number»", "alias": "I"}, // ours
  «{"name": "gone", "type": "string"}→{ "name": "no", "type": "date" }»
]}]}`},
		{"a.yaml", columns, `services:
-   layers:
    -   id: a
        properties: [{name: gone}]

    -   id: b
        properties:
        - {alias: Größe, name: int, type: «int→number»}   # ours
        - «name: gone
          type: string→{ name: "no", type: date }»
        title: B
`},
		{"a.yaml", set(layerList, "srid", "2056"), "layers:\n-   id: b\n\n    SRID: «4326→2056» # ours\n"},
		{"a.yaml", set(layerList, "title", "a: b"), "layers:\n-   id: b\n«→    title: \"a: b\"\n»    properties:\n    - {name: c}\n"},
		{"a.yaml", set(sourceList, "encoding", ""), "dataSources:\n-   id: b\n«    encoding: gbk\n→»    x: c # ours\n"},
		{"a.yaml", set(sourceList, "x", "c"), "datasources: [{id: b, x: «a→c», wkt: d}]\n"},
		{"a.yaml", move, "services:\n-   id: «old→new»\n    layers:\n    - id: b\n"},
		{"a.yaml", move, "services:\n  - id: old\n    layers:\n      - id: a\n«      - id: b\n→»  - id: new\n    layers:\n      - id: c\n«→      - id: b\n»"},
		{"a.json", set(layerList, "srid", "2056"), `{"layers": [{"id": "b", «→"srid": 2056, »"title": "B"}]}`},
		{"a.json", set(sourceList, "x", ""), "{\"datasources\": [{\n  \"id\": \"b\", // ours\n«  \"x\": \"c\",\n→»  \"y\": \"d\"\n}]}"},
		{"a.json", set(sourceList, "x", ""), `{"datasources": [{"id": "b"«, "x": "c"→»}]}`},
		{"a.json", move, `{"services": [{"id": "old", "layers": [«{"id": "b"}→»]}«→, { "id": "new", "title": "New", "layers": [{"id": "b"}] }»]}`},
		{"a.yaml", columns, "layers: [{id: b, properties: [«{name: gone}→{name: \"no\", type: date}»]}] # ours\n"},
	} {
		got, err := editText(c.name, []byte(change.ReplaceAllString(c.text, "$1")), c.edit)
		if want := change.ReplaceAllString(c.text, "$2"); err != nil || string(got) != want {
			t.Errorf("got %v\n%s\nwant\n%s", err, got, want)
		}
	}
	for _, shared := range []string{
		"layers: [{id: b, properties: &p []}, {id: c, properties: *p}]", "layers: [{id: a, properties: &p []}, {id: b, properties: *p}]",
		"layers: [&l {id: b, properties: []}, {<<: *l, id: c}]", "layers: [&l {id: a, properties: []}, {<<: *l, id: b}]",
	} {
		if got, err := editText("a.yaml", []byte(shared), columns); !errors.Is(err, errNotEditable) {
			t.Errorf("%s becomes %s, %v", shared, got, err)
		}
	}
}

func FuzzNamesStayText(f *testing.F) {
	for _, name := range []string{"a b", "007", "Null", "a: b", "a, b}", "#x", "a\nb", "名称", "*x", "a\u2028", "\t"} {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) {
		var got map[string]any
		if err := yaml.Unmarshal([]byte(yamlProperty(model.Property{Name: name, Type: "string"})), &got); utf8.ValidString(name) && (err != nil || got["name"] != name) {
			t.Errorf("%q is read as %v, %v", name, got, err)
		}
	})
}
