package captures_test

import (
	"slices"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// person is the row that has to be forgotten.
const person = 17

func withoutPerson() []row {
	return slices.DeleteFunc(places(100), func(r row) bool { return r.id == person })
}

// erase erases the captures of the layer with the given id, as the admin API does.
func (c *cluster) erase(layer string) fsm.Result {
	return c.eraseWith(&pb.EraseCapturesCommand{Layer: layer})
}

func (c *cluster) eraseWith(m *pb.EraseCapturesCommand) fsm.Result {
	state := c.store.State()
	if subject := capture.Find(c.versions, state, state.Environment(c.env), m.GetLayer()); subject != nil {
		m.Origins = subject.Erasure(c.versions, state, false).Origins
	}
	m.Environment = c.env
	m.Reason = "a request"
	return c.ask("ann", m)
}

// wantForgotten checks that no file of the table a has the person. The table b has to be without that row too.
func (c *cluster) wantForgotten() {
	c.t.Helper()
	for f := range c.store.State().DataFiles() {
		rows := c.db.file(f.SHA256)
		if f.RemovedAtMs == 0 && slices.ContainsFunc(rows, func(r row) bool { return r.id == person }) {
			c.t.Errorf("I30: the cluster keeps the person in %s", f.Path)
		}
	}
}

func withPersonOnlyInA(t *testing.T, test func(*cluster)) {
	t.Helper()
	inCluster(t, func(c *cluster) {
		c.db.load("b", withoutPerson())
		c.deploy(version{serial: 1, capture: `{}`})
		test(c)
	})
}

func TestErasureOutlastsRenamesRollbacksAndRestores(t *testing.T) {
	withPersonOnlyInA(t, func(c *cluster) {
		backup := c.backup()
		c.deploy(version{serial: 2, capture: `{}`, renamed: true})
		c.deploy(version{serial: 3, capture: `{}`, renamed: true})
		c.db.load("a", withoutPerson())
		c.must(c.erase("a").Err())
		c.settle()
		c.want("a", 99, -1)
		c.wantForgotten()

		c.db.fail(geo.ErrUnavailable)
		if c.ask("ann", &pb.RollbackCaptureCommand{Environment: production, Table: "gis:a", Reason: "wrong"}).Err() == nil {
			t.Error("a capture from before the erasure can be rolled back to")
		}
		c.must(c.restore(backup).Err())
		c.settle()
		c.wantForgotten()
	})
}

func TestErasureRenewsACaptureWithTheSameRows(t *testing.T) {
	withPersonOnlyInA(t, func(c *cluster) {
		c.loadAndTake("a", withoutPerson())
		served := c.table("a").Published()
		c.must(c.erase("a").Err())
		c.settle()
		state := c.store.State()
		if c.table("a").Published() != served || state.Erased(state.Capture(served)) {
			t.Errorf("capture %s was not renewed: %+v", served, c.table("a"))
		}
		c.wantForgotten()

		c.loadAndTake("a", places(100)) // no bytes are banned
		c.want("a", 100, -1)
	})
}

// `honua capture erase` marks all existing captures of a table as erased. Here the cluster learns of the erasure by
// restoring a backup, which triggers no immediate read of the table. When the next scheduled read finds the same rows,
// the leader must still write that read to the Raft log, so that the served capture no longer counts as erased.
func TestScheduledReadRenewsAnErasedCapture(t *testing.T) {
	var backup []byte
	inCluster(t, func(c *cluster) {
		c.deploy(hourly())
		c.must(c.erase("a").Err())
		backup = c.backup()
	})
	inCluster(t, func(c *cluster) {
		c.deploy(hourly())
		c.must(c.restore(backup).Err())
		served := c.table("a").Published()
		isErased := func() bool { return c.store.State().Erased(c.store.State().Capture(served)) }
		if !isErased() {
			t.Fatal("the erasure of the backup does not cover the capture")
		}
		time.Sleep(time.Hour + time.Minute)
		if isErased() || c.table("a").Published() != served {
			t.Errorf("capture %s was not renewed: %+v", served, c.table("a"))
		}
	})
}

func TestErasedCaptureIsServedUntilItsSuccessorIsApproved(t *testing.T) {
	withPersonOnlyInA(t, func(c *cluster) {
		c.loadAndTake("a", places(50))
		c.db.load("a", places(10))
		c.must(c.erase("a").Err())
		c.settle()
		c.want("a", 100, 10)
		before := c.store.State()
		if !before.Erased(before.Capture(c.table("a").Published())) {
			t.Error("the served capture counts as renewed")
		}
		c.approve("a", "ann", "bob")
		c.wantForgotten()
		if c.store.State().DataRemovedAt() <= before.DataRemovedAt() {
			t.Error("the nodes are not told to clean their disks again")
		}
	})
}

func TestReadThatBeganBeforeAnErasureIsDiscarded(t *testing.T) {
	for name, rows := range map[string][]row{"new rows": places(101), "the served rows": places(100)} {
		withPersonOnlyInA(t, func(c *cluster) {
			c.db.load("a", rows)
			reads := 0
			c.db.onRead = func(*model.Layer) {
				reads++
				if reads == 1 { // the read has its snapshot when the row is deleted and erased
					c.erase("a")
				} else {
					c.db.fail(geo.ErrUnavailable)
				}
			}
			c.take("a")
			c.settle()
			c.want("a", 100, -1)
			if state := c.store.State(); !state.Erased(state.Capture(c.table("a").Published())) {
				t.Errorf("%s: the read has finished the erasure", name)
			}
		})
	}
}

func TestRemovingACaptureBansOnlyItsOwnFile(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deploy(version{serial: 1, capture: `{}`})
		first := c.table("a").Published()
		c.loadAndTake("a", places(102))
		leaked := c.store.State().Capture(c.table("a").Published())
		c.loadAndTake("a", places(101))
		later := c.table("a").Published()
		reads := c.db.readsOf("a")
		c.must(c.ask("ann", &pb.RemoveData{Sha256: leaked.SHA256, Reason: "personal data"}).Err())
		c.settle()
		state := c.store.State()
		if state.Capture(first).Retained || state.Capture(leaked.ID).Retained || state.Erased(state.Capture(later)) || c.db.readsOf("a") != reads {
			t.Errorf("the removal keeps an earlier capture, erases a later one, or reads the table")
		}
		c.loadAndTake("a", places(100))
		c.want("a", 100, -1)
	})
}

