package captureloop_test

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
	"github.com/honua-io/honua-gitops/test/seed"
)

func tableNames() []string { return []string{"a", "b"} }

// model checks I27, I29 and I30 after every entry. It knows the rows in each file and what people decided, and none of the leader's
// verdicts.
type model struct {
	*cluster

	// approvers and rollbacks are the acknowledged decisions, by capture.
	approvers map[string][]string
	rollbacks map[string]bool
	// published has the captures that were ever served.
	published map[string]bool
	// afterRollback has the tables whose next change needs approval, and always says that all changes do.
	afterRollback map[string]bool
	always        bool
	// rejected has the tables whose last decision was a rejection.
	rejected map[string]bool
	limits   limitModel
	// displaced has, by table, the capture in whose place the last activation put an earlier one.
	displaced map[string]*fsm.Capture
	// erasedReads has, by table, the number of reads before its last erasure.
	erasedReads map[string]int
	// approved has the serials of the versions that were ever allowed to start.
	approved sync.Map
}

func (m *model) fail(format string, args ...any) {
	m.t.Errorf("entry %d: %s", m.store.State().Index(), fmt.Sprintf(format, args...))
}

func (m *model) observe(before, after *fsm.State, payload *pb.Payload, who string, result fsm.Result) {
	if result.Refusal != nil {
		return
	}
	switch {
	case payload.GetApproveCapture() != nil && !slices.Contains(m.approvers[result.Message], who):
		m.approvers[result.Message] = append(m.approvers[result.Message], who)
	case payload.GetRollbackCapture() != nil:
		m.rollbacks[result.Message] = true
	case payload.GetRejectCapture() != nil && !m.rollbacks[result.Message]:
		m.rejected[strings.TrimPrefix(after.Capture(result.Message).Table, "db:")] = true
	case payload.GetEraseCaptures() != nil:
		name := payload.GetEraseCaptures().GetLayer()
		m.erasedReads[name] = m.db.readsOf(name)
	case payload.GetRecordRead().GetCaptureId() != "":
		table := payload.GetRecordRead().GetFence().GetTable()
		if payload.GetRecordRead().GetCaptureId() == after.CapturedTable(production, table).Published() {
			delete(m.rejected, strings.TrimPrefix(table, "db:"))
		}
	}
	for d := range after.Deployments(production) {
		if d.State == fsm.Pending {
			m.approved.Store(strconv.Itoa(m.byDigest[d.Digest].serial), true)
		}
	}
	active := after.Environment(production).Active
	if active == nil {
		return
	}
	for _, name := range tableNames() {
		m.checkTable(before, after, name, payload.GetRestoreBackup() != nil)
		m.checkErasure(before, after, name)
	}
	m.checkSettings(before.Environment(production), after, payload)
	m.followLimits(before.Environment(production), after, payload)
	m.checkReferences(after)
}

func (m *model) activeVersion(state *fsm.State) version {
	return m.byDigest[state.Environment(production).Base().Digest]
}

