package captureloop_test

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
	"github.com/honua-io/honua-gitops/test/seed"
)

// rowSimulation plays random events in two environments that capture the same tables.
type rowSimulation struct {
	*rowModel

	random *rand.Rand
	// lastID is the highest id so far. A deleted row's id is never used again.
	lastID int
	// versions has the environment of each serial.
	versions []string
	// minimum is the number of visible rows with which a table passes the checks of all commits so far.
	minimum int
	backups [][]byte
}

// I30: deleted rows reach no new audience, no commit lifts a refusal, a finished erasure lasts, and approved commits end.
func TestRowsAgainstModel(t *testing.T) {
	seed.Run(t, 10, func(t *testing.T, random *rand.Rand) {
		inCluster(t, func(c *cluster) {
			s := &rowSimulation{rowModel: newRowModel(c), random: random, lastID: 40, minimum: 10}
			for _, table := range []string{"a", "a2", "b"} {
				c.db.load(table, places(s.lastID))
			}
			s.locked(func() { c.observe = s.observe })
			c.db.onRead = s.noteRead
			for _, env := range environments() {
				c.in(env).deploy(version{serial: s.newSerial(env), capture: `{}`})
			}
			for step := 0; step < 200 && !t.Failed(); step++ {
				s.step()
			}
			if !t.Failed() {
				s.checkCommitsEnd()
				s.checkLayersCatchUp()
				s.replaceCluster()
				s.checkLayersCatchUp()
			}
		})
	})
}

func (s *rowSimulation) newSerial(env string) (serial int) {
	s.locked(func() {
		serial = len(s.versions)
		s.versions = append(s.versions, env)
	})
	return serial
}

func (s *rowSimulation) noteRead(layer *catalog.Layer) {
	serial, _ := strconv.Atoi(layer.Title) // version.files writes it
	s.locked(func() { s.layers[layerKey{s.versions[serial], layer.ID}].owesRead = false })
}

func (s *rowSimulation) active(c *cluster) (v version) {
	s.locked(func() { v = s.byDigest[c.environment().Base().Digest] })
	return v
}

func (s *rowSimulation) step() {
	c := s.in(seed.Pick(s.random, production, production, staging))
	layer := seed.Pick(s.random, "a", "a", "a", "b")
	for _, event := range seed.Pick(s.random, [][]func(*cluster, string){
		{s.change},
		{s.change, (*cluster).take},
		{s.change, (*cluster).take, s.settleAll, s.decide},
		{s.change, (*cluster).take, s.settleAll, s.decide},
		{s.commitRandom},
		{s.commitRandom, s.settleAll},
		{s.commitRandom, s.settleAll, s.decide},
		{s.commitRandom, s.settleAll, s.change, (*cluster).take, s.settleAll, s.decide},
		{s.decide},
		{s.decideDeployment},
		{s.rollBack},
		{s.rollBack, s.rest},
		{s.disturb},
		{s.disturb},
	}...) {
		event(c, layer)
	}
	for range s.random.IntN(4) {
		for _, env := range environments() {
			s.in(env).advance(s.random.IntN(6) == 0)
		}
		time.Sleep(seed.Pick(s.random, 0, 7*time.Millisecond, 15*time.Millisecond, 40*time.Millisecond, time.Second, 20*time.Minute))
	}
}

func (s *rowSimulation) settleAll(*cluster, string) {
	for _, env := range environments() {
		s.in(env).settle()
	}
}

func (s *rowSimulation) withNewRows(rows []row, count int) []row {
	for range count {
		s.lastID++
		rows = append(rows, row{id: s.lastID, secret: s.random.IntN(5) == 0})
	}
	return rows
}

// change changes the table of a layer, within the default limits or beyond them.
func (s *rowSimulation) change(c *cluster, layer string) {
	table := s.active(c).table(layer)
	rows := s.db.rows(table)
	without := func(count int) []row {
		for range min(count, len(rows)-10) {
			at := s.random.IntN(len(rows))
			rows = slices.Delete(rows, at, at+1)
		}
		return rows
	}
	s.load(table, seed.Pick(s.random,
		func() []row { return s.withNewRows(rows, 2) },
		func() []row { return s.withNewRows(rows, 2) },
		func() []row { return s.withNewRows(without(15), 15) },
		func() []row { return without(2) },
		func() []row { return without(2) },
		func() []row { return visible(rows, true) },
	)())
}

