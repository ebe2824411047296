package captures_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/capturefile"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// before08 runs a test in a cluster that serves projected tables as 0.7.0 deployed them, and is still in its format.
func before08(t *testing.T, s setup, settings string, test func(*cluster)) {
	t.Helper()
	s.format = format.Captures
	inClusterWith(t, s, func(c *cluster) {
		c.db.locked(func() { c.db.version2 = true })
		c.deploy(version{serial: 1, capture: settings, legacy: true, projected: true})
		c.wantLayout(capturefile.Version1)
		test(c)
	})
}

func (c *cluster) finishUpgrade() {
	c.t.Helper()
	c.raise(format.Newest)
}

func (c *cluster) published(name string) *fsm.Capture {
	return c.store.State().Capture(c.table(name).Published())
}

// wantLayout checks the published capture of the table a.
func (c *cluster) wantLayout(want int) {
	c.t.Helper()
	if got := capture.ScopeOf(c.published("a")).Header.Version; got != want {
		c.t.Fatalf("the published capture has the layout %d, want %d", got, want)
	}
}

func (c *cluster) rollBackRows(name string) {
	c.t.Helper()
	if !c.requestRollback(name) {
		c.t.Fatalf("table %s cannot be rolled back", name)
	}
	c.settle()
}

func TestSameRowsInTheNewLayoutNeedNoApproval(t *testing.T) {
	for name, prepare := range map[string]func(*cluster){
		"approval always":      func(*cluster) {},
		"too large to compare": func(c *cluster) { c.comparer.MaxFeatures = 10 },
		"change limits": func(c *cluster) {
			c.deploy(version{serial: 2, capture: `{"approval": "always"}`, limits: `{"removed": 0, "moved": 0}`, projected: true})
		},
	} {
		t.Run(name, func(t *testing.T) {
			before08(t, setup{}, `{"approval": "always"}`, func(c *cluster) {
				changedAt := c.published("a").ChangedAt
				c.finishUpgrade()
				prepare(c)
				c.loadAndTake("a", places(100))
				c.want("a", 100, -1)
				c.wantLayout(capturefile.Version2)
				if c.published("a").ChangedAt != changedAt {
					c.t.Error("the rows count as changed")
				}
			})
		})
	}
}

func TestNewLayoutHidesNoChange(t *testing.T) {
	before08(t, setup{}, `{"approval": "always"}`, func(c *cluster) {
		c.finishUpgrade()
		rows := places(100)
		rows[0].moves++
		c.loadAndTake("a", rows)
		c.want("a", 100, 100)
		c.wantLayout(capturefile.Version1)
	})
}

func TestNewLayoutKeepsTheProtectionOfARollback(t *testing.T) {
	before08(t, setup{}, `{}`, func(c *cluster) {
		c.loadAndTake("a", places(101))
		c.rollBackRows("a")
		c.finishUpgrade()
		c.loadAndTake("a", places(100))
		c.wantLayout(capturefile.Version2)
		c.loadAndTake("a", places(101))
		c.want("a", 100, 101)
	})
}

func TestNewLayoutDoesNotProposeRejectedRowsAgain(t *testing.T) {
	before08(t, setup{}, `{"every": "1m"}`, func(c *cluster) {
		c.loadAndTake("a", places(40))
		c.reject("a")
		c.finishUpgrade()
		reads := c.db.readsOf("a")
		time.Sleep(5 * time.Minute)
		if c.db.readsOf("a") < reads+2 {
			c.t.Fatal("the table was not read again")
		}
		c.want("a", 100, -1)
	})
}

func TestNewLayoutKeepsTheApprovalsOfWaitingRows(t *testing.T) {
	before08(t, setup{}, `{}`, func(c *cluster) {
		c.loadAndTake("a", places(40))
		c.approve("a", "ann")
		waiting := c.waiting("a").ID
		c.finishUpgrade()
		c.loadAndTake("a", places(40))
		if got := c.waiting("a"); got.ID != waiting || len(got.Approvals) != 1 {
			c.t.Fatalf("%s waits with %d approvals, want %s with one", got.ID, len(got.Approvals), waiting)
		}
		c.approve("a", "bob")
		c.settle()
		c.want("a", 40, -1)
		c.wantLayout(capturefile.Version2)
	})
}

