package captures_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/model"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func (c *cluster) loadAndTake(name string, rows []row) {
	c.db.load(name, rows)
	c.take(name)
	c.settle()
}

func (c *cluster) reject(name string) {
	c.t.Helper()
	c.must(c.ask("ann", &pb.RejectCaptureCommand{CaptureId: c.waiting(name).ID, Reason: "wrong"}).Err())
}

// announcements counts how often people were asked to approve a capture.
func (c *cluster) announcements() *int {
	count := new(int)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.observe = func(before, after *fsm.State, payload *pb.Payload, _ string, _ fsm.Result) {
		judged := payload.GetCreateCapture() != nil || payload.GetRecompareCapture() != nil
		if judged && after.Meta().AuditSequence > before.Meta().AuditSequence {
			*count++
		}
	}
	return count
}

// I29.
func TestRaisedLimitReleasesTheWaitingCaptureOnceItIsDeployed(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deploy(hourly())
		c.loadAndTake("a", places(121))
		c.want("a", 100, 121)
		id := c.commit(version{serial: 2, capture: `{}`, limits: `{"added": "25%"}`}, true)
		c.settle()
		c.want("a", 100, 121)
		c.ask("ann", &pb.ApproveCommand{DeploymentId: id})
		c.ask("bob", &pb.ApproveCommand{DeploymentId: id})
		c.settle()
		c.want("a", 121, -1)
	})
}

// I29.
func TestRollbackAndRestoreRaiseNoLimit(t *testing.T) {
	lax := version{serial: 1, capture: `{}`, limits: `{"added": "any"}`}
	for _, earlier := range []version{lax, {serial: 1, capture: `{}`, legacy: true}} {
		for _, restores := range []bool{false, true} {
			inCluster(t, func(c *cluster) {
				c.deploy(earlier)
				backup := c.backup()
				c.deploy(version{serial: 2, capture: `{}`})
				if restores {
					c.must(c.restore(backup).Err())
				} else {
					c.must(c.ask("ann", &pb.RollbackCommand{Environment: production, Reason: "wrong"}).Err())
				}
				c.settle()
				if active := c.byDigest[c.environment().Active.Digest]; active != earlier {
					t.Fatalf("version %d is active", active.serial)
				}
				c.loadAndTake("a", places(130))
				c.want("a", 100, 130)

				c.deploy(version{serial: 3, capture: `{}`, limits: lax.limits})
				c.want("a", 130, -1)
			})
		}
	}
}

// I29: the capture that a commit needs is judged by the limits that were in effect before it.
func TestCommitCannotRaiseTheLimitsOfItsOwnCapture(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deploy(version{serial: 1, filtered: true, capture: `{}`})
		c.db.load("a", places(130))
		c.commit(version{serial: 2, capture: `{}`, limits: `{"added": "any"}`}, false)
		c.settle()
		a := c.waiting("a")
		b := c.waiting("b")
		if a.State != fsm.CaptureAwaitingApproval || b.State != fsm.CapturePending {
			t.Errorf("the table that grew is %s, and the one that only lost its filter %s", a.State, b.State)
		}
	})
}

func TestVersionOfDialect7HasTheDefaultLimits(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deploy(version{serial: 1, capture: `{}`, legacy: true})
		c.loadAndTake("a", places(200))
		c.want("a", 100, 200)
		c.reject("a")
		c.loadAndTake("a", places(110))
		c.want("a", 100, 110) // a rejection counts as in any dialect (I27)
	})
}

func TestChangedDefinitionAwaitsApprovalEvenWithEqualRows(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deploy(hourly())
		c.db.locked(func() { c.db.definition = "without its WHERE" })
		c.loadAndTake("a", places(100))
		c.want("a", 100, 100)
		if signs := c.waiting("a").Comparison.Signs; !slices.Equal(signs, []string{"a definition-changed 1"}) {
			t.Errorf("the capture waits with the signs %q", signs)
		}
		c.approve("a", "ann", "bob")
		c.loadAndTake("a", places(101))
		c.want("a", 101, -1)
	})
}

func TestLimitOnUnknownColumnFailsTheDeployment(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deploy(hourly())
		c.deploy(version{serial: 2, capture: `{}`, limits: `{"columns": {"id": "any"}}`})
		id := c.commit(version{serial: 3, capture: `{}`, limits: `{"columns": {"title": "any"}}`}, false)
		c.settle()
		d := c.store.State().Deployment(id)
		if d.State != fsm.Failed || !strings.Contains(d.Error, `publishes no column "title"`) {
			t.Errorf("the deployment is %s: %s", d.State, d.Error)
		}
	})
}

func TestRejectedReasonsNotifyAgainAfterADay(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deploy(hourly())
		announced := c.announcements()
		want := func(count int) {
			t.Helper()
			c.mu.Lock()
			defer c.mu.Unlock()
			if *announced != count {
				t.Fatalf("people were asked %d times, want %d", *announced, count)
			}
		}
		c.loadAndTake("a", places(200))
		c.reject("a")
		c.loadAndTake("a", places(199))
		c.want("a", 100, 199)
		time.Sleep(23 * time.Hour)
		want(1)
		c.elect()
		time.Sleep(2 * time.Hour)
		want(2)

		c.reject("a")
		c.loadAndTake("a", places(101)) // the corrected load waits too, and people learn that at once
		c.want("a", 100, 101)
		want(3)
		c.reject("a")
		c.db.load("a", places(100))
		time.Sleep(2 * time.Hour)
		c.loadAndTake("a", places(102))
		c.want("a", 102, -1)
	})
}

