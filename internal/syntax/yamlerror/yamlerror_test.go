package yamlerror_test

import (
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/honua-io/honua-gitops/internal/syntax/yamlerror"
)

const layerFile = `# Stops
services:
  - id: transit
    title: Transit
    layers:
      - id: stops
        title: Stops
        geometryType: Point
        crs: [3460, 3832]
        attribution: "City of Suva"
        properties:
          - { name: code, type: string }
          - { name: line, type: integer }
          - { name: shelter, type: boolean }
        bbox: [
          177, -19,
          179, -16
        ]
        minZoom: 3
`

func locate(t *testing.T, content string) (line int, message string) {
	t.Helper()
	refusal := yaml.Unmarshal([]byte(content), new(yaml.Node))
	if refusal == nil {
		t.Fatalf("this has no syntax error:\n%s", content)
	}
	return yamlerror.Locate([]byte(content), refusal)
}

func TestLocateNamesTheLineOfTheMistake(t *testing.T) {
	for name, mistake := range map[string]struct {
		line     int
		old, new string
	}{
		"a key lacks a space":          {8, " geometryType", "geometryType"},
		"a key has a space too many":   {8, "geometryType", " geometryType"},
		"an item lacks a space":        {13, " - {", "- {"},
		"an item has a space too many": {14, "- {", " - {"},
		"the last key lacks a space":   {19, " minZoom", "minZoom"},
		"a tab":                        {8, "        ", "\t"},
		"no colon":                     {10, "attribution:", "attribution"},
		"a colon in a text":            {7, "Stops", "Stops: all"},
		"no closing quote":             {10, `Suva"`, "Suva"},
		"text after a quote":           {10, `Suva"`, `Suva" council`},
		"an unknown escape":            {10, "of", `\q`},
		"no closing bracket":           {9, "]", ""},
		"no closing brace":             {13, " }", ""},
		"no closing brace in the last": {14, " }", ""},
		"a wrong bracket":              {17, "-16", "-16}"},
		"an unknown alias":             {19, "3", "*zoom"},
		"a control character":          {10, "Suva", "Su\x01va"},
		"a C1 control character":       {10, "Suva", "Suva\u0092s"},
		"one without quotes":           {7, "Stops", "Stop\u0092s"},
	} {
		for _, ending := range []string{"\n", "\r\n"} {
			lines := strings.Split(layerFile, "\n")
			lines[mistake.line-1] = strings.Replace(lines[mistake.line-1], mistake.old, mistake.new, 1)
			line, message := locate(t, strings.Join(lines, ending))
			if line != mistake.line || strings.HasPrefix(message, "line") || strings.HasPrefix(message, "yaml") {
				t.Errorf("%s, with %q: line %d: %s; want line %d", name, ending, line, message, mistake.line)
			}
		}
	}
}

func TestLocateDoesNotBlameALineThatOnlyVersion4Refuses(t *testing.T) {
	lines := strings.Split(layerFile, "\n")
	lines = slices.Insert(lines, 1, `title: "Transit"#comment`)
	content := strings.Replace(strings.Join(lines, "\n"), "title: Stops", "title: Stops: all", 1)
	if line, message := locate(t, content); line != 8 {
		t.Errorf("line %d: %s; want line 8", line, message)
	}
}

func FuzzLocate(f *testing.F) {
	for _, seed := range []string{layerFile, "a: [", "a: 'b\n", "\xff\xfea\x00:\x00 \x00[\x00", "a:\r b\r- c", "a: b\n---\n]"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, content []byte) {
		if refusal := yaml.Unmarshal(content, new(yaml.Node)); refusal != nil {
			if line, message := yamlerror.Locate(content, refusal); line < 1 || message == "" {
				t.Errorf("line %d: %q", line, message)
			}
		}
	})
}
