package captures_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/internal/config/sharedsettings"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func hourly() version { return version{serial: 1, capture: `{"every": "1h"}`} }

// want fails the test unless a table serves a number of rows, and has a waiting capture with another number, or -1 for none.
func (c *cluster) want(name string, served, waiting int) {
	c.t.Helper()
	held := -1
	if w := c.waiting(name); w != nil {
		held = int(w.Rows)
	}
	if got := len(c.served(name)); got != served || held != waiting {
		c.t.Fatalf("table %s serves %d rows and holds back %d, want %d and %d", name, got, held, served, waiting)
	}
}

func (c *cluster) approve(name string, approvers ...string) {
	c.t.Helper()
	for _, who := range approvers {
		c.must(c.ask(who, &pb.ApproveCaptureCommand{CaptureId: c.waiting(name).ID}).Err())
	}
	c.settle()
}

func TestUnchangedTableCostsOneReadAndNoLogEntry(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deploy(hourly())
		index := c.store.State().Index()
		reads := c.db.readsOf("a")
		time.Sleep(5*time.Hour + time.Minute)
		if more := c.db.readsOf("a") - reads; more != 5 || c.store.State().Index() != index {
			t.Errorf("five hours took %d reads and %d entries", more, c.store.State().Index()-index)
		}
	})
}

func TestTableWithoutIntervalIsReadOnlyOnRequest(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deploy(version{serial: 1, capture: `{}`})
		c.db.load("a", places(101))
		c.elect()
		time.Sleep(48 * time.Hour)
		c.want("a", 100, -1)
		c.take("a")
		c.settle()
		c.want("a", 101, -1)
	})
}

func TestAutomaticPublicationsHaveNoAuditRecords(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deploy(hourly())
		audited := c.store.State().Meta().AuditSequence
		for hour := 1; hour <= 60; hour++ {
			c.db.load("a", places(100+hour))
			time.Sleep(4 * time.Hour)
		}
		c.want("a", 160, -1)
		if more := c.store.State().Meta().AuditSequence - audited; more > 0 {
			t.Errorf("the audit log has %d more records", more)
		}
		retained := slices.DeleteFunc(slices.Collect(c.store.State().Captures(production, "db:a")), func(one *fsm.Capture) bool { return !one.Retained })
		oldest := time.Since(time.UnixMilli(retained[len(retained)-1].PublishedAt))
		if len(retained) < 15 || len(retained) > 17 || oldest < 6*24*time.Hour || oldest > 8*24*time.Hour {
			t.Errorf("%d captures are retained, the oldest for %v; want the last ten, and one a day for a week", len(retained), oldest)
		}
	})
}

func TestLoadInProgressRaisesNoAlarm(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deploy(hourly())
		time.Sleep(59 * time.Minute)
		c.db.locked(func() { delete(c.db.tables, "a") })
		for rows := 0; rows <= 104; rows += 8 {
			time.Sleep(59 * time.Second)
			c.want("a", 100, -1)
			c.db.load("a", places(rows))
		}
		time.Sleep(2 * time.Minute)
		c.want("a", 104, -1)
		if n := len(slices.Collect(c.store.State().Captures(production, "db:a"))); n != 2 {
			t.Errorf("the table has %d captures", n)
		}
	})
}

func TestWaitingCaptureStaysWhilePeopleDecide(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deploy(hourly())
		c.db.load("a", places(50))
		time.Sleep(time.Hour + 2*time.Minute)
		c.want("a", 100, 50)
		c.db.load("a", places(51))
		time.Sleep(23 * time.Hour)
		c.want("a", 100, 50)
		audited := c.store.State().Meta().AuditSequence
		time.Sleep(3 * time.Hour)
		c.want("a", 100, 51)
		if c.store.State().Meta().AuditSequence != audited {
			t.Error("a capture with the same reasons was announced again")
		}

		c.must(c.ask("ann", &pb.RejectCaptureCommand{CaptureId: c.waiting("a").ID, Reason: "incomplete"}).Err())
		c.elect()
		time.Sleep(30 * time.Hour)
		c.want("a", 100, -1)
		c.take("a")
		c.settle()
		c.approve("a", "ann")
		c.want("a", 100, 51)
		c.db.load("a", places(100))
		time.Sleep(time.Hour)
		c.want("a", 100, -1)
	})
}

