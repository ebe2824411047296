package captures_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/api/admin"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// deployAll deploys the given versions in order, each with a new serial number. Unless a version has capture settings,
// its tables are captured only on request, and not on a schedule.
func (c *cluster) deployAll(versions ...version) {
	c.t.Helper()
	for _, v := range versions {
		c.deploy(c.numbered(v))
	}
}

func (c *cluster) numbered(v version) version {
	c.mu.Lock()
	defer c.mu.Unlock()
	v.serial = len(c.byDigest) + 1
	if v.capture == "" {
		v.capture = `{}`
	}
	return v
}

// wantHeld commits v, and checks that the deployment's capture of the given table awaits approval for the given reason.
func (c *cluster) wantHeld(v version, table, reason string) (deployment string) {
	c.t.Helper()
	id := c.commit(c.numbered(v), false)
	c.settle()
	state := c.store.State()
	own := state.Capture(state.CapturedTable(c.env, v.tableName(table)).Waiting)
	if own == nil || own.State != fsm.CaptureAwaitingApproval || !slices.Contains(own.ApprovalReasons, reason) {
		c.t.Fatalf("the deployment is %s, and its capture %+v, want the reason %s", state.Deployment(id).State, own, reason)
	}
	return id
}

func (c *cluster) approveOwn(table string) {
	c.t.Helper()
	for _, who := range []string{"ann", "bob"} {
		c.must(c.ask(who, &pb.ApproveCaptureCommand{CaptureId: c.store.State().CapturedTable(c.env, table).Waiting}).Err())
	}
	c.settle()
}

// detour is a series of commits that, for example, remove or rename layer "a". The last commit makes the cluster capture
// the layer's table again.
type detour struct {
	between []version
	last    version
}

func detours() map[string]detour {
	gone := version{removed: true}
	return map[string]detour{
		"disabled":               {between: []version{{disabled: true}}},
		"removed for long":       {between: []version{gone, gone, gone}},
		"live for a while":       {between: []version{{capture: notCaptured}, {capture: notCaptured}}},
		"renamed":                {last: version{aliased: true, renamed: true}},
		"another role":           {last: version{role: "staff"}},
		"back under other names": {between: []version{gone, gone}, last: version{aliased: true, renamed: true, role: "staff"}},
		"back on another table":  {between: []version{gone, gone}, last: version{swapped: true}},
	}
}

// I27: after a rejection or a rollback, a table's changed rows need approval, even if its layer was removed or renamed meanwhile.
// The test's load is within the change limits, so nothing else would make it wait.
func TestGuardsOutliveTheirLayer(t *testing.T) {
	for reason, refuse := range refusals() {
		for name, d := range detours() {
			t.Run(reason+"/"+name, func(t *testing.T) {
				inCluster(t, func(c *cluster) {
					c.deployAll(version{})
					refuse(c)
					c.db.load("a2", places(101))
					c.deployAll(d.between...)
					c.wantHeld(d.last, "a", reason)

					c.approveOwn(d.last.tableName("a"))
					c.db.load(d.last.table("a"), places(102))
					c.take("a")
					c.settle()
					c.want("a", 102, -1)
				})
			})
		}
	}
}

// I27: if a table was last served with `approval: always`, its next changed capture needs approval. That holds even if
// the layer was removed or its data source renamed, and the commit that needs the capture no longer has that setting.
func TestApproveAlwaysOutlivesItsLayer(t *testing.T) {
	gone := version{removed: true}
	for name, d := range map[string]detour{
		"the source is renamed": {last: version{renamed: true}},
		"removed for long":      {between: []version{gone, gone, gone}},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, func(c *cluster) {
				c.deployAll(version{capture: alwaysApproved})
				c.deployAll(d.between...)
				c.db.load("a", places(101))
				c.wantHeld(d.last, "a", "approval_always")
				c.approveOwn(d.last.tableName("a"))
				c.loadAndTake("a", places(102))
				c.want("a", 102, -1)
			})
		})
	}
}

func TestPublishedRowsReturnWithoutApproval(t *testing.T) {
	for name, d := range detours() {
		if d.last.swapped {
			continue
		}
		t.Run(name, func(t *testing.T) {
			inCluster(t, func(c *cluster) {
				c.deployAll(version{capture: alwaysApproved})
				c.loadAndTake("a", places(200))
				c.reject("a")
				c.db.load("a", places(100))
				c.deployAll(append(d.between, d.last)...)
				c.take("a")
				c.settle()
				if c.table("a").Rejected != "" {
					t.Error("the table has the published rows, but the rejection goes on")
				}
			})
		})
	}
}

// I29.
func TestReturningLayerIsComparedOrWaits(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deployAll(version{}, version{disabled: true})
		c.db.load("a", places(50))
		c.wantHeld(version{}, "a", "risk")
	})
	inCluster(t, func(c *cluster) {
		c.deployAll(version{}, version{disabled: true}, version{disabled: true})
		c.db.load("a", places(50))
		c.wantSign(version{}, "not-compared")
	})
}