// A load inserts all rows, and then deletes the confidential ones.
func TestScheduledReadThatNeedsApprovalWaitsForTheTableToRest(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deploy(hourly())
		announced := c.announcements()
		time.Sleep(59 * time.Minute)
		rows := places(200)
		for step := range 5 { // the number of rows stays the same
			rows[step].edits++
			c.db.load("a", slices.Clone(rows))
			time.Sleep(59 * time.Second)
			c.want("a", 100, -1)
		}
		c.db.load("a", places(101))
		time.Sleep(61 * time.Second)
		c.want("a", 101, -1)

		c.db.load("a", places(200))
		time.Sleep(time.Hour + 2*time.Minute)
		c.want("a", 101, 200)
		c.mu.Lock()
		defer c.mu.Unlock()
		if *announced != 1 {
			t.Errorf("people were asked %d times", *announced)
		}
	})
}

// Each case starts after a published load has grown the table from 100 to 118 rows.
func TestCaptureThatUndoesTheLastPublicationNamesTheRollback(t *testing.T) {
	load := func(rows []row) func(*cluster) { return func(c *cluster) { c.loadAndTake("a", rows) } }
	for name, test := range map[string]struct {
		then func(*cluster)
		want bool
	}{
		"it removes those rows": {load(places(101)), true},
		"it removes far more":   {load(places(60)), false},
		"it removes other rows": {load(places(118)[17:]), false},
		"it is a commit's capture": {func(c *cluster) {
			c.db.load("a", places(101))
			c.commit(version{serial: 2, capture: `{}`, filtered: true, check: `{"count": {"max": 105}}`}, false)
			c.settle()
			c.want("a", 118, 101)
		}, false},
		"it needs no approval": {func(c *cluster) {
			c.deploy(version{serial: 2, capture: `{}`, filtered: true, limits: `{"removed": "any"}`})
			c.loadAndTake("a", places(101))
		}, false},
		"it undoes a rollback": {func(c *cluster) {
			c.must(c.ask("ann", &pb.RollbackCaptureCommand{Environment: production, Table: "db:a", Reason: "wrong"}).Err())
			c.settle()
			c.loadAndTake("a", places(118))
		}, false},
	} {
		inCluster(t, func(c *cluster) {
			c.deploy(version{serial: 1, capture: `{}`, filtered: true})
			c.loadAndTake("a", places(118))
			test.then(c)
			advice := slices.Collect(c.store.State().Captures(production, "db:a"))[0].Comparison.Advice
			if strings.Contains(advice, "honua capture rollback a -e production") != test.want {
				t.Errorf("%s: the advice is %q", name, advice)
			}
		})
	}
}

func TestCaptureRecordsItsCountsWithoutLimitsToo(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deploy(version{serial: 1, capture: `{}`, legacy: true})
		c.loadAndTake("a", places(103))
		c.want("a", 103, -1)
		const want = `{"a":{"before":100,"after":103,"compared":true,"added":3,"stableIds":true,"idColumn":"id",` +
			`"from":{"features":100,"located":100,"extent":[10,50,10.12,50.07]},` +
			`"to":{"features":103,"located":103,"extent":[10,50,10.12,50.07]}}}`
		if got := c.published("a").Comparison.Counts; string(got) != want {
			t.Errorf("the counts are %s", got)
		}
	})
}

// A view's definition changes, but its rows do not. The capture needs approval unless the active version already lists
// "definition-changed" in expectedChanges. A commit cannot exempt its own capture by adding that entry.
func TestChangedDefinitionPassesOnlyIfItWasExpectedBefore(t *testing.T) {
	for expected, want := range map[string]fsm.DeploymentState{model.SignDefinitionChanged: fsm.Completed, "": fsm.Pending} {
		inCluster(t, func(c *cluster) {
			c.deploy(version{serial: 1, capture: `{}`, filtered: true, expected: expected})
			c.db.locked(func() { c.db.definition = "another view" })
			id := c.commit(version{serial: 2, capture: `{}`, expected: model.SignDefinitionChanged}, false)
			c.settle()
			if got := c.store.State().Deployment(id).State; got != want {
				t.Errorf("after a version that expects %q, the deployment is %s", expected, got)
			}
		})
	}
}

func TestVersionOfDialect7HoldsBackAChangedDefinition(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deploy(version{serial: 1, capture: `{}`, legacy: true})
		c.db.locked(func() { c.db.definition = "another view" })
		c.loadAndTake("a", places(101))
		c.want("a", 100, 101)
	})
}

func TestTableOfAnyDialectHasToRestBeforeItsReview(t *testing.T) {
	for _, legacy := range []bool{false, true} {
		inCluster(t, func(c *cluster) {
			c.deploy(version{serial: 1, capture: alwaysApproved, legacy: legacy})
			c.db.load("a", places(101))
			time.Sleep(time.Hour + 10*time.Second)
			c.want("a", 100, -1)
		})
	}
}
