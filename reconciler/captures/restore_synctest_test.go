package captures_test

import (
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
)

// I20, I27: if a backup was taken during a deployment, restoring it fails that deployment and releases its pending captures.
// A file that is shared with a published capture must remain.
func TestRestoreKeepsTheFileThatAPendingCaptureShares(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.db.load("a", visible(places(100), true))
		c.deploy(version{serial: 1, filtered: true, capture: `{}`})
		hash := c.store.State().Capture(c.table("a").Published()).SHA256
		c.commit(version{serial: 2, capture: `{}`}, false)
		c.advanceTo(fsm.Staging)
		if pending := c.waiting("a"); pending == nil || pending.SHA256 != hash {
			t.Fatalf("the deployment has the capture %+v, want one with the file %s", pending, hash)
		}

		c.must(c.restore(c.backup()).Err())

		if f := c.store.State().DataFile(hash); f == nil || f.Refs != 1 {
			t.Errorf("the file of the published capture is %+v, want one reference", f)
		}
	})
}

func TestDeploymentReadsItsTableAgainAtOnceAfterARestore(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.db.load("a", nil) // an empty table awaits approval
		c.commit(hourly(), false)
		backup := c.backup()
		c.settle()
		time.Sleep(time.Minute)
		if c.waiting("a") == nil {
			t.Fatal("no capture waits before the restore")
		}

		c.must(c.restore(backup).Err())
		c.settle()
		time.Sleep(time.Minute)

		if c.waiting("a") == nil {
			t.Error("the deployment has no capture a minute after the restore")
		}
	})
}

// advanceTo stops a deployment in a phase.
func (c *cluster) advanceTo(phase fsm.Phase) {
	c.t.Helper()
	for range 12 {
		c.advance(false)
		if op := c.environment().Operation; op != nil && op.Phase == phase {
			return
		}
		time.Sleep(500 * time.Millisecond)
	}
	c.t.Fatalf("no deployment reached the phase %s", phase)
}