func (m *model) checkTable(before, after *fsm.State, name string, restored bool) {
	old := before.Capture(before.CapturedTable(production, "db:"+name).Published())
	now := after.Capture(after.CapturedTable(production, "db:"+name).Published())
	if now == nil {
		if m.activeVersion(after).capture != "null" && !restored && old != nil {
			m.fail("I27: table %s has lost its capture", name)
		}
		return
	}
	rows, unfiltered := m.db.file(now.SHA256)
	if !m.activeVersion(after).filtered && !unfiltered {
		m.fail("I27: capture %s was taken for a filtered layer, and serves one without the filter", now.ID)
	}
	activated := after.Environment(production).LastActivation != before.Environment(production).LastActivation
	goesBack := activated && after.Environment(production).Active.Kind != fsm.Deploy
	showsMore := activated && !goesBack && m.activeVersion(before).filtered && !m.activeVersion(after).filtered
	if showsMore && m.published[now.ID] {
		m.fail("I30: a commit removes the filter, and serves the earlier capture %s", now.ID)
	}
	displaced := m.displaced[name]
	if activated || old == nil || old.ID != now.ID {
		delete(m.displaced, name)
	}
	if old != nil && old.ID == now.ID {
		return
	}
	wasPublished := m.published[now.ID]
	m.published[now.ID] = true
	switch {
	case wasPublished && !goesBack:
		m.fail("I27: capture %s is published twice", now.ID)
	case wasPublished:
		if old != nil && old.Ordinal > now.Ordinal && after.Capture(old.ID).State == fsm.CapturePublished {
			m.displaced[name] = old
		}
	case m.rollbacks[now.ID]:
		m.afterRollback[name] = true
		m.rejected[name] = false
	case len(m.approvers[now.ID]) >= 2:
		m.afterRollback[name] = false
		m.rejected[name] = false
	case old != nil:
		if displaced != nil && !activated {
			old = displaced
		}
		oldRows, _ := m.db.file(old.SHA256)
		filtered := m.activeVersion(before).filtered
		m.checkHarmless(name, now.ID, visible(oldRows, filtered), visible(rows, filtered))
		m.rejected[name] = m.rejected[name] && now.DeploymentID != ""
	}
}

// checkErasure checks that rows which were read before an erasure are kept only while they are served, and gain no audience.
func (m *model) checkErasure(before, after *fsm.State, name string) {
	served := before.CapturedTable(production, "db:"+name).Published()
	showsMore := m.activeVersion(before).filtered && !m.activeVersion(after).filtered
	for c := range after.Captures(production, "db:"+name) {
		stays := c.ID == served && c.ID == after.CapturedTable(production, c.Table).Published() && !showsMore
		if c.Retained && m.db.readNumber(c.SHA256) <= m.erasedReads[name] && !stays {
			m.fail("I30: capture %s of table %s outlasts an erasure", c.ID, name)
		}
	}
}

func visible(rows []row, filtered bool) []row {
	return slices.DeleteFunc(slices.Clone(rows), func(r row) bool { return filtered && r.secret })
}

// checkHarmless checks a publication that nobody approved.
func (m *model) checkHarmless(name, id string, old, next []row) {
	switch {
	case slices.Equal(old, next):
	case m.limits.exceeded(old, next) != "":
		m.fail("I29: capture %s of table %s is published without approval: %s", id, name, m.limits.exceeded(old, next))
	case m.always || m.afterRollback[name] || m.rejected[name]:
		m.fail("I27: capture %s changes table %s without approval (always %t, rejected %t)", id, name, m.always, m.rejected[name])
	}
}

// checkSettings follows whether every change needs approval, and checks that only a deployment turns protection off.
func (m *model) checkSettings(before *fsm.Environment, after *fsm.State, payload *pb.Payload) {
	if after.Environment(production).LastActivation == before.LastActivation {
		return
	}
	v := m.activeVersion(after)
	own := v.capture == alwaysApproved
	op := before.Operation
	switch {
	case payload.GetRestoreBackup() == nil && (op.Kind == fsm.Deploy || op.Automatic):
		m.always = own
	default:
		m.always = m.always || own
	}
	for _, name := range tableNames() {
		t := after.CapturedTable(production, "db:"+name)
		if t == nil || t.Use == nil {
			delete(m.afterRollback, name)
			delete(m.rejected, name)
		}
		if m.always && (t == nil || t.Use == nil || !t.Use.ApproveAlways) {
			m.fail("I27: table %s no longer needs approval for every change", name)
		}
	}
}

