package captures_test

import (
	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// The actions in this file are fixed sequences of simpler actions on layer "a". They test that rejected or rolled-back
// rows are not published until somebody approves them. Random actions rarely test that, because one of them almost always
// approves the rows too soon.

// series performs steps in one environment, and lets the cluster settle after each.
type series struct {
	*simulation

	at layerKey
}

func (s *simulation) seriesIn(at layerKey) series { return series{s, layerKey{at.env, "a"}} }

func (s series) commitChange(change func(*simulation, *version)) {
	v := s.activeVersion(s.at.env)
	v.check = ""
	change(s.simulation, &v)
	s.in(s.at.env).commit(s.newVersion(s.at.env, v), false)
	s.settleAll()
}

func (s series) loadChange(change func(*simulation, []row) []row) {
	table := s.activeVersion(s.at.env).table(s.at.id)
	s.load(table, change(s.simulation, s.db.rows(table)))
}

func (s series) takeAndSettle() {
	s.requestCapture(s.at)
	s.settleAll()
}

func (s series) takeAndReject() {
	s.takeAndSettle()
	if waiting := s.in(s.at.env).waiting(s.at.id); waiting != nil {
		s.rejectCapture(waiting)
	}
}

// refuseLoad loads new rows, and then either rolls their capture back or rejects it. The database table then contains
// rows that must not be published without approval. This is best effort: it may have no effect if an earlier action has
// injected a fault or paused the environment.
func (s series) refuseLoad() {
	if s.random.IntN(2) == 0 {
		s.loadChange(addFewRows)
		s.takeAndSettle()
		if waiting := s.in(s.at.env).waiting(s.at.id); waiting != nil {
			s.approveCapture(waiting)
			s.settleAll()
		}
		rollBackCapture(s.simulation, s.at)
		s.settleAll()
		return
	}
	s.loadChange(func(s *simulation, rows []row) []row { return s.withNewRows(rows, 5+len(rows)/4) })
	s.takeAndReject()
	if s.random.IntN(3) > 0 {
		s.shrinkLoad(s.at)
	}
}

func removeLayer(_ *simulation, v *version)  { v.removed = true }
func addLayer(_ *simulation, v *version)     { *v = v.withLayer() }
func changeTitles(*simulation, *version)     {}
func renameSource(_ *simulation, v *version) { v.renamed = !v.renamed }
func toggleFilter(_ *simulation, v *version) { v.filtered = !v.filtered }
func toggleView(_ *simulation, v *version)   { v.withView = !v.withView }

func changeRole(s *simulation, v *version) { v.role = seed.Pick(s.random, "", "web", "staff") }

func takeLayerAway(sim *simulation, at layerKey) {
	s := sim.seriesIn(at)
	if s.random.IntN(2) == 0 {
		s.refuseLoad()
	}
	s.commitChange(removeLayer)
	for range s.random.IntN(3) {
		s.commitChange(seed.Pick(s.random, changeTitles, changeTitles, renameSource, changeRole, changeCaptureSettings))
	}
	if s.random.IntN(4) > 0 {
		s.loadChange(seed.Pick(s.random, addFewRows, deleteTwoRows, deleteShare))
	}
	s.commitChange(addLayer)
	if s.random.IntN(2) == 0 {
		s.rest()
	}
}

func rollBackRemoval(sim *simulation, at layerKey) {
	s := sim.seriesIn(at)
	s.commitChange(removeLayer)
	s.loadChange(deleteTwoRows)
	rollBackDeployment(sim, at)
	s.rest()
}

func refuseAndTakeDetour(sim *simulation, at layerKey) {
	s := sim.seriesIn(at)
	s.refuseLoad()
	for range 1 + s.random.IntN(2) {
		s.commitChange(seed.Pick(s.random, renameSource, renameSource, renameLayer, changeRole, toggleFilter, toggleView))
		s.takeAndSettle()
	}
}

func hideRejectedRows(sim *simulation, at layerKey) {
	s := sim.seriesIn(at)
	s.commitChange(func(_ *simulation, v *version) { v.filtered = false })
	s.loadChange(func(s *simulation, rows []row) []row {
		for range 5 + len(rows)/4 {
			s.lastID++
			rows = append(rows, row{id: s.lastID, secret: true})
		}
		return rows
	})
	s.takeAndReject()
	for range 2 {
		s.commitChange(toggleFilter)
		s.takeAndSettle()
	}
}

func restoreAcrossRename(sim *simulation, at layerKey) {
	s := sim.seriesIn(at)
	before := s.backup()
	s.commitChange(renameSource)
	s.commitChange(changeTitles)
	s.backups = append(s.backups, before, s.backup())
	for _, backup := range s.backups[len(s.backups)-2:] {
		s.restore(backup)
		s.settleAll()
	}
}

// approveLoad publishes a small load, with approval if it needs one. That ends the guards of earlier actions, which would hide
// whether the comparison alone holds a later load.
func (s series) approveLoad() {
	s.loadChange(func(s *simulation, rows []row) []row { return s.withNewRows(rows, max(2, initialRows-len(rows))) })
	s.takeAndSettle()
	if waiting := s.in(s.at.env).waiting(s.at.id); waiting != nil {
		s.approveCapture(waiting)
		s.settleAll()
	}
}

// leaveLoadAndTakeDetour damages the table, and lets the capture wait without a decision, which sets no guard. Commits then take
// away what a comparison needs.
func leaveLoadAndTakeDetour(sim *simulation, at layerKey) {
	s := sim.seriesIn(at)
	s.approveLoad()
	s.loadChange(func(_ *simulation, rows []row) []row {
		for i := range len(rows) / 2 {
			rows[i].noArea = !rows[i].noArea
		}
		return rows
	})
	s.takeAndSettle()
	renameAndFilter := func(s *simulation, v *version) {
		v.aliased = !v.aliased
		changeFilterColumn(s, v)
	}
	type commits = []func(*simulation, *version)
	for _, change := range seed.Pick(s.random,
		commits{changeType},
		commits{renameAndFilter},
		commits{removeLayer, changeTitles, addLayer}, // the second deployment drops the retained captures
	) {
		s.commitChange(change)
	}
}

func rollBackBehindHiddenChange(sim *simulation, at layerKey) {
	s := sim.seriesIn(at)
	s.commitChange(func(_ *simulation, v *version) { v.filtered = true })
	s.approveLoad()
	for range seed.Pick(s.random, 1, 11) { // a table retains its last ten captures
		s.loadChange(editSecretRows)
		s.takeAndSettle()
	}
	rollBackCapture(sim, s.at)
	s.settleAll()
}