// decide decides about the waiting captures of a layer, also those of its other tables.
func (s *rowSimulation) decide(c *cluster, layer string) {
	for waiting := range s.store.State().CapturesInUse() {
		switch {
		case !waiting.State.Waiting() || waiting.Environment != c.env || tableOf(waiting)[:1] != layer:
		case s.random.IntN(3) > 0:
			s.approveCapture(waiting)
		default:
			s.ask("ann", &pb.RejectCaptureCommand{CaptureId: waiting.ID, Reason: "wrong"})
			if s.random.IntN(2) == 0 {
				s.shrinkLoad(c, layer)
			}
		}
	}
}

// shrinkLoad undoes a rejected load except for two of its rows, so that the rest is within the limits.
func (s *rowSimulation) shrinkLoad(c *cluster, layer string) {
	table := s.active(c).table(layer)
	served := idsOf(c.served(layer))
	kept := 0
	s.load(table, slices.DeleteFunc(s.db.rows(table), func(r row) bool {
		if !served[r.id] {
			kept++
		}
		return !served[r.id] && kept > 2
	}))
}

func (s *rowSimulation) approveCapture(c *fsm.Capture) {
	s.ask("ann", &pb.ApproveCaptureCommand{CaptureId: c.ID})
	s.ask("bob", &pb.ApproveCaptureCommand{CaptureId: c.ID})
}

// commitRandom commits a version that differs from the active one in one respect.
func (s *rowSimulation) commitRandom(c *cluster, _ string) {
	v := s.active(c)
	v.serial = s.newSerial(c.env)
	v.check = ""
	seed.Pick(s.random,
		func() { v.filtered = !v.filtered },
		func() { v.filtered = !v.filtered },
		func() { v.renamed = !v.renamed },
		func() { v.capture = seed.Pick(s.random, `{}`, `{}`, `{"every": "1h"}`, alwaysApproved) },
		func() {
			if s.random.IntN(3) > 0 {
				s.copyTable(v.table("a"), version{swapped: !v.swapped}.table("a"))
			}
			v.swapped = !v.swapped
		},
		func() { // the tables pass this check now, but their published captures may not
			minimum := min(len(visible(s.db.rows(v.table("a")), true)), len(visible(s.db.rows("b"), true)))
			v.check = fmt.Sprintf(`{"count": {"min": %d}}`, max(1, minimum))
			s.minimum = max(s.minimum, minimum)
		},
	)()
	c.commit(v, s.random.IntN(3) == 0)
}

// copyTable gives a table the rows of another one, except those that were deleted from it.
func (s *rowSimulation) copyTable(from, to string) {
	rows := s.db.rows(from)
	s.locked(func() { rows = slices.DeleteFunc(rows, func(r row) bool { return s.deletedAt[rowKey{to, r.id}] != 0 }) })
	s.load(to, rows)
}

func (s *rowSimulation) decideDeployment(c *cluster, _ string) {
	for _, id := range c.environment().Waiting {
		if s.random.IntN(4) == 0 {
			s.ask("ann", &pb.CancelCommand{DeploymentId: id, Reason: "not now"})
			continue
		}
		s.ask("ann", &pb.ApproveCommand{DeploymentId: id})
		s.ask("bob", &pb.ApproveCommand{DeploymentId: id})
	}
}

func (s *rowSimulation) rollBack(c *cluster, layer string) {
	seed.Pick(s.random,
		func() { s.ask("ann", &pb.RollbackCommand{Environment: c.env, Reason: "wrong"}) },
		func() {
			s.ask("ann", &pb.RollbackCaptureCommand{Environment: c.env, Table: c.tableName(layer), Reason: "wrong"})
		},
		func() {
			if len(s.backups) > 0 {
				s.restore(seed.Pick(s.random, s.backups...))
			}
		},
	)()
}

func (s *rowSimulation) disturb(c *cluster, layer string) {
	seed.Pick(s.random,
		s.elect,
		func() { s.db.fail(seed.Pick(s.random, nil, errors.New("the database is down"))) },
		func() { s.ask("ann", &pb.PauseCommand{Environment: c.env, Reason: "an incident"}) },
		func() { s.ask("ann", &pb.ResumeCommand{Environment: c.env}) },
		func() { s.backups = append(s.backups, s.backup()) },
		func() { s.eraseRow(c, layer) },
	)()
}