func TestApprovalPublishesWhatWasShownAndReadsAgain(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deploy(version{serial: 1, capture: `{"approval": "always"}`})
		c.db.load("a", places(101))
		c.take("a")
		c.settle()
		c.db.load("a", places(102))
		c.approve("a", "ann", "bob")
		time.Sleep(time.Minute) // the table has to rest
		c.want("a", 101, 102)
	})
}

func TestPauseHoldsCapturesUnlessOverridden(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deploy(hourly())
		c.must(c.ask("ann", &pb.PauseCommand{Environment: production, Reason: "an incident"}).Err())
		c.db.load("a", places(101))
		time.Sleep(2 * time.Hour)
		c.want("a", 100, 101)
		c.must(c.ask("ann", &pb.ApproveCaptureCommand{CaptureId: c.waiting("a").ID, Override: true, Comment: "needed now"}).Err())
		c.settle()
		c.want("a", 101, -1)
	})
}

// A held capture would otherwise be published with rows that are as old as the pause.
func TestReadsContinueWhileCapturesAreHeld(t *testing.T) {
	dryRun := func(c *cluster) proto.Message {
		settings := sharedsettings.ValueOf(c.store.State().Settings())
		settings.DryRun = true
		return &pb.SetSettings{Settings: settings}
	}
	for _, hold := range []func(*cluster) proto.Message{
		func(*cluster) proto.Message { return &pb.PauseCommand{Environment: production, Reason: "an incident"} },
		func(*cluster) proto.Message { return &pb.PauseCommand{All: true, Reason: "an incident"} },
		dryRun,
	} {
		inCluster(t, func(c *cluster) {
			c.deploy(hourly())
			c.must(c.ask("ann", hold(c)).Err())
			for _, rows := range []int{101, 102} {
				c.db.load("a", places(rows))
				time.Sleep(time.Hour)
				c.want("a", 100, rows)
			}
		})
	}
}

func TestDeploymentReadsATableOnceWhileItsCaptureWaits(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.db.load("a", nil)
		c.commit(hourly(), false)
		c.settle()
		time.Sleep(2 * time.Hour)
		if reads := c.db.readsOf("a"); reads != 2 || c.waiting("a") == nil { // an empty read is repeated once
			t.Errorf("after %d reads, the waiting capture is %+v", reads, c.waiting("a"))
		}
	})
}

// I17: a failed read deletes nothing. A lock is no failure, unless it lasts.
func TestSecondFailedReadRaisesAFinding(t *testing.T) {
	for cause, quiet := range map[error]time.Duration{
		fmt.Errorf("%w: connection refused", geo.ErrUnavailable): 0,
		registry.ErrLocked: time.Hour - time.Minute,
	} {
		inCluster(t, func(c *cluster) {
			c.deploy(hourly())
			c.db.fail(cause)
			time.Sleep(time.Hour + quiet)
			if c.db.readsOf("a") < 2 || c.table("a").Failure != "" {
				t.Errorf("%v: after %d reads, the finding is %q", cause, c.db.readsOf("a"), c.table("a").Failure)
			}
			time.Sleep(time.Hour + 10*time.Minute - quiet)
			if quiet > 0 {
				time.Sleep(time.Hour)
			}
			c.want("a", 100, -1)
			if c.table("a").Failure == "" {
				t.Errorf("%v: there is no finding", cause)
			}
			c.db.fail(nil)
			time.Sleep(5 * time.Minute)
			if failure := c.table("a").Failure; failure != "" {
				t.Errorf("%v: the finding stays: %s", cause, failure)
			}
		})
	}
}

func TestNewLeaderRetriesAFailedRequestUntilItSucceeds(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deploy(version{serial: 1, capture: `{}`})
		c.db.fail(geo.ErrUnavailable)
		c.take("a")
		time.Sleep(time.Second)
		c.elect()
		time.Sleep(5 * time.Minute)
		if c.table("a").Failure == "" {
			t.Error("there is no finding")
		}
		c.db.fail(nil)
		time.Sleep(5 * time.Minute)
		c.db.load("a", places(101))
		c.elect()
		time.Sleep(time.Hour)
		c.want("a", 100, -1) // nobody has asked again
	})
}

