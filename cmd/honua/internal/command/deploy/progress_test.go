package deploy

import (
	"testing"

	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestNoNodeIsShownAsStagingAfterTheActivation(t *testing.T) {
	for state, want := range map[string]string{"Applying": "  replica staging", "Completed": "  replica activating"} {
		d := view.Deployment{State: state, ActivationIndex: 2, Nodes: []view.Progress{{NodeID: "replica", ServedIndex: 1}}}
		if got := progressLines(d)[1]; got != want {
			t.Errorf("%s: %q, want %q", state, got, want)
		}
	}
}

func TestRollbackShowsWhatItWaitsForInsteadOfItsNodes(t *testing.T) {
	const reason = "its capture of table gis:owners awaits approval: honua capture show production-10"
	e := &pb.Environment{Operation: &pb.Operation{Id: 7}, CurrentDeployment: &pb.Deployment{WaitingFor: reason}}
	if got := rollbackLines("rolling back", e, 7); len(got) != 2 || got[1] != "  waiting: "+reason {
		t.Errorf("got %q", got)
	}
}
