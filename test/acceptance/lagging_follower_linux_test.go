//go:build slow

package acceptance

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/test/harness"
	"github.com/honua-io/honua-gitops/test/wait"
)

// A follower that is still importing at the deadline is skipped, is named by `honua status`, and catches up. Until then
// clients wait for it, further deployments do not, and they do not restart its import.
func TestSlowFollowerIsSkipped(t *testing.T) {
	t.Parallel()
	impatient := unattended()
	impatient["StagingTimeout"] = "00:00:06"
	c := startUnattended(t, harness.Options{Policies: map[string]harness.Section{development: impatient, production: unattended()}})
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
	if r := c.CLI("environment", "wait", development, "--commit", commit, "--timeout", "2s").Expect(t, 3); !strings.Contains(r.Err, follower.ID) {
		t.Errorf("wait does not name the follower: %s", r.Err)
	}
	if !child.Running() {
		t.Error("a small deployment has cancelled the import")
	}

	hold.Release()
	awaitCity(t, development, "Como", follower)
	awaitStatusLine(t, c, development, "Healthy", " Synced")
	c.CheckJournals(development)
}