func TestCancelledDeploymentPublishesNothing(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deploy(version{serial: 1, filtered: true, capture: `{}`})
		c.db.load("a", places(50))
		c.db.load("b", places(101))
		id := c.commit(version{serial: 2, capture: `{}`}, false)
		c.settle()
		c.want("a", 100, 50)
		c.want("b", 100, 101)
		c.must(c.ask("ann", &pb.CancelCommand{DeploymentId: id, Reason: "not now"}).Err())
		c.settle()
		c.want("a", 100, -1)
		c.want("b", 100, -1)
	})
}

func TestAutomaticRollbackRestoresThePredecessors(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deploy(version{serial: 1, filtered: true, capture: `{}`})
		c.db.load("a", places(101))
		id := c.commit(version{serial: 2, capture: `{"approval": "always"}`}, false)
		c.settle()
		c.approveAndBreak(id)
		c.want("a", 100, -1)
		if d := c.store.State().Deployment(id); d.State != fsm.RolledBack || c.table("a").Use.ApproveAlways {
			t.Errorf("the deployment is %s, and its settings are %+v", d.State, c.table("a").Use)
		}
	})
}

func (c *cluster) approveAndBreak(id string) {
	for _, who := range []string{"ann", "bob"} {
		c.must(c.ask(who, &pb.ApproveCaptureCommand{CaptureId: c.waiting("a").ID}).Err())
	}
	for c.store.State().Deployment(id).Activation == 0 {
		c.advance(true)
	}
	c.want("a", 101, -1)
	c.db.fail(geo.ErrUnavailable) // or the read after the rollback would replace its capture
	c.advance(true)
	c.settle()
}

func TestFirstCaptureNeedsApprovalOnlyIfItIsEmpty(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.db.load("a", nil)
		c.commit(version{serial: 1, capture: `{"approval": "always"}`}, false)
		c.settle()
		a := c.waiting("a")
		b := c.waiting("b")
		if a.State != fsm.CaptureAwaitingApproval || b.State != fsm.CapturePending {
			t.Fatalf("the empty table is %s, and the other %s", a.State, b.State)
		}
		c.approve("a", "ann", "bob")
		c.want("b", 100, -1)
	})
}

func TestEarlierCapturesYieldTheirRoomToCommits(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deploy(hourly())
		c.db.load("a", places(101))
		time.Sleep(2 * time.Hour)
		state := c.store.State()
		earlier := state.Capture(c.table("a").Published()).Base
		free := state.MaxDataBytes()
		for inUse := range state.CapturesInUse() {
			free -= inUse.Size
		}
		reserve := func(size int64) error {
			files := []versioncodec.Reference{{SHA256: strings.Repeat("a", 64), Size: size, Path: "data/large.csv"}}
			return c.apply(0, "", fsm.ReserveData(production, strings.Repeat("b", 64), "commit", files)[0]).Err()
		}
		if reserve(free+1) == nil || !c.store.State().Capture(earlier).Retained {
			t.Fatal("a commit took the room of a published capture, or a refused one took that of an earlier capture")
		}
		c.must(reserve(free))
		if c.store.State().Capture(earlier).Retained {
			t.Error("the earlier capture is retained beyond the limit")
		}
		c.want("a", 101, -1)
	})
}

func TestRemovedEnvironmentLosesItsCaptures(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deploy(hourly())
		c.db.load("a", places(50))
		c.take("a")
		c.settle()
		c.want("a", 100, 50)
		other := &pb.EnvironmentValue{Name: "other", Branch: "main", Policy: &pb.PolicyValue{}}
		settings := &pb.SettingsValue{RepositoryUrl: "file:///config", PollIntervalMs: 30_000, Environments: []*pb.EnvironmentValue{other}}
		c.must(c.ask("ann", &pb.SetSettings{Settings: settings}).Err())
		reads := c.db.readsOf("a")
		time.Sleep(2 * time.Hour)
		if c.db.readsOf("a") != reads || len(c.served("a")) != 100 {
			t.Error("a retired environment is still captured, or no longer served")
		}
		c.must(c.ask("ann", &pb.RemoveEnvironment{Environment: production}).Err())
		for f := range c.store.State().DataFiles() {
			if f.Refs > 0 {
				t.Errorf("%s is still retained", f.Path)
			}
		}
		if c.table("a") != nil {
			t.Error("the table is still on record")
		}
	})
}
