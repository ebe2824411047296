package leader

import (
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/platform/scheduler"
)

func TestOnlyALongTransferCostsALogEntry(t *testing.T) {
	for _, test := range []struct {
		step  string
		after time.Duration
		due   bool
	}{
		{scheduler.StepFetch, 100 * time.Millisecond, false},
		{scheduler.StepFetch, time.Second, true},
		{fsm.StepTransfer, 3 * time.Second, false},
		{fsm.StepTransfer, 6 * time.Second, true},
	} {
		p := &Decider{busySince: map[string]time.Duration{"dev": time.Minute}}
		work := fsm.Planning{Commit: "c1", Step: test.step}
		if due := p.planningIsDue(&fsm.Environment{Name: "dev"}, work, time.Minute+test.after); due != test.due {
			t.Errorf("%s after %s: due is %t", test.step, test.after, due)
		}
	}
}
