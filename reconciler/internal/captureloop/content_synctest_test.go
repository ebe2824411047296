package captureloop_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// A decision is made about one capture file, but must still apply when a later read writes the same rows to a file
// with different bytes.
func TestDecisionsHoldForTheSameRowsInOtherBytes(t *testing.T) {
	rewrites := map[string]struct{ wasVersion2, version2, recompress bool }{
		"another compression": {recompress: true},
		"the newer layout":    {version2: true},
		"both, in version 2":  {wasVersion2: true, version2: true, recompress: true},
		"the older layout":    {wasVersion2: true},
	}
	decisions := map[string]func(c *cluster, rewrite func()){
		"published rows need no approval": func(c *cluster, rewrite func()) {
			c.deployAll(version{capture: alwaysApproved})
			rewrite()
			c.loadAndTake("a", places(100))
			c.want("a", 100, -1)
		},
		"rejected rows are not proposed again": func(c *cluster, rewrite func()) {
			c.loadAndTake("a", places(40))
			c.reject("a")
			rewrite()
			time.Sleep(5 * time.Minute)
			c.want("a", 100, -1)
		},
		"published rows end a rejection": func(c *cluster, rewrite func()) {
			c.loadAndTake("a", places(40))
			c.reject("a")
			rewrite()
			c.loadAndTake("a", places(100))
			c.loadAndTake("a", places(101))
			c.want("a", 101, -1)
		},
		"waiting rows keep their approvals": func(c *cluster, rewrite func()) {
			c.loadAndTake("a", places(40))
			c.approve("a", "ann")
			rewrite()
			c.loadAndTake("a", places(40))
			c.approve("a", "bob")
			c.want("a", 40, -1)
		},
		"removed rows are refused": func(c *cluster, rewrite func()) {
			c.removeFirstCapture()
			rewrite()
			c.loadAndTake("a", places(100))
			c.want("a", 99, -1)
			if got := c.table("a").AnswerError; !strings.Contains(got, "was removed by ann") {
				c.t.Errorf("the read failed with %q", got)
			}
		},
		"a rollback goes to other rows": func(c *cluster, rewrite func()) {
			for _, count := range []int{101, 102} {
				c.loadAndTake("a", places(count))
			}
			rewrite()
			c.loadAndTake("a", places(101))
			c.rollBackRows("a")
			c.rollBackRows("a")
			c.want("a", 100, -1)
		},
		"the same rows finish an erasure": func(c *cluster, rewrite func()) {
			rewrite()
			c.must(c.erase("a").Err())
			c.settle()
			if c.store.State().Erased(c.published("a")) {
				c.t.Error("the erasure is open")
			}
		},
	}
	for name, decide := range decisions {
		for how, r := range rewrites {
			t.Run(name+"/"+how, func(t *testing.T) {
				inCluster(t, func(c *cluster) {
					c.db.locked(func() { c.db.version2 = r.wasVersion2 })
					c.deployAll(version{capture: `{"every": "1m"}`})
					decide(c, func() {
						c.db.locked(func() {
							c.db.version2 = r.version2
							c.db.recompress = r.recompress
						})
					})
				})
			})
		}
	}
}

// removeFirstCapture publishes places(99) in table "a" in place of places(100), and then removes the file of the old capture.
func (c *cluster) removeFirstCapture() {
	c.t.Helper()
	removed := c.published("a").SHA256
	c.loadAndTake("a", places(99))
	c.must(c.ask("ann", &pb.RemoveData{Sha256: removed, Reason: "personal data"}).Err())
}

// upgradeFrom runs test once for each earlier format that has captures. The upgrade function that it passes to test enables the
// newest format, and also changes the compression level of later reads.
func upgradeFrom(t *testing.T, test func(c *cluster, upgrade func())) {
	t.Helper()
	for _, earlier := range []uint32{format.Captures, format.Erasures} {
		inClusterWith(t, setup{format: earlier}, func(c *cluster) {
			c.db.load("b", places(90))
			c.deployAll(version{})
			test(c, func() {
				c.db.locked(func() { c.db.recompress = true })
				c.finishUpgrade()
				c.settle()
			})
		})
	}
}