// checkReferences checks that the cluster keeps the files of retained captures, and no others (I20).
func (m *model) checkReferences(state *fsm.State) {
	users := map[string]uint32{}
	for t := range state.CapturedTables(production) {
		for c := range state.Captures(production, t.Name) {
			if c.Retained {
				users[c.SHA256]++
			}
			if c.State.Waiting() != (c.ID == t.Waiting) || (!c.Retained && (c.ID == t.Waiting || c.ID == t.Published())) {
				m.fail("capture %s is %s, retained %t, and its table waits for %q", c.ID, c.State, c.Retained, t.Waiting)
			}
		}
	}
	for f := range state.DataFiles() {
		if f.Refs != users[f.SHA256] {
			m.fail("I20: file %.8s has %d references, and %d captures", f.SHA256, f.Refs, users[f.SHA256])
		}
		delete(users, f.SHA256)
	}
	if len(users) > 0 {
		m.fail("I20: the files %v are gone", users)
	}
}

const alwaysApproved = `{"every": "1h", "approval": "always"}`

// simulation plays random events against a model.
type simulation struct {
	*model

	random  *rand.Rand
	serial  int
	backups [][]byte
}

// I27 to I30: random loads, decisions, limits, deployments, erasures, rollbacks, restores and lost leaders.
func TestCapturesAgainstModel(t *testing.T) {
	seed.Run(t, 12, func(t *testing.T, random *rand.Rand) {
		inCluster(t, func(c *cluster) {
			m := &model{
				cluster: c, approvers: map[string][]string{}, rollbacks: map[string]bool{}, published: map[string]bool{}, afterRollback: map[string]bool{},
				rejected: map[string]bool{}, displaced: map[string]*fsm.Capture{}, erasedReads: map[string]int{},
			}
			c.mu.Lock()
			c.observe = m.observe
			c.mu.Unlock()
			c.db.onRead = func(layer *catalog.Layer) {
				if _, approved := m.approved.Load(layer.Title); !approved {
					m.fail("a table was read for version %s, which nobody approved", layer.Title)
				}
			}
			s := &simulation{model: m, random: random, serial: 1}
			c.deploy(version{serial: 1, filtered: true, capture: `{"every": "1h"}`})
			for step := 0; step < 150 && !t.Failed(); step++ {
				s.step()
			}
			s.heal()
			s.checkIndependence()
			restored, err := fsm.ReadSnapshot(bytes.NewReader(c.backup()))
			if err != nil || restored.Hash() != c.store.State().Hash() {
				t.Errorf("I11: a snapshot has another state (%v)", err)
			}
		})
	})
}

func (s *simulation) step() {
	name := seed.Pick(s.random, tableNames()...)
	rows := len(s.db.rows(name))
	seed.Pick(s.random,
		func() { s.db.load(name, places(rows+1)) },
		func() { s.db.load(name, places(seed.Pick(s.random, 0, rows/2, max(0, rows-2), 100))) },
		func() { s.db.load(name, visible(s.db.rows(name), true)) },
		func() { s.damage(name) },
		func() { s.damage(name) },
		func() { s.damage(name) },
		func() { s.take(name) },
		func() { s.take(name) },
		func() { s.decide(name) },
		func() { s.decide(name) },
		func() {
			s.ask("ann", &pb.RollbackCaptureCommand{Environment: production, Table: "db:" + name, Reason: "wrong"})
		},
		s.commitRandom,
		func() {
			if s.table(name) != nil && s.random.IntN(3) == 0 {
				s.erase(name)
			}
		},
		s.decideDeployment,
		s.disturb,
	)()
	for range s.random.IntN(4) {
		s.advance(s.random.IntN(4) == 0)
		time.Sleep(seed.Pick(s.random, 0, 7*time.Millisecond, 15*time.Millisecond, 40*time.Millisecond, time.Second, 20*time.Minute))
	}
}

func (s *simulation) decide(name string) {
	waiting := s.waiting(name)
	switch {
	case waiting == nil:
	case s.random.IntN(6) == 0:
		s.ask("ann", &pb.RejectCaptureCommand{CaptureId: waiting.ID, Reason: "wrong"})
	default:
		for range 1 + s.random.IntN(3) {
			s.ask(seed.Pick(s.random, "ann", "bob", "cy"), &pb.ApproveCaptureCommand{CaptureId: waiting.ID})
		}
	}
}

