package captures_test

import (
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser/parsertest"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// boundedBy returns changeLimits as JSON, with bounds whose bbox contains all test rows. `counts` is a JSON fragment
// such as `"min": 1, "max": 500`.
func boundedBy(counts string) string { return `{"bounds": {` + counts + `, "bbox": [9, 49, 11, 51]}}` }

// I29.
func TestRollbackAndRestoreWidenNoBound(t *testing.T) {
	for _, restores := range []bool{false, true} {
		inCluster(t, func(c *cluster) {
			c.deploy(version{serial: 1, capture: `{}`, limits: boundedBy(`"min": 1, "max": 500`)})
			backup := c.backup()
			c.deploy(version{serial: 2, capture: `{}`, limits: boundedBy(`"min": 20, "max": 150`)})
			if restores {
				c.must(c.restore(backup).Err())
			} else {
				c.must(c.ask("ann", &pb.RollbackCommand{Environment: production, Reason: "wrong"}).Err())
			}
			c.settle()
			c.loadAndTake("a", places(151))
			c.want("a", 100, 151)
			c.loadAndTake("a", places(20))
			c.want("a", 20, -1)
			c.loadAndTake("a", places(19))
			c.want("a", 20, 19)
		})
	}
}

func TestBoundsJudgeTheCaptureOfADeployment(t *testing.T) {
	for name, test := range map[string]struct {
		before  *version
		counts  string
		rows    int
		waiting bool
	}{
		"a first capture within":     {nil, `"min": 1, "max": 100`, 100, false},
		"a first capture outside":    {nil, `"min": 1, "max": 99`, 100, true},
		"an empty one that may be":   {nil, `"min": 0, "max": 99`, 0, false},
		"rows that a commit reveals": {&version{serial: 1, capture: `{}`, filtered: true, limits: boundedBy(`"min": 1, "max": 99`)}, `"min": 1, "max": 100`, 100, true},
	} {
		inCluster(t, func(c *cluster) {
			c.db.load("a", places(test.rows))
			c.db.load("b", places(50))
			if test.before != nil {
				c.deploy(*test.before)
			}
			id := c.commit(version{serial: 2, capture: `{}`, limits: boundedBy(test.counts)}, false)
			c.settle()
			if got := c.store.State().Deployment(id).State; (got == fsm.Pending) != test.waiting {
				t.Errorf("%s: the deployment is %s", name, got)
			}
		})
	}
}

func TestApprovedLoadOutsideItsBoundsDoesNotWaitAgain(t *testing.T) {
	bounds := boundedBy(`"min": 90, "max": 110`)
	for name, versions := range map[string][]version{
		"the source is renamed": {{ownLimits: bounds, renamed: true}},
		"the layer is back":     {{disabled: true}, {ownLimits: bounds}},
		"its capture is gone":   {{disabled: true}, {disabled: true}, {ownLimits: bounds}},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, func(c *cluster) {
				c.deployAll(version{ownLimits: bounds})
				c.loadAndTake("a", places(80))
				c.approve("a", "ann", "bob")
				c.deployAll(versions...)
				c.want("a", 80, -1)
			})
		})
	}
}

// I29. The number of rows is the approved one, but the rows are not.
func TestOtherLoadOutsideItsBoundsWaitsAfterItsCaptureIsGone(t *testing.T) {
	bounds := boundedBy(`"min": 90, "max": 110`)
	inCluster(t, func(c *cluster) {
		c.deployAll(version{ownLimits: bounds})
		c.loadAndTake("a", places(80))
		c.approve("a", "ann", "bob")
		c.deployAll(version{disabled: true}, version{disabled: true})
		c.db.load("a", places(81)[1:])
		c.wantHeld(version{ownLimits: bounds}, "a", fsm.ReasonRisk)
		if counts := capture.CountsOf(c.waiting("a"))["a"]; counts.To == nil {
			t.Errorf("the review does not test the bounds: %+v", counts)
		}
	})
}

// I31.
func TestEmptyReadIsRepeatedOnce(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deployAll(version{limits: boundedBy(`"min": 0, "max": 500`)})
		c.db.locked(func() { c.db.emptyReads = 1 })
		c.loadAndTake("a", places(120))
		c.want("a", 120, -1)
		c.loadAndTake("a", nil)
		c.want("a", 0, -1)
	})
}

func TestVersionOfDialect8HasTheNewestRulesButKeepsTheLossRule(t *testing.T) {
	withPhone := places(12)
	withPhone[0].phone = true
	for name, test := range map[string]struct {
		limits                  string
		rows                    []row
		heldBefore, heldAfterIt bool
	}{
		"a third of a small layer": {"", places(8), true, true},
		"a sixth of it":            {"", places(10), false, false},
		"a phone number":           {"", withPhone, true, true},
		"a loss within the limit":  {`{"removed": "90%"}`, places(3), true, false},
	} {
		inCluster(t, func(c *cluster) {
			c.db.load("a", places(12))
			c.deploy(version{serial: 1, capture: `{}`, limits: test.limits, released: true})
			c.loadAndTake("a", test.rows)
			if held := c.waiting("a") != nil; held != test.heldBefore {
				t.Errorf("%s: held is %t before the deployment", name, held)
			}
		})
		inCluster(t, func(c *cluster) {
			c.db.load("a", places(12))
			c.deploy(version{serial: 1, capture: `{}`, limits: test.limits, released: true})
			c.deploy(version{serial: 2, capture: `{}`, limits: test.limits})
			c.loadAndTake("a", test.rows)
			if held := c.waiting("a") != nil; held != test.heldAfterIt {
				t.Errorf("%s: held is %t after the deployment", name, held)
			}
		})
	}
}

// planFor returns the plan that the leader would make for a version.
func (c *cluster) planFor(v version) plans.Plan {
	state := c.store.State()
	active, err := c.versions.Stored(state, c.env, c.environment().Active.Digest)
	c.must(err)
	next, _ := parsertest.Parse(c.env, v.files(c.env))
	plan, _ := planning.Make(planning.Request{
		Environment: c.env, Before: active, After: planning.Version{Model: next},
		Signs: planning.SignRules{
			ServedCapture: func(layer string) *model.Model { return capture.ServedModel(c.versions, state, c.env, layer) },
		},
		Compare: c.compare,
	})
	return plan
}