func TestUpgradeHoldsNoLoadAndPublishesNothing(t *testing.T) {
	upgradeFrom(t, func(c *cluster, upgrade func()) {
		before := c.published("a").ID
		upgrade()
		c.loadAndTake("a", places(100))
		if now := c.published("a"); now.ID != before || len(now.BaseTables) == 0 {
			t.Errorf("the same rows are served from %s with the base tables %q, want %s", now.ID, now.BaseTables, before)
		}
		c.loadAndTake("a", places(101))
		c.loadAndTake("b", places(91))
		c.want("a", 101, -1)
		c.want("b", 91, -1)
	})
}

func TestRemovalOfAnEarlierReleaseHoldsOneChangedCapture(t *testing.T) {
	upgradeFrom(t, func(c *cluster, upgrade func()) {
		c.removeFirstCapture()
		upgrade()
		c.loadAndTake("a", places(99))
		c.loadAndTake("b", places(91))
		c.want("a", 99, -1)
		c.want("b", 91, -1)

		c.loadAndTake("a", places(100))
		c.want("a", 99, 100)
		if got := c.waiting("a").ApprovalReasons; !slices.Equal(got, []string{"after_removal"}) {
			t.Errorf("the capture waits because of %q", got)
		}
		c.approve("a", "ann", "bob")
		c.loadAndTake("a", places(101))
		c.want("a", 101, -1)
	})
}

func TestRemovalAfterTheUpgradeKnowsTheRowsOfAnEarlierCapture(t *testing.T) {
	upgradeFrom(t, func(c *cluster, upgrade func()) {
		upgrade()
		c.removeFirstCapture()
		c.loadAndTake("a", places(100))
		c.want("a", 99, -1)
		c.loadAndTake("a", places(98))
		c.want("a", 98, -1)
	})
}

// I27: the layer has already been removed at the time of the upgrade, so its table can be identified only from a retained version.
func TestRollbackOfAnEarlierReleaseOutlivesItsLayer(t *testing.T) {
	upgradeFrom(t, func(c *cluster, upgrade func()) {
		refusals()["after_rollback"](c)
		c.deployAll(version{removed: true})
		upgrade()
		c.deployAll(version{removed: true})
		c.wantHeld(version{aliased: true, renamed: true, role: "staff"}, "a", "after_rollback")
	})
}

// I30: the table's record was dropped before the upgrade, so only the backup still has it.
func TestRestoreOfAForgottenTableReadsItAgain(t *testing.T) {
	upgradeFrom(t, func(c *cluster, upgrade func()) {
		backup := c.backup()
		c.deployAll(version{removed: true}, version{removed: true})
		upgrade()
		c.db.load("a", withoutPerson())
		c.must(c.restore(backup).Err())
		c.settle()
		c.want("a", 99, -1)
	})
}

// I30: a capture from before format 9 has no base tables, so it could be a view of the erased table.
func TestErasureCoversTheOlderCapturesOfItsDatabase(t *testing.T) {
	upgradeFrom(t, func(c *cluster, upgrade func()) {
		c.db.load("b", withoutPerson()[:90])
		c.deployAll(version{role: "web"})
		c.in(staging).deployAll(version{withView: true, removed: true, role: "guest"})
		upgrade()
		c.loadAndTake("a", withoutPerson())
		c.must(c.erase("a").Err())
		c.settle()
		c.wantForgotten()
	})
}

func TestDefinitionChangesWithItsEffects(t *testing.T) {
	inClusterWith(t, setup{format: format.Erasures}, func(c *cluster) {
		c.deployAll(version{})
		c.finishUpgrade()
		c.loadAndTake("a", places(100)) // it records more than the capture had
		c.db.locked(func() { c.db.effects = "the reader bypasses the policies" })
		c.loadAndTake("a", places(101))
		c.want("a", 100, 101)
	})
}

func TestLockedDefinitionHoldsOnlyAChangedOne(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.db.locked(func() { c.db.lockedBelow = true })
		c.deployAll(version{})
		c.loadAndTake("a", places(101))
		c.want("a", 101, -1)
		c.db.locked(func() { c.db.definition = "another view" })
		c.loadAndTake("a", places(102))
		if waiting := c.waiting("a"); waiting == nil || waiting.State != fsm.CaptureAwaitingApproval {
			t.Errorf("the capture is %+v", waiting)
		}
	})
}
