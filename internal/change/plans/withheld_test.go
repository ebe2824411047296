package plans

import (
	"fmt"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/modeltest"
)

func nameAndPhone(*model.DataSource, *model.Layer) ([]string, bool) {
	return []string{"name", "phone"}, true
}

// I40
func TestGoingBackWithholdsWhatReadersCannotSeeOfTheSameSource(t *testing.T) {
	for name, test := range map[string]struct{ target, seen, want string }{
		"a filter":            {"x h=1", "x h=1 where a = 1", "[{x []}]"},
		"a column less":       {"x h=1 name,phone", "x h=1 name", "[{x [phone]}]"},
		"a first list":        {"x h=1", "x h=1 name", "[{x [phone]}]"},
		"a removed layer":     {"x h=1; y g=2", "x h=1", "[{y []}]"},
		"a renamed layer":     {"x h=1", "y h=1", "[]"},
		"another table":       {"x db:homes", "x db:houses", "[]"},
		"more rows":           {"x h=1 name where a = 1", "x h=1", "[]"},
		"a new export":        {"x h=1", "x h=2", "[]"},
		"one with fewer rows": {"x h=1", "x h=2 where a = 1", "[{x []}]"},
	} {
		if got := fmt.Sprint(WithheldFrom(modeltest.FromText(test.target), modeltest.FromText(test.seen), nameAndPhone)); got != test.want {
			t.Errorf("%s: got %s, want %s", name, got, test.want)
		}
	}
	target := connected("x db:homes name,phone", "Host=a")
	if got := WithheldFrom(target, connected("x db:homes name,phone", "Host=b"), nameAndPhone); len(got) > 0 {
		t.Errorf("another host withholds %v", got)
	}
	if got := fmt.Sprint(WithheldFrom(target, connected("x db:homes name", "Host=b"), nameAndPhone)); got != "[{x [phone]}]" {
		t.Errorf("a column less on another host withholds %s", got)
	}
}

// I40: not checked is not passed.
func TestLayerWhoseColumnsAreUnknownStaysPrivate(t *testing.T) {
	unknown := func(*model.DataSource, *model.Layer) ([]string, bool) { return nil, false }
	if got := fmt.Sprint(WithheldFrom(modeltest.FromText("x h=1"), modeltest.FromText("x h=1 name"), unknown)); got != "[{x []}]" {
		t.Errorf("got %s", got)
	}
}
