//go:build slow

package acceptance

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// A follower that is still importing at the deadline is skipped, is named by `honua status`, and catches up. Until then
// further deployments neither wait for it nor restart its import. `environment wait` waits for it as long as it is ready,
// and only the default environment affects readiness (I23).
func TestSlowFollowerIsSkipped(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]slowFollowerCase{
		"in the default environment": {defaultEnvironment: development, readiness: http.StatusServiceUnavailable, waitExitCode: 0},
		"in another environment":     {defaultEnvironment: production, readiness: http.StatusOK, waitExitCode: 3},
	} {
		t.Run(name, test.run)
	}
}

// slowFollowerCase holds the cluster's default environment, and the expected HTTP status and exit code while the follower lags.
type slowFollowerCase struct {
	defaultEnvironment string
	readiness          int
	waitExitCode       int
}

func (test slowFollowerCase) run(t *testing.T) {
	t.Parallel()
	impatient := unattended()
	impatient["StagingTimeout"] = "00:00:06"
	c := startUnattended(t, harness.Options{
		Policies: map[string]harness.Section{development: impatient, production: unattended()},
		Adjust: func(_ *harness.Node, settings harness.Section) {
			settings["Api"].(harness.Section)["DefaultEnvironment"] = test.defaultEnvironment
		},
	})
	follower := c.Others(c.Leader())[0]
	commit, hold := commitHeld(t, c, follower, "Como")
	nudging, stop := context.WithCancel(t.Context())
	var nudger sync.WaitGroup
	defer wait.Done(t, nudger.Wait)
	defer stop()
	nudger.Go(func() {
		for harness.Pause(nudging, time.Second) {
			hold.Nudge()
		}
	})
	d := await(t, c, development, commit, complete, failed)
	stop()
	wait.Done(t, nudger.Wait)
	if d.GetState() != complete {
		t.Fatalf("beside a slow follower: %v", d)
	}
	awaitCity(t, development, "Como", c.Others(follower)...)
	awaitCity(t, development, "Aosta", follower)
	awaitStatusLine(t, c, follower.ID, "catching up")

	child := hold.Await()
	for i := range 3 { // the import is stuck now, so a deployment that waited for it would fail
		commit = c.Repo.SetTitle(development, fmt.Sprint("Cities ", i))
		if d := await(t, c, development, commit, complete, failed); d.GetState() != complete {
			t.Fatalf("beside a follower that was skipped: %v", d)
		}
	}
	follower.AwaitReadiness(t, harness.DeployWithin, test.readiness)
	// An outdated node becomes unready after five seconds. Wait longer, to show that a ready follower stays ready.
	r := c.CLI("environment", "wait", development, "--commit", commit, "--timeout", "6s").Expect(t, test.waitExitCode)
	if !strings.Contains(r.Err, follower.ID) {
		t.Errorf("wait does not name the follower: %s", r.Err)
	}
	if !child.Running() {
		t.Error("a small deployment has cancelled the import")
	}

	hold.Release()
	awaitCity(t, development, "Como", follower)
	follower.AwaitReady()
	awaitStatusLine(t, c, development, "Healthy", " Synced")
	c.CheckJournals(development)
}
