package webhook

import (
	"slices"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/syntax/tagrange"
)

func TestPushedTags(t *testing.T) {
	followed := tagrange.AsBranch("1.x")
	for tag, want := range map[string][]string{"v1.10.0": {followed}, "v2.0.0": nil, "main": nil} {
		ref := `"refs/tags/` + tag + `"`
		for _, d := range []delivery{
			githubDelivery(`{"ref":` + ref + `}`), githubDelivery(`{"deleted":true,"ref":` + ref + `}`), genericDelivery(`{"ref":` + ref + `}`),
			gitlabDelivery(`{"object_kind":"tag_push","ref":`+ref+`}`).with("X-Gitlab-Event", "Tag Push Hook"),
			cloudDelivery(`{"push":{"changes":[{"new":{"type":"tag","name":"` + tag + `"}}]}}`),
			centerDelivery(`{"changes":[{"type":"ADD","ref":{"id":` + ref + `}}]}`),
		} {
			r := newRig(t, func(c *Config) { c.Branches = func() []string { return []string{"main", followed} } })
			r.cluster.Gate(followed, time.Minute)
			if _, got := r.send(d); !slices.Equal(got.Branches, want) || r.generation() != uint64(len(want)) {
				t.Errorf("%s: %+v", d.body, got)
			}
		}
	}
}
