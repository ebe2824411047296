package check

import (
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/test/chaos/history"
)

// gateTests checks that each result on record is one that CI reported, and that no deployment passed its gate while none of them
// was a pass, unless a person accepted that. The simulator and the incidents judge single layers.
func gateTests(v *Verdict, e *Evidence) {
	asked := map[string]history.Call{}
	for _, c := range e.Calls {
		asked[c.RequestID] = c
	}
	state := e.State()
	accepted := map[string]bool{}
	hasPass := false
	for r := range state.Audit(0) {
		switch r.Action {
		case primary[history.PassTest], primary[history.FailTest]:
			if c := asked[r.RequestID]; primary[c.Kind] != r.Action || c.Deployment != r.Object {
				v.fail("gates", "%s of %s is on record with a request that was %s of %s", r.Action, r.Object, c.Kind, c.Deployment)
			}
			hasPass = hasPass || r.Action == primary[history.PassTest]
		case primary[history.Approve]:
			accepted[r.Object] = accepted[r.Object] || strings.Contains(r.Detail, "untested:")
		case "environment.activate":
			isGated := r.Environment == history.GatedEnvironment && r.Reason == fsm.Deploy.String()
			if isGated && !hasPass && !accepted[r.Object] {
				v.fail("gates", "%s was activated before any test had passed, and nobody accepted that", r.Object)
			}
		}
	}
}
