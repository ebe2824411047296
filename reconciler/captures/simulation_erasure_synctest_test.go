package captures_test

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// verifiedRow is a row of which an erasure has said that no capture of a table has it.
type verifiedRow struct {
	rowKey

	env, capturedTable string
}

// eraseFromStaleCopy erases a row before its deletion reaches the database that the cluster reads, as with a lagging standby.
// The new captures then have the row, and count as clean. The deletion arrives during or after the erasure.
func eraseFromStaleCopy(sim *simulation, at layerKey) {
	s := sim.seriesIn(at)
	if !s.upgraded() {
		return
	}
	s.commitChange(addLayer)
	s.approveAll()
	rows := s.in(at.env).served(s.at.id)
	if len(rows) == 0 {
		return
	}
	id := seed.Pick(s.random, rows...).id
	catchUp := func() {
		s.deleteEverywhere(s.at, id)
		s.approveLoad()
	}
	s.eraseAndVerify(id, seed.Pick(s.random, catchUp, func() {}))
	catchUp()
	if s.random.IntN(2) == 0 {
		s.eraseAndVerify(id, func() {})
	}
	seed.Pick(s.random, rollBackCapture, rollBackDeployment)(sim, s.at)
	s.settleAll()
}

// eraseFromUnreadTable erases a row that stays in a table which the layer has stopped reading.
func eraseFromUnreadTable(sim *simulation, at layerKey) {
	s := sim.seriesIn(at)
	rows := s.in(at.env).served(s.at.id)
	if !s.upgraded() || len(rows) == 0 {
		return
	}
	s.commitChange(seed.Pick(s.random, swapTable, removeLayer, func(_ *simulation, v *version) { v.capture = notCaptured }))
	s.eraseAndVerify(seed.Pick(s.random, rows...).id, func() {})
	rollBackDeployment(sim, s.at)
	s.rest()
}

// eraseAndVerify does what `honua capture erase --where` does, and tells the oracle what that has verified.
func (s series) eraseAndVerify(id int, meanwhile func()) {
	before := s.search(id)
	s.eraseLayer(s.at)
	s.settleAll()
	meanwhile()
	for r, after := range s.search(id) {
		if before[r].FoundIn != "" && after == (capture.SearchResult{}) {
			s.note("    verified: %+v", r)
			if idsOf(s.db.rows(r.table))[id] {
				s.t.Errorf("I30: %+v is verified, but the database has the row", r)
			}
			s.locked(func() { s.oracle.verified[r] = true })
		}
	}
}

// search looks for a row in the tables of the layer, in all environments.
func (s series) search(id int) map[verifiedRow]capture.SearchResult {
	state := s.store.State()
	subject := capture.Find(s.versions, state, state.Environment(s.at.env), s.activeVersion(s.at.env).id(s.at.id))
	results := map[verifiedRow]capture.SearchResult{}
	for table, c := range allCaptures(state) {
		r := verifiedRow{rowKey{tableOf(c), id}, table.Environment, table.Name}
		if _, done := results[r]; done || subject == nil || !subject.Owns(table) {
			continue
		}
		var err error
		results[r], err = capture.Search(state, table, func(c *fsm.Capture) (bool, error) {
			return dataset.CaptureHasRow(s.t.Context(), s.blobs.File(c.SHA256), fmt.Sprint("id = ", id))
		})
		s.must(err)
	}
	return results
}

// deleteBackupsOfForgottenTables deletes the backups that an erasure cannot reach, as the manual tells users to do with all.
// Format 8 drops the record of a table that no layer reads, and knows a capture only by its table and its database role.
func (s *simulation) deleteBackupsOfForgottenTables() {
	state := s.store.State()
	s.backups = slices.DeleteFunc(s.backups, func(backup []byte) bool {
		saved, err := fsm.ReadSnapshot(bytes.NewReader(backup))
		s.must(err)
		for table, c := range allCaptures(saved) {
			var known []string
			if present := state.CapturedTable(table.Environment, table.Name); present != nil {
				known = state.CaptureOrigins(present)
			}
			if c.Retained && c.Relation == "" && !slices.Contains(known, fsm.CaptureOrigin(tableOf(c), capture.ScopeOf(c).Database)) {
				return true
			}
		}
		return false
	})
}

// endVerifications forgets the verified rows that a read of the table finds, because an erasure does not restrict later loads.
func (m *oracle) endVerifications(table string) {
	for r := range m.verified {
		if r.table == table && !m.deleted(r.rowKey) {
			delete(m.verified, r)
		}
	}
}

// checkVerifiedRows looks at every capture that is served or that a rollback could serve.
func checkVerifiedRows(m *oracle, e *entry) error {
	for r := range m.verified {
		for c := range e.after.Captures(r.env, r.capturedTable) {
			if c.Retained && slices.ContainsFunc(m.db.file(c.SHA256), func(kept row) bool { return kept.id == r.id }) {
				return fmt.Errorf("capture %s of %s has row %d", c.ID, c.Table, r.id)
			}
		}
	}
	return nil
}
