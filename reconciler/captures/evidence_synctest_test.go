package captures_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// withoutAreas returns a hundred places, of which some have lost their area.
func withoutAreas(count int) []row {
	rows := places(100)
	for i := range count {
		rows[i].noArea = true
	}
	return rows
}

// wantSign commits a version, and checks that its capture of the layer "a" waits with a sign.
func (c *cluster) wantSign(v version, code string) *fsm.Capture {
	c.t.Helper()
	c.wantHeld(v, "a", fsm.ReasonRisk)
	state := c.store.State()
	held := state.Capture(state.CapturedTable(c.env, v.tableName("a")).Waiting)
	if !slices.ContainsFunc(held.Comparison.Signs, func(sign string) bool { return strings.Fields(sign)[1] == code }) {
		c.t.Fatalf("the signs are %q, want %s", held.Comparison.Signs, code)
	}
	return held
}

// I29: a load that waits sets no guard, so only the comparison keeps a commit from publishing it. Without the load, the same
// commits need no approval of a capture.
func TestCommitCannotPublishAHeldLoad(t *testing.T) {
	off := version{disabled: true, area: "integer"}
	for name, test := range map[string]struct {
		detour []version
		last   version
		sign   string
	}{
		"the capture is gone":          {[]version{off, off}, version{area: "integer"}, "not-compared"},
		"although that is expected":    {[]version{off, off}, version{area: "integer", expected: "not-compared"}, "not-compared"},
		"although it is within bounds": {[]version{off, off}, version{area: "integer", limits: boundedBy(`"min": 0, "max": 500`)}, "not-compared"},
		"renamed, with a new filter":   {nil, version{area: "integer", aliased: true, filtered: true, byStatus: true}, "not-compared"},
		"enabled, with a new filter":   {[]version{off}, version{area: "integer", filtered: true, byStatus: true}, "not-compared"},
		"integers become numbers":      {nil, version{area: "number"}, "change-limit"},
		"integers become strings":      {nil, version{area: "string"}, "change-limit"},
		"renamed, with a new type":     {nil, version{area: "number", aliased: true}, "change-limit"},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, func(c *cluster) {
				c.deployAll(version{area: "integer", expected: test.last.expected})
				c.loadAndTake("a", withoutAreas(90))
				c.deployAll(test.detour...)
				plan, err := plans.Decode(c.wantSign(test.last, test.sign).Comparison.Plan)
				if err != nil || strings.Contains(plan.SuggestionsText(), "not-compared") {
					t.Errorf("the advice is %q: %v", plan.SuggestionsText(), err)
				}
			})
			inCluster(t, func(c *cluster) {
				c.deployAll(slices.Concat([]version{{area: "integer"}}, test.detour, []version{test.last})...)
			})
		})
	}
}

// I29.
func TestTableIsNotNewAfterHeldLoadsHaveDisplacedItsHistory(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deployAll(version{})
		for rows := range 51 {
			c.loadAndTake("a", places(rows+1))
		}
		c.deployAll(version{disabled: true}, version{disabled: true})
		c.wantSign(version{}, "not-compared")
	})
}

// I29, I30: the read after a rollback is compared with the newer capture, which lacks the column.
func TestColumnThatARollbackRestoresIsCompared(t *testing.T) {
	for emptied, want := range map[int][2]int{0: {80, -1}, 70: {100, 80}} {
		inCluster(t, func(c *cluster) {
			c.deployAll(version{area: "integer"}, version{})
			c.loadAndTake("a", withoutAreas(emptied)[:80])
			c.approve("a", "ann", "bob")
			c.must(c.ask("ann", &pb.RollbackCommand{Environment: production, Reason: "the column is needed"}).Err())
			c.settle()
			c.take("a")
			c.settle()
			c.want("a", want[0], want[1])
		})
	}
}

// I29.
func TestCommitCannotPublishTheLossOfAnUnlistedColumn(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.db.locked(func() { c.db.hasOwner = true })
		c.deployAll(version{unlisted: true})
		c.db.locked(func() { c.db.hasOwner = false })
		c.wantSign(version{unlisted: true, renamed: true}, "layer-property-removed")
	})
}

// I27.
func TestRefusedRowsWaitAfterTableAndLayerAreRenamedTogether(t *testing.T) {
	for rows, refuse := range map[int]func(*cluster, string){60: (*cluster).reject, 99: (*cluster).rollBackRows} {
		inCluster(t, func(c *cluster) {
			c.deployAll(version{})
			c.loadAndTake("a", places(rows))
			refuse(c, "a")
			c.db.load("a2", places(rows))
			c.wantSign(version{swapped: true, aliased: true}, "refused-rows")
		})
	}
}

func TestCaptureRollbackPassesOverChangesThatReadersCannotSee(t *testing.T) {
	for name, invisible := range map[string]func(*cluster){
		"a hidden row": func(c *cluster) { c.loadAndTake("a", editSecretRows(nil, places(98))) },
		"a removed column": func(c *cluster) {
			c.deployAll(version{filtered: true})
			c.loadAndTake("a", places(98))
		},
		"a column that was removed after it changed": func(c *cluster) {
			c.loadAndTake("a", withoutAreas(1)[:98])
			c.deployAll(version{filtered: true})
		},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, func(c *cluster) {
				c.deployAll(version{filtered: true, area: "integer"})
				c.loadAndTake("a", places(98))
				invisible(c)
				c.want("a", 98, -1)
				c.rollBackRows("a")
				c.want("a", 100, -1)
				if c.requestRollback("a") {
					t.Error("a second rollback returns to the load that the first one withdrew")
				}
			})
		})
	}
}

func TestDeploymentRollbackServesNoCaptureThatWasPassedOver(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deployAll(version{})
		c.db.load("a", places(98))
		c.deployAll(version{area: "integer"}, version{})
		c.loadAndTake("a", places(98))
		c.rollBackRows("a")
		c.must(c.ask("ann", &pb.RollbackCommand{Environment: production, Reason: "the column is needed"}).Err())
		c.settle()
		c.want("a", 0, 98)
	})
}

// A history table keeps the old versions of a row under the same id, and its layer hides them.
func TestNewRuleForIDsIsAnnouncedAndHoldsNoCapture(t *testing.T) {
	history := func(versions int) (rows []row) {
		for id := 1; id <= versions; id++ {
			rows = append(rows, row{id: id, secret: true})
		}
		return append(rows, visible(places(100), true)...)
	}
	inClusterWith(t, setup{format: dialects.VisibleIDs - 1}, func(c *cluster) {
		c.db.load("a", history(40))
		c.deployAll(version{filtered: true})
		c.finishUpgrade()
		next := version{filtered: true, capture: `{}`, renamed: true}
		want := []string{"a: 36 feature ids change"}
		if warnings := c.planFor(next).Warnings; !slices.EqualFunc(warnings, want, strings.HasPrefix) {
			t.Errorf("the plan warns: %q", warnings)
		}
		c.db.load("a", history(50))
		c.deployAll(next)
		c.loadAndTake("a", history(90))
		c.want("a", 180, -1)
	})
}

// I30.
func TestRenamingLayerAndSourceTogetherBringsNoDeletedRowBack(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deployAll(version{})
		c.db.load("a", places(150))
		held := c.wantSign(version{renamed: true, aliased: true}, "change-limit")
		c.loadAndTake("a", places(99))
		for _, approver := range []string{"ann", "bob"} {
			c.ask(approver, &pb.ApproveCaptureCommand{CaptureId: held.ID})
		}
		c.settle()
		c.want("a", 99, -1)
	})
}
