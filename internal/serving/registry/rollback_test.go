package registry

import (
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
)

func TestOutageStopsARollbackOnlyIfThatWouldBreakAWorkingLayer(t *testing.T) {
	for name, test := range map[string]struct {
		served                    model.DataSource
		narrows, deploys, refused bool
	}{
		"it fails today too":          {served: fakeSourceOf("roads", "unreachable")},
		"it is not served today":      {served: fakeSourceOf("wells", "working")},
		"it works today":              {served: fakeSourceOf("roads", "working"), refused: true},
		"it works, but is narrowed":   {served: fakeSourceOf("roads", "working"), narrows: true},
		"a deployment is no rollback": {served: fakeSourceOf("roads", "unreachable"), deploys: true, refused: true},
	} {
		r, _ := newTestRegistry(t, &fakeDriver{}, nil)
		served := testModel(test.served)
		served.Services[0].Layers[0].Filter = "lanes > 1"
		r.Swap("production", mustBuild(t, r, "served", Structural, served))
		target := testModel(fakeSourceOf("roads", "unreachable"))
		if test.narrows {
			target.Services[0].Layers[0].Filter = "lanes > 2"
		}
		in := BuildInput{Environment: "production", Digest: "target", Model: target, Checks: Strict, OnlyChanged: true}
		if !test.deploys {
			in.RollbackFrom = served
		}
		c, problems := r.Build(t.Context(), in)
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
