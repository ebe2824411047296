package stories

import (
	"fmt"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// Deployments that wait at a gate keep their places and their approvals through an upgrade from the latest release.
func TestUpgradeKeepsWhatWaits(t *testing.T) {
	t.Parallel()
	s := newStory(t, 1, harness.Options{Program: released.Binary(t, released.Newest)})
	s.healthyFor = "01:00:00"
	s.begin(policy{Always: true, Gate: true, Approvers: 2})
	approved := s.pushed(func(layers map[string]*layer) { delete(layers, "wells") })
	s.approve()
	half := s.pushed(titled("roads", "Streets"))
	s.CLI("deployment", "approve", half.GetId(), "--approver", "ana").Expect(t, 0)

	for _, n := range s.Nodes {
		n.Stop()
		n.Use(harness.Binary(t))
		n.Start()
		n.AwaitReady()
	}
	harness.Eventually(t, harness.StartWithin, func() error {
		if r := s.CLI("cluster", "finish-upgrade"); r.Code != 0 {
			return fmt.Errorf("%s", r.Err)
		}
		return nil
	})
	if enabled := s.ReplicatedState().Meta().Format; enabled != fsm.FormatVersion {
		t.Fatalf("the cluster has format %d, want %d", enabled, fsm.FormatVersion)
	}
	s.poll()

	want := approved.GetId() + " 2 [wells]; " + half.GetId() + " 1 [roads wells]; "
	harness.Eventually(t, harness.DeployWithin, func() error {
		got := ""
		for _, d := range s.await(production, false).GetWaiting() {
			got += fmt.Sprint(d.GetId(), " ", len(d.GetApprovals()), " ", d.GetGate().GetTried(), "; ")
		}
		if got != want {
			return fmt.Errorf("%s wait, want %s", got, want)
		}
		return nil
	})
	for _, d := range []*pb.Deployment{approved, half} {
		says(t, s.CLI("deployment", "approve", d.GetId(), "--override", "--reason", "the hour is over"), 0, "Completed")
	}
	s.AwaitEqualStates()
}