func TestNewLayoutDoesNotBringRemovedRowsBack(t *testing.T) {
	before08(t, setup{}, `{}`, func(c *cluster) {
		removed := c.published("a").SHA256
		c.loadAndTake("a", places(99))
		c.must(c.ask("ann", &pb.RemoveData{Sha256: removed, Reason: "personal data"}).Err())
		c.finishUpgrade()
		c.loadAndTake("a", places(99))
		c.wantLayout(capturefile.Version2)
		c.loadAndTake("a", places(100))
		c.want("a", 99, -1)
		if got := c.table("a").AnswerError; !strings.Contains(got, "was removed by ann") {
			c.t.Errorf("the read failed with %q", got)
		}
	})
}

func TestRollbackSkipsTheSameRowsInTheOldLayout(t *testing.T) {
	before08(t, setup{}, `{}`, func(c *cluster) {
		c.loadAndTake("a", places(101))
		c.finishUpgrade()
		c.loadAndTake("a", places(101))
		c.wantLayout(capturefile.Version2)
		c.rollBackRows("a")
		c.want("a", 100, -1)
	})
}

// The 100 rows take 0.7 KB in version 1, and 2 KB with their own coordinates.
func TestTableThatFitsOnlyWithoutItsOwnCoordinatesIsStillCaptured(t *testing.T) {
	before08(t, setup{maxDataFileBytes: 1500}, `{}`, func(c *cluster) {
		c.finishUpgrade()
		c.loadAndTake("a", places(101))
		c.want("a", 101, -1)
		c.wantLayout(capturefile.Version1)
		if !slices.ContainsFunc(c.planOf(c.published("a")).Warnings, func(w string) bool { return strings.Contains(w, "EPSG:27200") }) {
			c.t.Error("the capture's plan does not warn of converted coordinates")
		}
	})
}

func TestLosingTheOwnCoordinatesIsAChange(t *testing.T) {
	before08(t, setup{}, `{"approval": "always"}`, func(c *cluster) {
		c.finishUpgrade()
		c.loadAndTake("a", places(100))
		c.configure(setup{maxDataFileBytes: 1500})
		c.loadAndTake("a", places(100))
		c.want("a", 100, 100)
		c.wantLayout(capturefile.Version2)
	})
}

func TestActiveTablesOutlastAPublication(t *testing.T) {
	inCluster(t, func(c *cluster) {
		active := func() *capture.Table {
			tables, err := capture.Active(c.versions, c.store.State(), c.environment())
			c.must(err)
			return tables[0]
		}
		c.deploy(version{serial: 1, capture: `{}`})
		first := active()
		c.loadAndTake("a", places(101))
		if active() != first {
			c.t.Error("a publication made the cache work out all tables again")
		}
		c.deploy(version{serial: 2, capture: `{"approval": "always"}`})
		c.must(c.ask("ann", &pb.RollbackCommand{Environment: production, Reason: "wrong"}).Err())
		c.settle()
		if !active().Settings.ApproveAlways {
			c.t.Error("the cache lacks the approval that the rollback has kept")
		}
	})
}

func TestIndexLimitAppliesOnlyToNewlyCapturedTables(t *testing.T) {
	const limit = 10_000
	bloated := places(100)
	bloated[0].edits = 8 * limit // these bytes compress to almost nothing
	inClusterWith(t, setup{maxDataFileBytes: limit}, func(c *cluster) {
		c.deploy(version{serial: 1, capture: `{}`})
		c.loadAndTake("a", bloated)
		if got := c.table("a").AnswerError; !strings.Contains(got, "more than 80000 bytes") || !strings.Contains(got, "MaxDataFileBytes") {
			c.t.Errorf("the read failed with %q", got)
		}
	})
	before08(t, setup{maxDataFileBytes: limit}, `{}`, func(c *cluster) {
		c.finishUpgrade()
		c.deploy(version{serial: 2, capture: `{}`, projected: true, renamed: true})
		c.loadAndTake("a", bloated)
		if !slices.Equal(c.served("a"), bloated) {
			c.t.Errorf("a table from before the limit is not updated: %s", c.table("a").AnswerError)
		}
	})
}

func TestFullQuotaAdvisesOnCaptures(t *testing.T) {
	inClusterWith(t, setup{maxDataBytes: 5000}, func(c *cluster) {
		c.deploy(version{serial: 1, capture: `{}`})
		c.loadAndTake("a", places(5000))
		if got := c.table("a").AnswerError; !strings.Contains(got, "MaxDataBytes") || strings.Contains(got, "PostGIS") {
			c.t.Errorf("the read failed with %q", got)
		}
	})
}

func (c *cluster) planOf(of *fsm.Capture) plans.Plan {
	plan, err := plans.Decode(of.Comparison.Plan)
	c.must(err)
	return plan
}
