package parser_test

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
)

func TestInclude(t *testing.T) {
	layer := func(id, source, file string) string {
		return fmt.Sprintf("services: [{id: maps, layers: [{id: %s, title: T, datasource: %s}]}]\ndatasources: [{id: %[2]s, type: CSV, path: /%s}]", id, source, file)
	}
	type texts = map[string]string
	for name, c := range map[string]struct {
		files texts
		want  string
	}{
		"merged":                   {nil, "[maps/own:1 maps/a:1 maps/b:2]"},
		"replaced":                 {texts{"OWN/layers/x.yaml": layer("A", "x", "3")}, "[maps/own:1 maps/A:3 maps/b:2]"},
		"replaced with its source": {texts{"OWN/layers/x.yaml": layer("a", "a", "3"), "COMMON/layers/a.yaml": layer("a", "a", "gone")}, "[maps/own:1 maps/a:3 maps/b:2]"},
		"private in one file":      {texts{"COMMON/layers/z.yaml": "services: [{id: MAPS, access: private}]"}, "[maps/own:1! maps/a:1! maps/b:2!]"},
		"private in metadata.json": {texts{"OWN/metadata.json": `{"include":["layers/*.yaml"],"services":[{"id":"maps","access":"private"}]}`}, "[] [maps/own:1! maps/a:1! maps/b:2!]"},
		"private and misspelt":     {texts{"COMMON/layers/z.yaml": "services: [{id: mpas, access: private}]"}, "z.yaml:1:12: service mpas has no layers, so its access hides nothing"},
		"public and empty":         {texts{"COMMON/layers/z.yaml": "services: [{id: later}]"}, "[] [maps/own:1 maps/a:1 maps/b:2]"},
		"hidden in one file":       {texts{"OWN/layers/a.yaml": "services: [{id: maps, enabled: false}]"}, "served] []"},
		"own layer twice":          {texts{"OWN/layers/x.yaml": layer("own", "x", "3")}, `the layer id "own" is already used`},
		"common layer twice":       {texts{"COMMON/layers/x.yaml": layer("a", "x", "3")}, `the layer id "a" is already used`},
		"source twice":             {texts{"COMMON/layers/x.yaml": layer("x", "a", "3")}, `the data source id "a" is already used`},
		"service twice in a file":  {texts{"OWN/layers/x.yaml": "services: [{id: s}, {id: s}]"}, `the service id "s" is already used`},
		"nested":                   {texts{"OWN/layers/x.yaml": "include: [y.yaml]"}, "is read in metadata.json only"},
		"access at the top":        {texts{"OWN/layers/x.yaml": "access: private"}, "would hide nothing"},
		"other ending":             {texts{"OWN/layers/x.yml": "{}"}, "x.yml: is not read"},
		"no match":                 {texts{"OWN/metadata.json": `{"include":["more/*"]}`}, "[] []"},
		"missing":                  {texts{"OWN/metadata.json": `{"include":["x.yaml"]}`}, "there is neither"},
		"another environment":      {texts{"OWN/metadata.json": `{"include":["../staging/layers/*.yaml"]}`}, "must be a path like"},
		"in the folder for data":   {texts{"OWN/metadata.json": `{"include":["data/*.yaml"]}`}, "must be a path like"},
		"too many patterns":        {texts{"OWN/metadata.json": `{"include":[` + strings.Repeat(`"x*",`, 1001) + `]}`}, "1000 patterns"},
	} {
		all := texts{
			"OWN/metadata.json": `{"include":["layers/*.yaml"]}`, "OWN/layers/own.yaml": layer("own", "own", "1"),
			"COMMON/layers/a.yaml": layer("a", "a", "1"), "COMMON/layers/b.yaml": layer("b", "b", "2"), "OTHER/layers/c.yaml": layer("c", "c", "2"),
		}
		maps.Copy(all, c.files)
		var files []parser.File
		for path, text := range all {
			files = append(files, parser.File{Path: inFolders(path), Content: []byte(text)})
		}
		parsed := parser.ParseWith(model.Dialect(4), "production", files, dataNamed("1 2 3"))
		got := fmt.Sprint(parsed.Problems)
		if parsed.Model != nil {
			got += fmt.Sprint(" ", layersWithFiles(parsed.Model))
		}
		if !strings.Contains(got, c.want) || !parsed.Must || parsed.Dialect != model.Dialect(4) {
			t.Errorf("%s: %s, must %v, dialect %d", name, got, parsed.Must, parsed.Dialect)
		}
	}
}

// layersWithFiles marks private layers with "!".
func layersWithFiles(model *model.Model) (list []string) {
	for _, service := range model.Services {
		for _, layer := range service.Layers {
			source, _ := model.DataSource(layer.DataSource)
			list = append(list, layer.Service+"/"+layer.ID+":"+source.Data.Path+map[bool]string{true: "!"}[layer.Private])
		}
	}
	return list
}

// Earlier dialects ignore include, so they still need the services and their layers in metadata.json.
func TestIncludeExcusesNothingInEarlierDialects(t *testing.T) {
	for _, text := range []string{`{"include":["*.yaml"]}`, `{"include":["*.yaml"],"services":[{"id":"maps","title":"Maps"}]}`} {
		for dialect, valid := range map[model.Dialect]bool{model.Dialect(3): false, model.Dialect(4): true} {
			parsed := parser.ParseWith(dialect, "production", []parser.File{{Path: parser.MetadataPath("production"), Content: []byte(text)}}, nil)
			if (parsed.Model != nil) != valid {
				t.Errorf("%s in dialect %d: %v", text, dialect, parsed.Problems)
			}
		}
	}
}
