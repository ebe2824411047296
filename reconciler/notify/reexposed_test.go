package notify

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
)

func TestRollbackMessageNamesReexposedData(t *testing.T) {
	e := &fsm.Event{Kind: fsm.EventRolledBack, Environment: "production", RollbackTo: "earlier", Reexposed: "wells (rows)"}
	for _, events := range [][]*fsm.Event{{e}, {e, {Kind: fsm.EventPaused}}} {
		if m := compose("", events); !strings.Contains(m.text(), "Withdrawn data is visible again: wells (rows)") {
			t.Error(m.text())
		}
	}
}
