package parser

import (
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
)

func TestYAMLErrorsNamePastedCharacters(t *testing.T) {
	for text, want := range map[string]string{
		"services:\n\t- id: a\n":                         "line 2 is indented with a tab",
		"services:\n\u00a0\u00a0- id: a\n    title: b\n": "line 2 has a no-break space",
		"id:\u00a0a\ntitle: b\n":                         "line 1 has a no-break space",
		"```yaml\nservices: []\n```\n":                   "line 1 is a Markdown code fence",
		"services: []\r\n```\r\n":                        "line 2 is a Markdown code fence",
	} {
		if _, _, err := convertYAML([]byte(text)); err == nil || !strings.Contains(err.message, want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

// Such a key is valid YAML, and ignoring it would publish a private layer.
func TestKeyIndentedWithNoBreakSpacesIsRefused(t *testing.T) {
	files := layerFile(`, "\u00a0\u00a0\u00a0\u00a0access": "private"`)
	parsed := ParseIn(model.NewestDialect, "production", files)
	if parsed.Model != nil || !strings.Contains(fmt.Sprint(parsed.Problems), "no-break space") {
		t.Errorf("got %v", parsed.Problems)
	}
	if ParseIn(model.Dialect(6), "production", files).Model == nil {
		t.Error("a version of dialect 6 is no longer readable")
	}
}
