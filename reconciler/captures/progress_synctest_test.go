package captures_test

import (
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestNewCheckNeedsNoDatabaseIfThePublishedCapturePasses(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deploy(version{serial: 1, capture: `{}`})
		c.loadAndTake("a", places(10))
		c.db.fail(geo.ErrUnavailable)
		c.deploy(version{serial: 2, capture: `{}`, check: `{"count": {"max": 100}}`})
		c.want("a", 100, 10)
	})
}

// I27: a preview without a capture would read the table, which may have a broken load.
func TestCommitWithANewCheckIsPreviewedFromThePublishedCapture(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deploy(version{serial: 1, capture: `{}`})
		id := c.commit(version{serial: 2, capture: `{}`, check: `{"count": {"max": 100}}`}, true)
		state := c.store.State()
		choice, err := capture.ForDeployment(c.versions, state, state.Deployment(id))
		c.must(err)
		if !choice.Binding().SameRows(capture.Published(state, production)) || len(choice.Missing()) != 2 {
			t.Errorf("the preview has %v, and %d tables wait", choice.Binding(), len(choice.Missing()))
		}
	})
}

func TestChangedCheckGetsItsOwnCapture(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deploy(version{serial: 1, capture: `{}`, check: `{"count": {"max": 100}}`})
		for _, name := range layerIDs() {
			c.loadAndTake(name, places(101))
		}
		c.want("a", 100, -1)
		c.deploy(version{serial: 2, capture: `{}`, check: `{"count": {"min": 101}}`})
		c.want("a", 101, -1)
	})
}

func TestHeldReadsKeepTheCaptureOfAPausedDeployment(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deploy(version{serial: 1, filtered: true, capture: alwaysApproved})
		c.db.load("a", places(101))
		c.commit(version{serial: 2, capture: alwaysApproved}, false)
		c.settle()
		own := c.waiting("a")
		c.must(c.ask("ann", &pb.PauseCommand{Environment: production, Reason: "until tonight"}).Err())
		c.settle()
		reads := c.db.readsOf("a")
		time.Sleep(2 * time.Hour)
		if now := c.waiting("a"); own.DeploymentID == "" || now.ID != own.ID || c.db.readsOf("a") == reads {
			t.Errorf("the deployment had %+v, and now %+v waits", own, now)
		}

		c.loadAndTake("a", places(102))
		if table := c.table("a"); table.Waiting != own.ID || !strings.Contains(table.AnswerError, own.DeploymentID) || table.Failure != "" {
			t.Errorf("after a request, the table is %+v", table)
		}
		c.must(c.ask("ann", &pb.ResumeCommand{Environment: production}).Err())
		c.approve("a", "ann", "bob")
		time.Sleep(2 * time.Minute)
		c.want("a", 101, 102)
	})
}

func TestDroppedTableFailsItsCaptureWithTheCause(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deploy(version{serial: 1, capture: `{}`})
		c.db.locked(func() { delete(c.db.tables, "a") })
		c.take("a")
		c.settle()
		c.want("a", 100, -1)
		failed := c.store.State().Capture(c.table("a").Failed)
		if failed == nil || failed.Message != "layer a: found no table" || failed.SHA256 != "" {
			t.Errorf("the failed capture is %+v", failed)
		}
	})
}

func TestSlowTableHoldsUpOthersOnlyForTheCommandTimeout(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deploy(version{serial: 1, capture: `{}`})
		slow := make(chan struct{})
		defer close(slow)
		c.db.onRead = func(layer *model.Layer) {
			if layer.Table == "a" {
				<-slow
			}
		}
		c.take("a")
		c.settle()
		c.loadAndTake("b", places(101))
		c.want("b", 100, -1)
		time.Sleep(30 * time.Second)
		c.want("b", 101, -1)
	})
}

func TestTableSaysWhyItIsBehind(t *testing.T) {
	failWith := func(err error) func(*cluster) {
		return func(c *cluster) {
			c.db.fail(err)
			c.take("a")
		}
	}
	for reason, cause := range map[string]func(*cluster){
		capture.LagLocked:     failWith(registry.ErrLocked),
		capture.LagFailed:     failWith(geo.ErrUnavailable),
		capture.LagWaiting:    func(c *cluster) { c.loadAndTake("a", places(10)) },
		capture.LagRejected:   refusals()["after_rejection"],
		capture.LagRolledBack: refusals()[fsm.ReasonAfterRollback],
	} {
		inCluster(t, func(c *cluster) {
			c.deploy(version{serial: 1, capture: `{"every": "1h"}`})
			start := time.Now()
			cause(c)
			time.Sleep(time.Minute)
			if lag := capture.LagOf(c.store.State(), c.table("a")); lag.Reason != reason || lag.Since < start.UnixMilli() {
				t.Errorf("got %+v, want %s", lag, reason)
			}
			c.db.fail(nil)
			c.db.load("a", places(100))
			time.Sleep(2 * time.Hour)
			if lag := capture.LagOf(c.store.State(), c.table("a")); lag.Reason != "" {
				t.Errorf("%s: the table has the published rows, and is behind: %+v", reason, lag)
			}
		})
	}
}
