package captures_test

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/internal/geo"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// partlySecret returns a hundred places. The first forty are secret, and those from index `from` up to `to` have another name.
func partlySecret(from, to int) []row {
	rows := places(100)
	for i := range rows {
		rows[i].secret = i < 40
		if from <= i && i < to {
			rows[i].edits++
		}
	}
	return rows
}

// hiding is a pair of versions, of which the narrow one hides the damage.
type hiding struct {
	wide, narrow version
	damage       func(*cluster)
}

// forEachHiding runs a test in a cluster that serves the wide version.
func forEachHiding(t *testing.T, test func(*cluster, hiding)) {
	t.Helper()
	rename := func(c *cluster) { c.db.load("a", partlySecret(0, 40)) }
	resurvey := func(c *cluster) { c.db.resurvey() }
	for name, h := range map[string]hiding{
		"rows":                 {version{}, version{filtered: true}, rename},
		"rows by a new column": {version{}, version{filtered: true, byStatus: true}, rename},
		"a column":             {version{surveyIn: "a"}, version{}, resurvey},
		"a layer":              {version{surveyIn: "s"}, version{}, resurvey},
		"rows and a column":    {version{surveyIn: "a"}, version{filtered: true}, rename},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, func(c *cluster) {
				c.db.load("a", partlySecret(0, 0))
				c.deployAll(h.wide)
				test(c, h)
			})
		})
	}
}

func (h hiding) hideDamage(c *cluster) {
	c.t.Helper()
	if h.narrow.byStatus { // this commit needs a capture of its own, which the damage would hold
		c.deployAll(h.narrow)
		h.damage(c)
		c.loadAndTake("a", c.db.rows("a"))
		return
	}
	h.damage(c)
	c.loadAndTake("a", c.db.rows("a"))
	c.want("a", 100, 100)
	c.deployAll(h.narrow)
	c.want("a", 100, -1)
}

func (c *cluster) undoDeployment() {
	c.t.Helper()
	c.must(c.ask("ann", &pb.RollbackCommand{Environment: production, Reason: "wrong"}).Err())
	c.settle()
}

// I29.
func TestNeitherARollbackNorItsReadPublishesHiddenDamage(t *testing.T) {
	forEachHiding(t, func(c *cluster, h hiding) {
		good := c.published("a").ID
		h.hideDamage(c)
		c.undoDeployment()
		c.loadAndTake("a", c.db.rows("a"))
		c.want("a", 100, 100)
		if served := c.published("a").ID; served != good {
			c.t.Errorf("capture %s is served, want %s", served, good)
		}
		if summary := c.waiting("a").Comparison.Summary; strings.HasSuffix(summary, "no feature changes") {
			c.t.Errorf("approvers read %q", summary)
		}
	})
}

// I29.
func TestCommitCannotPublishHiddenDamage(t *testing.T) {
	forEachHiding(t, func(c *cluster, h hiding) {
		h.hideDamage(c)
		c.wantSign(h.wide, "change-limit")
	})
}

// I29.
func TestHiddenDataWaitOnceTheirLastCaptureIsGone(t *testing.T) {
	forEachHiding(t, func(c *cluster, h hiding) {
		h.hideDamage(c)
		c.loadAndTake("a", c.db.rows("a"))
		c.deployAll(version{disabled: true}, version{disabled: true}, h.narrow)
		c.wantSign(h.wide, "not-compared")
	})
}

func TestRepairedDataReturnWithoutApproval(t *testing.T) {
	for _, aliased := range []bool{false, true} {
		forEachHiding(t, func(c *cluster, h hiding) {
			h.hideDamage(c)
			c.db.locked(func() { c.db.survey = 0 })
			c.db.load("a", partlySecret(0, 15)) // within the limit of the layer, though not of the hidden rows alone
			h.wide.aliased = aliased && !h.narrow.byStatus
			c.deployAll(h.wide)
		})
	}
}

// I29.
func TestLoadsAfterARepairAndARollbackAreJudgedByWhatIsServed(t *testing.T) {
	forEachHiding(t, func(c *cluster, h hiding) {
		h.hideDamage(c)
		c.db.locked(func() { c.db.survey = 0 })
		c.db.load("a", partlySecret(0, 0))
		c.undoDeployment()
		c.loadAndTake("a", partlySecret(0, 0)[40:])
		c.want("a", 100, 60)
		c.loadAndTake("a", partlySecret(0, 0)[1:])
		if h.narrow.byStatus { // without that column, nobody can tell which rows the capture before the rollback showed
			c.approve("a", "ann", "bob")
		}
		c.want("a", 99, -1)
	})
}

func TestChangesThatReadersHaveDoNotHoldReturningData(t *testing.T) {
	for _, pair := range [][2]version{{{}, {filtered: true}}, {{surveyIn: "a"}, {}}} {
		inCluster(t, func(c *cluster) {
			c.db.load("a", partlySecret(0, 0))
			c.deployAll(pair[:]...)
			c.loadAndTake("a", partlySecret(40, 100)[:80])
			c.approve("a", "ann", "bob")
			c.deployAll(pair[0])
		})
	}
}

func TestRowsThatReadersNeverHadAreNotCompared(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.db.load("a", partlySecret(0, 0))
		c.deployAll(version{filtered: true})
		c.db.load("a", partlySecret(0, 40))
		c.deployAll(version{})
	})
}

func TestLayerWithOnlyNewColumnsNeedsNoSecondApproval(t *testing.T) {
	inCluster(t, func(c *cluster) { c.deployAll(version{}, version{surveyIn: "s"}) })
}

func TestInvisibleCapturesKeepTheRollbackTarget(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deployAll(version{filtered: true})
		c.loadAndTake("a", places(98))
		for range 55 { // more than a table has records
			c.loadAndTake("a", editSecretRows(nil, c.db.rows("a")))
		}
		c.rollBackRows("a")
		c.want("a", 100, -1)
	})
}

// A commit leaves room for one earlier capture. The target gets it, although the invisible captures are newer.
func TestFullQuotaEvictsInvisibleCapturesFirst(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deployAll(version{filtered: true})
		target := c.store.State().Capture(c.table("a").Published())
		c.loadAndTake("a", places(98))
		for range 3 {
			c.loadAndTake("a", editSecretRows(nil, c.db.rows("a")))
		}
		state := c.store.State()
		sizes := map[string]int64{target.SHA256: target.Size * 3 / 2}
		for inUse := range state.CapturesInUse() {
			sizes[inUse.SHA256] = inUse.Size
		}
		file := versioncodec.Reference{SHA256: strings.Repeat("a", 64), Size: state.MaxDataBytes(), Path: "data/large.csv"}
		for _, size := range sizes {
			file.Size -= size
		}
		c.must(c.apply(0, "", fsm.ReserveData(production, strings.Repeat("b", 64), "commit", []versioncodec.Reference{file})[0]).Err())
		c.rollBackRows("a")
		c.want("a", 100, -1)
	})
}

// I27, I29.
func TestRollbackWithoutACaptureDoesNotWaitForTheDatabase(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deployAll(version{}, version{disabled: true})
		c.must(c.erase("a").Err())
		c.db.fail(geo.ErrUnavailable)
		c.undoDeployment()
		if op := c.environment().Operation; op != nil {
			t.Fatalf("the operation is %+v", op)
		}
		c.db.fail(nil)
		c.loadAndTake("a", places(99))
		c.want("a", 0, 99)
		c.approve("a", "ann", "bob")
		c.want("a", 99, -1)
	})
}