func TestHistoryFollowsARenamedSource(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deploy(version{serial: 1, capture: `{}`})
		first := c.table("a").Published()
		for serial := 2; serial <= 3; serial++ {
			c.deploy(version{serial: serial, capture: `{}`, renamed: true})
		}
		state := c.store.State()
		history := capture.Find(c.versions, state, c.environment(), "a").Captures(state)
		if got := history[len(history)-1]; got.ID != first || got.Retained {
			t.Errorf("the first capture is %+v", got)
		}
	})
}

// I30.
func TestErasureCoversViewsAndLayersThatAreGone(t *testing.T) {
	for name, test := range map[string]struct {
		then  []version
		layer string
	}{
		"a view of its table":    {layer: "a"},
		"the table of its view":  {layer: "v"},
		"a disabled layer":       {[]version{{withView: true, disabled: true}}, "a"},
		"a layer removed before": {[]version{{withView: true, removed: true}, {withView: true, removed: true}}, "a"},
		"its former id":          {[]version{{withView: true, aliased: true, role: "staff"}}, "a"},
	} {
		t.Run(name, func(t *testing.T) {
			withPersonOnlyInA(t, func(c *cluster) {
				c.deployAll(version{withView: true})
				c.in(staging).deployAll(version{withView: true, removed: true, role: "guest"})
				c.deployAll(test.then...)
				c.db.load("a", withoutPerson())
				reads := c.db.readsOf("b")
				c.must(c.erase(test.layer).Err())
				c.settle()
				c.wantForgotten()
				if c.db.readsOf("b") != reads {
					t.Error("the erasure covers an unrelated table")
				}
			})
		})
	}
}

