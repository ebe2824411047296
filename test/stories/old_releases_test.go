//go:build oldreleases

package stories

import (
	"fmt"
	"strings"
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// A cluster of the third format keeps what waits through an upgrade, with its approvals, and names a feed that would stop.
func TestUpgradeKeepsWhatWaits(t *testing.T) {
	t.Parallel()
	s := newStory(t, 1, harness.Options{Program: released.Binary(t, released.Third)})
	s.healthyFor = "01:00:00"
	s.begin(policy{Always: true, Gate: true, Approvers: 2})
	approved := s.pushed(func(layers map[string]*layer) { delete(layers, "wells") })
	s.approve()
	var half *pb.Deployment
	for i := range 3 {
		half = s.pushed(titled("roads", fmt.Sprint("Roads ", i)))
	}
	s.CLI("deployment", "approve", half.GetId(), "--approver", "ana").Expect(t, 0)
	for _, n := range s.Nodes {
		n.Stop()
		n.Use(harness.Binary(t))
		n.Start()
		n.AwaitReady()
	}
	says(t, s.CLI("status"), 0, "does not finish automatically", "feeds: [roads]")
	harness.Eventually(t, harness.StartWithin, func() error {
		if r := s.CLI("cluster", "finish-upgrade"); r.Code != 0 || !strings.Contains(r.Err, "feeds: [roads]") {
			return fmt.Errorf("%s", r.Err)
		}
		return nil
	})
	harness.Eventually(t, harness.DeployWithin, func() error {
		got, want := "", approved.GetId()+" 2 [wells]; "+half.GetId()+" 1 [roads wells]; "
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
