package registry

import (
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
)

func TestOutageStopsARollbackOnlyIfThatWouldBreakAWorkingLayer(t *testing.T) {
	for name, test := range map[string]struct {
		served           model.DataSource
		narrowed         []string
		deploys, refused bool
	}{
		"it fails today too":          {served: fakeSourceOf("roads", "unreachable")},
		"it is not served today":      {served: fakeSourceOf("wells", "working")},
		"it works today":              {served: fakeSourceOf("roads", "working"), refused: true},
		"it works, but is narrowed":   {served: fakeSourceOf("roads", "working"), narrowed: []string{"roads"}},
		"a deployment is no rollback": {served: fakeSourceOf("roads", "unreachable"), deploys: true, refused: true},
	} {
		r, _ := newTestRegistry(t, &fakeDriver{}, nil)
		r.Swap("production", mustBuild(t, r, "served", Structural, testModel(test.served)))
		target := testModel(fakeSourceOf("roads", "unreachable"))
		target.Services[0].Layers[0].Table = "other"
		c, problems := r.Build(t.Context(), BuildInput{
			Environment: "production", Digest: "target", Model: target, Checks: Strict, OnlyChanged: true,
			Rollback: !test.deploys, Narrowed: test.narrowed,
		})
		if (c == nil) != test.refused || len(problems) != 1 {
			t.Errorf("%s: %v", name, problems)
		}
		if c != nil {
			r.Swap("production", c)
			if verified, _ := r.ProbeLayers(t.Context(), "production", ProbeStaged); verified[0].PassedAtStaging {
				t.Errorf("%s: the verification would fail: %+v", name, verified)
			}
		}
		mustClose(t, r)
	}
}
