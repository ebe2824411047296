package leader

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
)

func TestPlanWarnsOfDataThatAnotherEnvironmentPublishes(t *testing.T) {
	for _, test := range []struct {
		active, next string
		warns        bool
	}{{"roads", "roads:private", true}, {"roads:private", "roads", true}, {"roads:private", "roads:private", false}} {
		r := newReviewRig(t, nil)
		r.push("c1", test.active)
		r.deploy()
		r.branch = append(r.branch, "c2")
		r.layers["c2"] = []string{test.next}
		warnings := r.watcher.Find(r.store.State(), r.env(), "c2", r.read).Candidate.plan.Warnings
		if all := strings.Join(warnings, "\n"); strings.Contains(all, "stage") != test.warns || len(warnings) > 1 {
			t.Errorf("%+v: %q", test, warnings)
		}
	}
}

func TestExposuresComeBeforeOtherWarnings(t *testing.T) {
	c := &Candidate{}
	c.warn(make([]model.Problem, 2*maxWarnings))
	c.warnFirst([]model.Problem{{Message: "exposed", Severity: model.Warning}})
	if c.Warnings[0] != "exposed" {
		t.Errorf("the first warning is %q", c.Warnings[0])
	}
}
