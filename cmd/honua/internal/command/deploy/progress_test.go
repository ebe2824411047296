package deploy

import (
	"testing"

	"github.com/honua-io/honua-gitops/cmd/honua/view"
)

func TestNoNodeIsShownAsStagingAfterTheActivation(t *testing.T) {
	for state, want := range map[string]string{"Applying": "  replica staging", "Completed": "  replica activating"} {
		d := view.Deployment{State: state, ActivationIndex: 2, Nodes: []view.Progress{{NodeID: "replica", ServedIndex: 1}}}
		if got := progressLines(d)[1]; got != want {
			t.Errorf("%s: %q, want %q", state, got, want)
		}
	}
}