func (s *simulation) commitRandom() {
	s.serial++
	settings := seed.Pick(s.random, `{"every": "1h"}`, `{"every": "1h"}`, `{}`, alwaysApproved, "null")
	limits := seed.Pick(s.random, limitChoices()...).text
	s.commit(version{serial: s.serial, filtered: s.random.IntN(2) == 0, capture: settings, limits: limits}, s.random.IntN(3) == 0)
}

func (s *simulation) decideDeployment() {
	waiting := s.environment().Waiting
	switch {
	case len(waiting) == 0 || s.random.IntN(3) == 0:
		s.ask("ann", &pb.RollbackCommand{Environment: production, Reason: "wrong"})
	case s.random.IntN(3) == 0:
		s.ask("ann", &pb.CancelCommand{DeploymentId: waiting[0], Reason: "not now"})
	default:
		s.ask("ann", &pb.ApproveCommand{DeploymentId: waiting[0]})
		s.ask("bob", &pb.ApproveCommand{DeploymentId: waiting[0]})
	}
}

func (s *simulation) disturb() {
	seed.Pick(s.random,
		s.elect,
		s.elect,
		func() { s.db.fail(seed.Pick(s.random, nil, nil, errors.New("the database is down"))) },
		func() { s.ask("ann", &pb.PauseCommand{Environment: production, Reason: "an incident"}) },
		func() { s.ask("ann", &pb.ResumeCommand{Environment: production}) },
		func() { s.ask("ann", &pb.ResumeCommand{Environment: production}) },
		func() { s.backups = append(s.backups, s.backup()) },
		func() {
			if len(s.backups) > 0 {
				s.restore(seed.Pick(s.random, s.backups...))
			}
		},
	)()
}

// heal ends all trouble, and approves everything. The cluster then has to serve what the tables have.
func (s *simulation) heal() {
	s.db.fail(nil)
	s.ask("ann", &pb.ResumeCommand{Environment: production})
	s.ask("ann", &pb.ResumeCommand{All: true})
	for _, name := range tableNames() {
		s.db.load(name, places(100))
	}
	s.serial++
	final := version{serial: s.serial, filtered: true, capture: `{"every": "1h"}`}
	id := ""
	for round := range 8 {
		if round == 3 {
			id = s.commit(final, false)
		}
		for _, name := range tableNames() {
			s.take(name)
		}
		s.settle()
		for _, name := range tableNames() {
			if waiting := s.waiting(name); waiting != nil {
				s.ask("ann", &pb.ApproveCaptureCommand{CaptureId: waiting.ID})
				s.ask("bob", &pb.ApproveCaptureCommand{CaptureId: waiting.ID})
			}
		}
		s.settle()
	}
	if d := s.store.State().Deployment(id); d == nil || d.State != fsm.Completed {
		s.t.Fatalf("the last deployment is %+v, and the environment has %+v", d, s.environment().Operation)
	}
	for _, name := range tableNames() {
		s.want(name, 100, -1)
	}
}

// checkIndependence checks I28: a held table and a deployment that awaits approval hold back neither another table nor a
// deployment that the published captures serve.
func (s *simulation) checkIndependence() {
	s.db.load("b", places(101))
	s.take("b")
	s.settle()
	if s.waiting("b") != nil { // the first capture after a rollback
		s.approve("b", "ann", "bob")
	}
	s.db.load("a", places(10))
	s.take("a")
	s.settle()
	s.deploy(version{serial: s.serial + 1, filtered: true, capture: `{"every": "2h"}`})
	s.commit(version{serial: s.serial + 2, capture: `{"every": "2h"}`}, true)
	s.db.load("b", places(102))
	s.take("b")
	s.settle()
	s.want("a", 100, 10)
	s.want("b", 102, -1)
	if binding := capture.Published(s.store.State(), production); len(binding) != 2 {
		s.t.Errorf("the nodes are told to serve %v", binding)
	}
}