// eraseRow deletes a row from all tables of a layer, and erases their captures.
func (s *rowSimulation) eraseRow(c *cluster, layer string) {
	served := c.served(layer)
	if len(served) == 0 {
		return
	}
	e := &erasure{id: seed.Pick(s.random, served...).id}
	for _, table := range []string{layer, version{swapped: true}.table(layer)} {
		s.load(table, slices.DeleteFunc(s.db.rows(table), func(r row) bool { return r.id == e.id }))
	}
	s.locked(func() { e.tables = maps.Clone(s.layers[layerKey{c.env, layer}].tables) })
	s.must(c.erase(layer).Err())
	s.locked(func() { s.erasures = append(s.erasures, e) })
}

// rest ends all trouble for a while. A table whose deleted rows have returned has to be read by then.
func (s *rowSimulation) rest(*cluster, string) {
	s.db.fail(nil)
	s.ask("ann", &pb.ResumeCommand{All: true})
	for _, env := range environments() {
		s.ask("ann", &pb.ResumeCommand{Environment: env})
	}
	s.settleAll(nil, "")
	time.Sleep(5 * time.Minute)
	for key, layer := range s.layers {
		c := s.in(key.env)
		busy := c.waiting(key.id) != nil || c.environment().Operation != nil || len(c.environment().Waiting) > 0
		s.locked(func() {
			if layer.owesRead && !busy {
				s.fail("I30: deleted rows of %v have returned, and the table was not read again", key)
			}
		})
	}
}

// approveAll lets the cluster work for a while, and approves every capture that waits.
func (s *rowSimulation) approveAll() {
	for range 4 {
		s.rest(nil, "")
		for waiting := range s.store.State().CapturesInUse() {
			if waiting.State == fsm.CaptureAwaitingApproval {
				s.approveCapture(waiting)
			}
		}
	}
	s.settleAll(nil, "")
}

// grow gives every table rows that nobody has rejected, and that pass every check.
func (s *rowSimulation) grow() {
	for _, table := range []string{"a", "a2", "b"} {
		rows := s.withNewRows(s.db.rows(table), 1)
		for len(visible(rows, true)) < s.minimum {
			rows = s.withNewRows(rows, 1)
		}
		s.load(table, rows)
	}
}

// checkCommitsEnd checks that no approved commit or rollback waits once the database answers, without anybody's capture take.
// Then it commits a check that only new rows pass.
func (s *rowSimulation) checkCommitsEnd() {
	s.grow()
	s.approveAll()
	for _, env := range environments() {
		c := s.in(env)
		if op := c.environment().Operation; op != nil {
			s.fail("the operation %+v does not end", op)
		}
		for d := range s.store.State().Deployments(env) {
			if d.State == fsm.Pending {
				s.fail("deployment %s does not end", d.ID)
			}
		}
	}
	v := s.active(s.cluster)
	v.serial = s.newSerial(production)
	minimum := max(len(s.served("a")), len(s.served("b"))) + 1
	v.check = fmt.Sprintf(`{"count": {"min": %d}}`, minimum)
	s.minimum = max(s.minimum, minimum)
	s.grow()
	id := s.commit(v, false)
	s.approveAll()
	if d := s.store.State().Deployment(id); d.State != fsm.Completed {
		s.fail("a commit whose check the tables pass is %s: %s", d.State, d.Error)
	}
}

// checkLayersCatchUp checks that each layer serves its table's current rows after a capture take.
func (s *rowSimulation) checkLayersCatchUp() {
	s.grow()
	for key := range s.layers {
		s.in(key.env).take(key.id)
	}
	s.approveAll()
	for key := range s.layers {
		c := s.in(key.env)
		if got, want := c.served(key.id), s.db.rows(s.active(c).table(key.id)); !slices.Equal(got, want) {
			s.fail("%v serves %d rows, and its table has %d: %+v", key, len(got), len(want), c.table(key.id))
		}
	}
}

// replaceCluster restores a backup into a new cluster, whose log is shorter.
func (s *rowSimulation) replaceCluster() {
	backup := s.backup()
	s.stop()
	s.start(setup{})
	s.must(s.restore(backup).Err())
}
