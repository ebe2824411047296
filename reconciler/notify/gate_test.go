package notify

import (
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestApprovalSaysWhatWasNotTried(t *testing.T) {
	roads := []string{"roads"}
	for name, test := range map[string]struct {
		evidence *fsm.Evidence
		waits    bool
		warnings string
	}{
		"not weighed": {nil, true, "staging has not served this commit so far"},
		"on its way":  {&fsm.Evidence{Untried: roads}, true, "not tried in staging: roads; staging has not served this commit so far"},
		"not tried":   {&fsm.Evidence{Since: 1, Tried: []string{"lakes"}, Untried: roads}, false, "not tried in staging: roads"},
		"refused":     {&fsm.Evidence{Rejected: roads}, false, "rolled back or refused in staging: roads"},
		"tried":       {&fsm.Evidence{Since: 1, Tried: roads}, false, ""},
	} {
		r := newRig(t, &pb.NotificationValue{Name: "hook", Type: "webhook", Url: "${URL}"})
		id := r.approval()
		state := r.Store().State()
		d := state.Deployment(id) // only this test has the record
		d.Base = &fsm.Base{}
		d.Evidence = test.evidence
		d.Policy = &fsm.Policy{After: &fsm.Gate{Environment: "staging"}}
		for age, waits := range map[time.Duration]bool{time.Second: test.waits, maxEvidenceWait: false, -time.Hour: false} {
			if step := Decide(state, "hook", r.undelivered("hook")[0].At+age.Milliseconds(), nil); (step.Action == Rest) != waits || (step.Wait > 0) != waits {
				t.Errorf("%s, after %v: %+v", name, age, step)
			}
		}
		all := r.server(ok(""))
		r.send("hook")
		_, said, _ := strings.Cut((*all)[0].body, `"warnings":"`)
		said, _, _ = strings.Cut(said, `"`)
		if said != test.warnings {
			t.Errorf("%s: %q", name, said)
		}
	}
}
