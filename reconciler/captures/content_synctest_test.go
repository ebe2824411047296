package captures_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// A decision about a capture, such as a rejection, must also apply to a later capture with the same rows, even if the
// two files differ in their bytes.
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

// removeFirstCapture publishes a second capture of table "a", with 99 instead of 100 rows. It then removes the first capture's
// file, as `honua data remove` does.
func (c *cluster) removeFirstCapture() {
	c.t.Helper()
	removed := c.published("a").SHA256
	c.loadAndTake("a", places(99))
	c.must(c.ask("ann", &pb.RemoveData{Sha256: removed, Reason: "personal data"}).Err())
}

// upgradeFrom runs `test` twice: on a cluster whose replicated state has the format of 0.7.0, and on one with that of
// 0.8.0. The test receives an upgrade function, which enables the newest format and changes the compression level of
// later captures.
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

// I27: if a capture was rolled back before a cluster upgrade, the table's next capture after the upgrade still waits for
// approval. The table's layer is removed before the upgrade, so the leader has to look in an older, retained version to
// learn which database table the rolled-back capture came from.
func TestRollbackOfAnEarlierReleaseOutlivesItsLayer(t *testing.T) {
	upgradeFrom(t, func(c *cluster, upgrade func()) {
		refusals()["after_rollback"](c)
		c.deployAll(version{removed: true})
		upgrade()
		c.deployAll(version{removed: true})
		c.wantHeld(version{aliased: true, renamed: true, role: "staff"}, "a", "after_rollback")
	})
}

// I30: a backup is taken, and the table's layer is then removed, so the cluster drops its state for that table. The
// cluster is upgraded, and the backup is restored. The restored capture may have rows that were deleted after the backup,
// so the table must be captured again.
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

// I30: a capture taken by 0.8.0 or earlier does not record which tables its rows came from. Its rows could come from a
// view of any table in its database. Erasing the captures of one table must therefore delete all such old captures of the
// same database.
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
