package leader

import (
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/prototest"
)

func TestFaultIsThatOfTheBranchIfAllItsEnvironmentsHaveIt(t *testing.T) {
	r := newRig(t)
	r.follow(map[string]string{"next": "main", "prod": "main"})
	for name, want := range map[string]string{"prod": `environment: "prod"`, "": `branch: "main"`} {
		for env := range r.store.State().Environments() {
			env.PollErrorCode = ""
			env.PollError = "it broke"
			if name == "" || name == env.Name {
				env.PollErrorCode = "cut"
			}
		}
		prototest.Equal(t, r.decide().Proposals[0].Payload, `record_fault { %s code: "cut" detail: "it broke" }`, want)
	}
}
