package captures_test

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
)

// These checks end a run. They show that the cluster makes progress from whatever state the actions have left.

// approveAll lets the cluster work without faults, and approves every capture that waits.
func (s *simulation) approveAll() {
	for range 4 {
		s.rest()
		for waiting := range s.store.State().CapturesInUse() {
			if waiting.State == fsm.CaptureAwaitingApproval {
				s.approveCapture(waiting)
			}
		}
	}
	s.settleAll()
}

// grow gives every table rows that nobody has rejected, and that pass every check.
func (s *simulation) grow() {
	for _, table := range databaseTables() {
		rows := s.withNewRows(s.db.rows(table), 1)
		for len(visible(rows, true)) < s.minimum {
			rows = s.withNewRows(rows, 1)
		}
		s.load(table, rows)
	}
}

// complete commits a version, approves its captures, and fails unless its deployment completes.
func (s *simulation) complete(env string, v version) error {
	id := s.in(env).commit(s.newVersion(env, v), false)
	s.approveAll()
	if d := s.store.State().Deployment(id); d.State != fsm.Completed {
		return fmt.Errorf("deployment %s is %s: %s", id, d.State, d.Error)
	}
	return nil
}

// captureLiveLayers makes sure that every environment captures its tables and has layer "a", by deploying a new
// version where necessary.
func (s *simulation) captureLiveLayers() error {
	for _, env := range environments() {
		if v := s.activeVersion(env); v.capture == notCaptured || !v.has("a") {
			v.capture = `{}`
			if err := s.complete(env, v.withLayer()); err != nil {
				return err
			}
		}
	}
	return nil
}

func checkOperationsEnd(s *simulation) error {
	s.grow()
	s.approveAll()
	for _, env := range environments() {
		if op := s.in(env).environment().Operation; op != nil {
			return fmt.Errorf("the operation %+v does not end", op)
		}
		for d := range s.store.State().Deployments(env) {
			if d.State == fsm.Pending {
				return fmt.Errorf("deployment %s does not end", d.ID)
			}
		}
	}
	return s.captureLiveLayers()
}

func checkCommitReadsNewRows(s *simulation) error {
	v := s.activeVersion(production)
	s.requireRows(&v, max(len(s.served("a")), len(s.served("b")))+1)
	s.grow()
	return s.complete(production, v)
}

func checkLayersCatchUp(s *simulation) error {
	s.grow()
	layers := slices.DeleteFunc(slices.Clone(s.oracle.layers), func(layer *layerHistory) bool {
		return !s.activeVersion(layer.env).has(layer.id)
	})
	for _, layer := range layers {
		s.requestCapture(layer.layerKey)
	}
	s.approveAll()
	for _, layer := range layers {
		if err := s.wantCaughtUp(layer.layerKey); err != nil {
			return err
		}
	}
	return nil
}

func (s *simulation) wantCaughtUp(at layerKey) error {
	c := s.in(at.env)
	got := c.served(at.id)
	if want := s.db.rows(s.activeVersion(at.env).table(at.id)); !slices.Equal(got, want) {
		return fmt.Errorf("%v serves %d rows, and its table has %d: %+v", at, len(got), len(want), c.table(at.id))
	}
	return nil
}

func checkSnapshot(s *simulation) error {
	var file bytes.Buffer
	state := s.store.State()
	s.must(fsm.WriteSnapshot(&file, state))
	restored, err := fsm.ReadSnapshot(&file)
	if err == nil && restored.Hash() != state.Hash() {
		return errors.New("the hashes differ")
	}
	return err
}

// checkNewCluster restores a backup into a new cluster, whose Raft log is shorter than the old cluster's, and checks that the
// layers catch up with their tables.
func checkNewCluster(s *simulation) error {
	backup := s.backup()
	s.stop()
	s.start(setup{})
	if err := s.restore(backup).Err(); err != nil {
		return err
	}
	return checkLayersCatchUp(s)
}

// checkIndependence leaves a capture of table "a" and a commit waiting for approval. It checks that neither blocks captures of
// table "b", or a deployment that needs no new capture.
func checkIndependence(s *simulation) error {
	if err := s.complete(production, version{area: "integer", filtered: true, capture: `{"every": "1h"}`}); err != nil {
		return err
	}
	// First load new rows into both tables, and approve their captures. Otherwise a rejection or rollback earlier in the
	// run could make the later captures of "b" wait for approval, and fail this check.
	s.load("a", s.withNewRows(nil, initialRows))
	s.load("b", s.withNewRows(nil, initialRows))
	s.take("a")
	s.take("b")
	s.approveAll()

	s.load("a", s.db.rows("a")[:10])
	s.take("a")
	s.settle()
	s.deploy(s.newVersion(production, version{area: "integer", filtered: true, capture: `{"every": "2h"}`}))
	s.commit(s.newVersion(production, version{area: "integer", capture: `{"every": "2h"}`}), true)
	s.load("b", s.db.rows("b")[1:])
	s.take("b")
	s.settle()
	s.want("a", initialRows, 10)
	s.want("b", initialRows-1, -1)
	if binding := capture.Published(s.store.State(), production); len(binding) != 2 {
		return fmt.Errorf("the nodes are told to serve %v", binding)
	}
	return nil
}
