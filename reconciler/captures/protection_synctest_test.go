package captures_test

import (
	"slices"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/geo"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// I30: secret rows are hidden, then deleted, and then the filter goes. The first capture still has them.
func TestRemovingAFilterServesNoDeletedRows(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deploy(version{serial: 1, capture: `{}`})
		c.deploy(version{serial: 2, filtered: true, capture: `{}`})
		c.db.load("a", visible(places(100), true))
		c.deploy(version{serial: 3, capture: `{}`})
		c.want("a", 90, -1)
	})
}

// I30: the rows that were deleted return with the older capture, and go again without a person, although they exceed the limit.
func TestRollbackToAnOlderCaptureReadsTheTableAgain(t *testing.T) {
	for _, renamed := range []bool{false, true} {
		inCluster(t, func(c *cluster) {
			c.deploy(version{serial: 1, capture: `{}`})
			c.deploy(version{serial: 2, filtered: true, renamed: renamed, capture: `{}`})
			c.loadAndTake("a", places(80))
			c.approve("a", "ann", "bob")

			c.db.fail(geo.ErrUnavailable)
			c.must(c.ask("ann", &pb.RollbackCommand{Environment: production, Reason: "wrong"}).Err())
			c.settle()
			c.want("a", 100, -1)
			c.db.fail(nil)
			time.Sleep(time.Minute)
			c.want("a", 80, -1)
		})
	}
}

// refusals are the two ways to refuse the rows places(101) of the table a.
func refusals() map[string]func(*cluster) {
	return map[string]func(*cluster){
		"after_rejection": func(c *cluster) {
			c.loadAndTake("a", places(200))
			c.reject("a")
			c.db.load("a", places(101))
		},
		"after_rollback": func(c *cluster) {
			c.loadAndTake("a", places(101))
			c.must(c.ask("ann", &pb.RollbackCaptureCommand{Environment: production, Table: c.tableName("a"), Reason: "wrong"}).Err())
			c.settle()
		},
	}
}

func TestRenamedSourcePublishesNoRefusedRows(t *testing.T) {
	for reason, refuse := range refusals() {
		inCluster(t, func(c *cluster) {
			c.deploy(version{serial: 1, capture: `{}`})
			refuse(c)
			c.commit(version{serial: 2, capture: `{}`, renamed: true}, false)
			c.settle()
			state := c.store.State()
			own := state.Capture(state.CapturedTable(production, "gis:a").Waiting)
			if own == nil || own.State != fsm.CaptureAwaitingApproval || !slices.Equal(own.ApprovalReasons, []string{reason}) {
				t.Fatalf("%s: the commit's capture is %+v", reason, own)
			}
			c.want("a", 100, -1)
		})
	}
}

func TestRejectionDuringARenameProtectsTheOldName(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deploy(version{serial: 1, capture: `{}`})
		c.db.load("a", places(200))
		id := c.commit(version{serial: 2, capture: `{}`, renamed: true}, false)
		c.settle()
		own := c.store.State().CapturedTable(production, "gis:a").Waiting
		c.must(c.ask("ann", &pb.RejectCaptureCommand{CaptureId: own, Reason: "wrong"}).Err())
		c.must(c.ask("ann", &pb.CancelCommand{DeploymentId: id, Reason: "not now"}).Err())
		c.loadAndTake("a", places(101))
		c.want("a", 100, 101)
	})
}

// I30: the commit's capture waits for approval, while the table loses a row under its old name.
func TestRenameBringsNoDeletedRowBack(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deploy(version{serial: 1, capture: `{}`})
		c.db.load("a", places(101))
		c.commit(version{serial: 2, capture: alwaysApproved, renamed: true}, false)
		c.settle()
		c.loadAndTake("a", places(98))
		time.Sleep(5 * time.Minute)
		c.settle()
		if c.tableName("a") != "gis:a" {
			t.Fatalf("the commit waits with %+v", c.store.State().CapturedTable(production, "gis:a"))
		}
		c.want("a", 98, -1)
	})
}

func TestRefusalFollowsItsLayerBackThroughARename(t *testing.T) {
	for _, refuse := range refusals() {
		for _, restores := range []bool{false, true} {
			inCluster(t, func(c *cluster) {
				c.deploy(version{serial: 1, capture: `{}`})
				backup := c.backup()
				c.deploy(version{serial: 2, capture: `{}`, renamed: true})
				refuse(c)
				if restores {
					c.must(c.restore(backup).Err())
				} else {
					c.must(c.ask("ann", &pb.RollbackCommand{Environment: production, Reason: "wrong"}).Err())
				}
				c.settle()
				c.take("a")
				c.settle()
				if c.tableName("a") != "db:a" {
					t.Fatal("the source still has its new name")
				}
				c.want("a", 100, 101)
			})
		}
	}
}

func TestTakeReadsAfterARestoreIntoAShorterLog(t *testing.T) {
	var backup []byte
	inCluster(t, func(c *cluster) {
		c.deploy(version{serial: 1, capture: `{}`})
		for range 100 {
			c.take("a")
		}
		c.settle()
		backup = c.backup()
	})
	inCluster(t, func(c *cluster) {
		c.requests = 1000 // the backup remembers the results of the earlier ids
		c.must(c.restore(backup).Err())
		c.settle()
		reads := c.db.readsOf("a")
		c.take("a")
		c.settle()
		if c.db.readsOf("a") == reads {
			t.Errorf("the request counts as answered: %+v", c.table("a"))
		}
	})
}
