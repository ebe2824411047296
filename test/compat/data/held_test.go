//go:build linux

package data_test

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/compat/data"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// The expected values in this file come from test/compat/record/held.go.

// The backup does not age, so this test also covers the deployment whose approval request expires.
func TestBackupOfHeldHasItsPolicyAndWaitingDeployments(t *testing.T) {
	state := recordedState(t, data.Held)
	production := state.Environment("production")
	waiting := map[string]*fsm.Deployment{}
	for _, id := range production.Waiting {
		waiting[state.Deployment(id).Message] = state.Deployment(id)
	}

	approved := waiting["Export the wells and the buses"]
	if approved == nil || approved.State != fsm.Pending || len(approved.Approvals) != 1 {
		t.Fatalf("the deployment of the wells is %+v, want a pending one with an approval", approved)
	}
	want := &fsm.Gate{Environment: "qa", HealthyFor: 1000, Feeds: "buses"}
	if diff := cmp.Diff(want, approved.Gate()); diff != "" {
		t.Errorf("the gate (-want +got):\n%s", diff)
	}

	stopped := waiting["Export the roads"]
	if stopped == nil || stopped.State != fsm.AwaitingApproval {
		t.Fatalf("the deployment of the roads is %+v, want one that awaits approval", stopped)
	}
	if !strings.HasPrefix(stopped.Held, "roads was put on hold in qa") {
		t.Errorf("the deployment of the roads is held because of %q, want the hold in qa", stopped.Held)
	}
}

// The holds, the closed gate and the approval that 0.13.0 stored keep their effect once the upgrade is finished.
func TestHeldOfTheReleasedBuildContinues(t *testing.T) {
	t.Parallel()
	c := data.Open(t, data.Held)
	// Under another path, the binary runs without --dev, which would make any environment public.
	c.Nodes[0].Use(filepath.Join(harness.Programs(t), "honua"))
	start(c)
	finishUpgrade(t, c)
	awaitLayerHolds(t, c, "production", "parks rejected by operator, dormant: true")
	awaitLayerHolds(t, c, "qa", "roads rolled_back by operator, dormant: false")

	public, err := data.Features(t.Context(), c.Nodes[0], []string{"qa"})
	if err != nil {
		t.Fatal(err)
	}
	schools, err := json.Marshal(public["qa/schools"].First)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{`"name":"Château","pupils":85`, `"coordinates":[7.4,45.8]`} {
		if !strings.Contains(string(schools), want) {
			t.Errorf("without credentials, qa serves %s from the workbook, want %s", schools, want)
		}
	}

	// A newer commit has changed the buses again. They are a feed, so the approval still counts.
	wells := c.Repo.Git("rev-parse", "HEAD^{/Export the wells and the buses}")
	c.CLI("environment", "resume", "production", "--approver", "operator").Expect(t, 0)
	c.CLI("environment", "sync", "production")
	c.AwaitServed("production", wells)

	// A new commit gets a deployment whose approval request cannot have expired.
	c.Repo.Write("environments/production/appsettings.json", `{"Ogc": {"DefaultLimit": 20}}`)
	next := c.Repo.Commit("Lengthen the pages")
	c.CLI("environment", "sync", "qa")
	c.CLI("environment", "sync", "production").Expect(t, 0)
	refused := c.CLI("deployment", "approve", "-e", "production", "--commit", next, "--approver", "reviewer", "--async").Expect(t, 1)
	if !strings.Contains(refused.Err, "roads would get content that was refused in qa") {
		t.Errorf("the approval is refused with %s", refused.Err)
	}
	deployments, err := c.Deployments("production")
	if err != nil {
		t.Fatal(err)
	}
	c.Accept(deployments[0].GetId(), "--commit", next, "--approver", "reviewer", "--async").Expect(t, 0)
	harness.Eventually(t, harness.DeployWithin, func() error {
		e, err := c.Environment("production")
		isStopped := func(d *pb.Deployment) bool {
			return d.GetCommit() == next && d.GetWaitingCode() == "gate_closed" && strings.Contains(d.GetWaitingFor(), "roads")
		}
		if err == nil && !slices.ContainsFunc(e.GetWaiting(), isStopped) {
			return fmt.Errorf("the hold on the roads does not close the gate: %v", e.GetWaiting())
		}
		return err
	})
}

func awaitLayerHolds(t *testing.T, c *harness.Cluster, environment string, want ...string) {
	t.Helper()
	harness.Eventually(t, harness.DeployWithin, func() error {
		e, err := c.Environment(environment)
		var got []string
		for _, h := range e.GetLayerHolds() {
			got = append(got, fmt.Sprintf("%s %s by %s, dormant: %t", h.GetLayer(), h.GetReason(), h.GetActor(), h.GetDormant()))
		}
		if err == nil && !slices.Equal(got, want) {
			return fmt.Errorf("the holds of %s are %q, want %q", environment, got, want)
		}
		return err
	})
}
