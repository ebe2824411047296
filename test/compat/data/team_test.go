//go:build linux

package data_test

import (
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/test/compat/data"
)

// The decisions that 0.11.0 stored keep their effect once the upgrade is finished. The expected values come from
// test/compat/record/team.go.
func TestTeamOfTheReleasedBuildContinues(t *testing.T) {
	t.Parallel()
	c := data.Open(t, data.Team)
	c.Nodes[0].Start()
	c.AwaitReady()
	c.AwaitHealthy()
	c.CLI("cluster", "finish-upgrade").Expect(t, 0)
	wantFeatures(t, c, "kiosks", 40)
	status := c.CLI("status").Out
	for _, want := range []string{"an incident", "a migration", "honua deployment approve staging-"} {
		if !strings.Contains(status, want) {
			t.Errorf("the status lacks %q:\n%s", want, status)
		}
	}

	c.CLI("deployment", "approve", c.ReplicatedState().Environment("staging").CurrentID, "--approver", "reviewer").Expect(t, 0)
	c.AwaitServed("staging", c.Repo.Git("rev-list", "--max-parents=0", "HEAD"))

	c.CLI("environment", "resume", "development", "--approver", "pipeline").Expect(t, 0)
	if pause := c.ReplicatedState().Environment("development").Pause; pause == nil || pause.Actor != "admin" {
		t.Fatalf("after the pipeline's resume, the pause is %+v, want the admin's", pause)
	}

	// The next deployment reads the polygon across 180° in this build's dialect.
	c.Repo.Write("environments/common/shared-config.yaml", "ResponseCaching:\n  MaxAgeSeconds: 30\n")
	next := c.Repo.Commit("Cache responses")
	c.CLI("environment", "sync", "production").Expect(t, 0)
	c.CLI("deployment", "approve", "-e", "production", "--commit", next, "--approver", "reviewer").Expect(t, 0)
	c.AwaitServed("production", next)
	response, err := c.Nodes[0].Get(t.Context(), "/environments/production/ogc/collections/zones/items/2")
	if err != nil {
		t.Fatal(err)
	}
	var zone struct {
		Geometry struct{ Coordinates [][][][2]float64 }
	}
	if err := response.Decode(&zone); err != nil || len(zone.Geometry.Coordinates) != 2 {
		t.Errorf("want one part on each side of 180°: %v %.300s", err, response.Body)
	}
}

// Tests rely on the recorded pauses and rollback requests, so one that expires would fail them on some later date.
func TestRecordedPausesAndRollbackRequestsDoNotExpire(t *testing.T) {
	horizon, err := time.Parse(time.RFC3339, data.PauseEnd)
	if err != nil {
		t.Fatal(err)
	}
	expires := func(at int64) bool { return at != 0 && at < horizon.UnixMilli() }
	for _, name := range data.Clusters() {
		for environment := range recordedState(t, name).Environments() {
			if pause := environment.Pause; pause != nil && expires(pause.Until) {
				t.Errorf("%s: the pause of %s expires", name, environment.Name)
			}
			if operation := environment.Operation; operation != nil && expires(operation.Deadline) {
				t.Errorf("%s: the operation of %s expires", name, environment.Name)
			}
		}
	}
}
