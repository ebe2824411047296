package plans

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model/modeltest"
)

func TestHiddenLayersAreThoseThatShowLessOfTheSameSource(t *testing.T) {
	for name, test := range map[string]struct{ served, later, want string }{
		"a filter":            {"x h=1", "x h=1 where a = 1", "x"},
		"a column less":       {"x h=1 name,phone", "x h=1 name", "x"},
		"a first list":        {"x h=1", "x h=1 name", "x"},
		"a removed layer":     {"x h=1; y g=2", "x h=1", "y"},
		"a renamed layer":     {"x h=1", "y h=1", ""},
		"another table":       {"x db:homes", "x db:houses", ""},
		"more rows":           {"x h=1 name where a = 1", "x h=1", ""},
		"a new export":        {"x h=1", "x h=2", ""},
		"one with fewer rows": {"x h=1", "x h=2 where a = 1", "x"},
	} {
		if got := strings.Join(HiddenLayers(modeltest.FromText(test.served), modeltest.FromText(test.later)), " "); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
	served := connected("x db:homes name,phone", "Host=a")
	if got := HiddenLayers(served, connected("x db:homes name,phone", "Host=b")); len(got) > 0 {
		t.Errorf("another host hides %q", got)
	}
	if got := HiddenLayers(served, connected("x db:homes name", "Host=b")); len(got) != 1 {
		t.Errorf("a column less on another host hides %q", got)
	}
}
