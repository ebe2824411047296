package planning

import (
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/parser"
)

// I39. A rollback goes from wrong to good, and a later commit brings next.
func TestWhichChangesAHoldStops(t *testing.T) {
	for name, test := range map[string]struct{ good, wrong, next, want, wantWithAuto string }{
		"the data return":                     {"a:1 b:1", "a:2 b:1", "a:2 b:3", "a", "a"},
		"the data return under another title": {"a:1", "a:2", "a:2:Other", "a", "a"},
		"the data of two layers return":       {"a:1 b:1", "a:2 b:2", "a:2 b:2", "a b", "a b"},
		"new data":                            {"a:1", "a:2", "a:3", "a", ""},
		"new data keep the title":             {"a:1", "a:2:Wrong", "a:3:Wrong", "a", "a"},
		"the access returns":                  {"a:1", "a:1:Title:private", "a:1:Title:private", "a", "a"},
		"a new layer gets new data":           {"b:1", "a:2 b:1", "a:3 b:1", "a", "a"},
		"a removal returns":                   {"a:1 b:1", "b:1", "b:2", "a", "a"},
		"another layer gets the same data":    {"a:1 b:1", "a:2 b:1", "a:1 b:2", "", ""},
	} {
		good := withLayers(t, test.good)
		for auto, want := range map[bool]string{false: test.want, true: test.wantWithAuto} {
			var stopped []string
			for _, change := range fsm.LayerChangesOf(LayerChanges(good, withLayers(t, test.next))) {
				if slices.ContainsFunc(fsm.LayerChangesOf(LayerChanges(good, withLayers(t, test.wrong))), func(refused fsm.LayerChange) bool {
					return (&fsm.LayerHold{Change: refused}).Stops(change, &fsm.Policy{ApproveAfterRollback: !auto})
				}) {
					stopped = append(stopped, change.Name)
				}
			}
			if got := strings.Join(stopped, " "); got != want {
				t.Errorf("%s, auto is %t: the hold stops %q, want %q", name, auto, got, want)
			}
		}
	}
}

// I39
func TestSettingsAndPolicyCountAsLayers(t *testing.T) {
	settings := parser.File{Path: parser.AppSettingsPath("production"), Content: []byte(`{"ResponseCaching":{"MaxAgeSeconds":30}}`)}
	readme := parser.File{Path: "environments/common/README.md", Content: []byte("text")}
	next := withLayers(t, "a:1", settings, readme)
	next.Policy = []byte("{}")
	var names []string
	for _, change := range LayerChanges(withLayers(t, "a:1"), next) {
		names = append(names, change.GetName())
	}
	if !slices.Equal(names, []string{"the policy", "the settings"}) {
		t.Errorf("got %q", names)
	}
}

// I21
func TestCompareWithHead(t *testing.T) {
	for name, test := range map[string]struct{ served, waiting, head, differing, reverted string }{
		"behind another commit":  {"a:1 b:1", "a:2 b:1", "a:1 b:2", "a", "a"},
		"another layer changes":  {"a:1 b:1", "a:2 b:1", "a:2 b:2", "", ""},
		"newer data":             {"a:1", "a:2", "a:3", "a", ""},
		"access":                 {"a:1 b:1", "a:1:Title:private b:1", "a:1 b:2", "a", "a"},
		"a new layer":            {"b:1", "a:1 b:1", "b:2", "a", "a"},
		"a removed layer":        {"a:1 b:1", "b:1", "a:1 b:2", "a", "a"},
		"new data of a feed":     {"feed:1", "feed:2", "feed:3", "", ""},
		"a new title for a feed": {"feed:1", "feed:2", "feed:3:Other", "feed", ""},
	} {
		got := CompareWithHead(withLayers(t, test.served), withLayers(t, test.waiting), withLayers(t, test.head), FeedRule{Feeds: []string{"feed"}})
		if strings.Join(got.Layers, " ") != test.differing || strings.Join(got.Reverted, " ") != test.reverted {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

func TestHeadCarriesARefusalUntilItIsFixed(t *testing.T) {
	for head, want := range map[string]string{
		"a:2 b:1:Wrong": "a b", "a:2:Other b:2": "a", "a:3 b:2:Wrong": "b", "a:3 b:1:Fixed": "", "a:1 b:1": "",
	} {
		got := carriedParts(withLayers(t, "a:1 b:1"), withLayers(t, "a:2 b:1:Wrong"), withLayers(t, head))
		if strings.Join(got, " ") != want {
			t.Errorf("%s carries %q, want %q", head, got, want)
		}
	}
}
