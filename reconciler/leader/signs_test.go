package leader

import (
	"io"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/change/compare"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
)

// treesWith is treesOf with more members in the layer.
func treesWith(sha string, trees int, members string) *gitsync.Result {
	fetched := treesOf(sha, trees)
	for i, file := range fetched.Files {
		if strings.HasSuffix(file.Path, "metadata.json") {
			fetched.Files[i].Content = []byte(strings.Replace(string(file.Content), `"srid"`, members+`"srid"`, 1))
		}
	}
	return fetched
}

func compareInProcess(t *testing.T) Compare {
	return func(before, after *model.Model, open func(string) io.WriterTo) []plans.LayerData {
		return new(compare.Comparer).Models(t.Context(), before, after, open)
	}
}

func TestChecksOnTheLeader(t *testing.T) {
	const checks = `"checks": [{"count": {"min": 3}}],`
	for name, test := range map[string]struct {
		trees           int
		members, reason string
	}{
		"they hold":                 {3, checks, ""},
		"they fail":                 {2, checks, "check_failed"},
		"the layer is wrong anyway": {2, checks + `"idColumn": "none",`, "validation_failed"},
		"expectedChanges":           {3, `"expectedChanges": ["outliers"],`, ""},
	} {
		r := newRig(t)
		watcher := r.newWatcher()
		watcher.Compare = compareInProcess(t)
		c := find(t, watcher, r, treesWith("c1", test.trees, test.members), 1)
		if c.Code != "" || c.ReasonCode != test.reason || len(c.Warnings) > 0 {
			t.Errorf("%s: code %q, reason %q, problems %q, warnings %q", name, c.Code, c.ReasonCode, c.Problems, c.Warnings)
		}
	}
}