// I30.
func TestUnchangedMaterializedViewKeepsAnErasureOpen(t *testing.T) {
	for name, finish := range map[string]func(*cluster){
		"its rows change": func(c *cluster) {
			c.db.load("a", withoutPerson())
			c.take("v")
		},
		"it is refreshed": func(c *cluster) {
			c.db.locked(func() { c.db.materialized = "second file" })
			c.erase("a")
		},
		"the operator says so": func(c *cluster) { c.eraseWith(&pb.EraseCapturesCommand{Layer: "a", ConfirmRefreshed: true}) },
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, func(c *cluster) {
				c.db.locked(func() { c.db.materialized = "first file" })
				c.deployAll(version{withView: true})
				isOpen := func() bool { return c.store.State().Erased(c.published("v")) }
				for range 2 {
					c.must(c.erase("a").Err())
					c.settle()
					if !isOpen() || c.store.State().Erased(c.published("a")) {
						t.Fatalf("the erasure is open for the view: %t", isOpen())
					}
				}
				finish(c)
				c.settle()
				if isOpen() {
					t.Error("the erasure is still open")
				}
			})
		})
	}
}

// I20, I30: an erasure must delete a capture's file even if two restored backups list that capture under different table
// names. Such backups come from 0.8.0 (state format 8), where renaming a data source moves its captures to a new table
// name.
func TestErasureReleasesAFileThatTwoBackupsNameDifferently(t *testing.T) {
	for name, upgradeFirst := range map[string]bool{"restored in format 9": true, "leaked in format 8": false} {
		t.Run(name, func(t *testing.T) {
			inClusterWith(t, setup{format: format.Erasures}, func(c *cluster) {
				c.db.load("b", withoutPerson())
				c.deployAll(version{})
				first := c.backup()
				c.deployAll(version{renamed: true}, version{renamed: true})
				second := c.backup()
				if upgradeFirst {
					c.finishUpgrade()
				}
				for _, backup := range [][]byte{first, second} {
					c.must(c.restore(backup).Err())
					c.settle()
				}
				if !upgradeFirst {
					c.finishUpgrade()
				}
				c.db.load("a", withoutPerson())
				c.must(c.erase("a").Err())
				c.settle()
				c.wantForgotten()
			})
		})
	}
}

// I30: a request can arrive while the leader still raises the format. Its origins then come from a state whose records do
// not identify their tables, and must cover the captures of other roles all the same.
func TestErasureThatIsPreparedBeforeTheUpgradeCoversOtherRoles(t *testing.T) {
	inClusterWith(t, setup{format: format.Erasures}, func(c *cluster) {
		c.deployAll(version{role: "web"})
		c.in(staging).deployAll(version{role: "guest"})
		state := c.store.State()
		origins := capture.Find(c.versions, state, c.environment(), "a").Erasure(c.versions, state, false).Origins
		for _, origin := range state.CaptureOrigins(c.in(staging).table("a")) {
			if !slices.Contains(origins, origin) {
				t.Errorf("the erasure covers %q, but not %s", origins, origin)
			}
		}
	})
}

// I30: a new cluster does not know which rows were erased after a backup was taken. A restore with --without-captures
// must therefore take no rows from the backup, and read the tables again.
func TestRestoreWithoutCapturesReadsTheTablesAgain(t *testing.T) {
	var backup []byte
	withPersonOnlyInA(t, func(c *cluster) {
		c.loadAndTake("a", places(101))
		c.loadAndTake("a", places(50))
		backup = c.backup()
	})
	inCluster(t, func(c *cluster) {
		c.requests = 1000 // avoid the request ids whose results the backup has stored
		c.db.load("a", withoutPerson())
		c.must(c.restoreWithoutCaptures(backup).Err())
		if files := slices.Collect(c.store.State().DataFiles()); len(files) > 0 {
			t.Fatalf("the cluster has the file %s", files[0].Path)
		}
		c.settle()
		state := c.store.State()
		if own := state.Capture(state.CapturedTable(production, "db:a").Waiting); own == nil || own.Rows != 99 {
			t.Fatalf("the table waits with %+v", own)
		}
	})
}
