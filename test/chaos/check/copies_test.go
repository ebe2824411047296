package check

import (
	"testing"

	"github.com/honua-io/honua-gitops/test/chaos/history"
)

// I31: the check must report a download that is incomplete, or that mixes two editions (states of the layer's
// features). Two downloads may differ if they are of different editions, or if one was fetched as pages and the other
// as byte ranges.
func TestCopiesOfOneEditionMustBeEqualAndWhole(t *testing.T) {
	first := history.Copy{Method: "pages", Editions: []string{"a"}, SHA256: "1"}
	for name, test := range map[string]struct {
		second   history.Copy
		findings int
	}{
		"the same":        {first, 0},
		"another edition": {history.Copy{Method: "pages", Editions: []string{"b"}, SHA256: "2"}, 0},
		"another method":  {history.Copy{Method: "ranges", Editions: []string{"a"}, SHA256: "2"}, 0},
		"other features":  {history.Copy{Method: "pages", Editions: []string{"a"}, SHA256: "2"}, 1},
		"two editions":    {history.Copy{Method: "pages", Editions: []string{"a", "b"}, SHA256: "1"}, 1},
		"no edition":      {history.Copy{Method: "pages", Editions: []string{""}}, 1},
		"incomplete":      {history.Copy{Method: "pages", Editions: []string{"b"}, Announced: "9 features", Received: "8 features"}, 1},
	} {
		v := &Verdict{}
		copies(v, &Evidence{Calls: []history.Call{{Kind: history.CopyTable, Copy: &first}, {Kind: history.CopyTable, Copy: &test.second}}})
		if len(v.Findings) != test.findings {
			t.Errorf("%s: %v", name, v.Findings)
		}
	}
}