// I27: a load that edits one row is rejected, and a commit then adds a filter that hides the row. The next capture has
// the same rows as the rejected one, but is published because readers see no change. A commit that removes the filter
// would reveal the rejected edit, so its capture must need approval.
func TestHidingRejectedValuesDoesNotEndTheRejection(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deployAll(version{limits: `{"changed": 0}`})
		rows := places(100)
		rows[9].edits++ // a secret row
		c.loadAndTake("a", rows)
		c.reject("a")
		c.deployAll(version{filtered: true})
		c.loadAndTake("a", rows)
		c.want("a", 100, -1)
		c.wantHeld(version{}, "a", "after_rejection")
	})
}

// I27, I28.
func TestRejectionHoldsANewViewButNoServedOne(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deployAll(version{})
		refusals()["after_rejection"](c)
		c.wantHeld(version{withView: true}, "v", "after_rejection")
		c.approveOwn("db:v")
		c.db.load("a", places(102))
		c.take("v")
		c.settle()
		c.want("v", 102, -1)
	})
}

// I27: a commit renames the data source. Its capture of table "a" needs no approval at first, but the commit waits for
// table "b". Meanwhile, somebody rolls back the served capture of "a", which is still recorded under the old data source
// name. The commit's capture of "a" must then need approval.
func TestRollbackUnderTheOldNameHoldsAPendingCapture(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deployAll(version{})
		c.loadAndTake("a", places(101))
		c.db.load("b", places(10)) // its capture keeps the commit waiting
		c.wantHeld(version{renamed: true, aliased: true}, "b", "risk")
		c.rollBackRows("a")
		c.approveOwn("gis:b")
		if c.tableName("a") != "db:a" {
			t.Errorf("the commit serves %d rows", len(c.served("a")))
		}
	})
}

// I30.
func TestRollbackOfARemovalReadsTheTableAgain(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deployAll(version{}, version{removed: true})
		c.db.load("a", withoutPerson())
		c.must(c.ask("ann", &pb.RollbackCommand{Environment: production, Reason: "wrong"}).Err())
		c.settle()
		c.want("a", 99, -1)
	})
}

func TestCommitSaysThatItsTableStillHasRejectedRows(t *testing.T) {
	for name, d := range map[string]detour{"wider": {}, "enabled again": {between: []version{{disabled: true}}}} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, func(c *cluster) {
				c.deployAll(version{filtered: true})
				c.loadAndTake("a", places(200))
				c.reject("a")
				c.deployAll(d.between...)
				id := c.commit(c.numbered(d.last), false)
				c.settle()
				state := c.store.State()
				code, words := admin.WaitsFor(state, state.Deployment(id))
				if code != "capture" || !strings.Contains(words, "rejected: correct the table, and run honua capture take db:a") {
					t.Fatalf("it waits for %q: %s", code, words)
				}

				c.db.load("a", places(100))
				tables := capture.Find(c.versions, state, c.environment(), "a").Readable(c.versions, state, c.environment())
				c.must(c.ask("loader", &pb.RequestCapture{Environment: production, Tables: tables}).Err())
				c.settle()
				if d := c.store.State().Deployment(id); d.State != fsm.Completed {
					t.Errorf("with the published rows, the deployment is %s", d.State)
				}
			})
		})
	}
}

func TestRejectionMutesOnlyTheSameLimits(t *testing.T) {
	renamed := places(100)
	for i := range 30 {
		renamed[i].edits++
	}
	for name, test := range map[string]struct {
		next []row
		want int
	}{"the same limit": {places(140), 0}, "another limit": {renamed, 1}} {
		inCluster(t, func(c *cluster) {
			c.deployAll(version{})
			c.loadAndTake("a", places(130))
			c.reject("a")
			announced := c.announcements()
			c.loadAndTake("a", test.next)
			if *announced != test.want {
				t.Errorf("%s: %d announcements", name, *announced)
			}
		})
	}
}

// I27: one cluster rejects a capture, and its backup is restored into a second cluster that already captures the same
// table. The table's next changed capture must need approval there too.
func TestRestoreBringsGuardsIntoAnotherCluster(t *testing.T) {
	var backup []byte
	inCluster(t, func(c *cluster) {
		c.deployAll(version{})
		refusals()["after_rejection"](c)
		backup = c.backup()
	})
	inClusterWith(t, setup{clusterID: "another"}, func(c *cluster) {
		c.requests = 1000 // avoid the request ids whose results the backup has stored
		time.Sleep(time.Hour)
		c.db.load("a", places(99))
		c.deployAll(version{})
		c.must(c.restoreWith(backup, &pb.RestoreBackup{Force: true}).Err())
		c.loadAndTake("a", places(101))
		c.want("a", 99, 101)
	})
}
