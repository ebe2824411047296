package captures_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// action is something that the simulation does to a layer, its table or its environment. Exactly one of the functions
// `load`, `commit` and `do` is set.
type action struct {
	// weight is how often the action is picked, relative to the other actions.
	weight int
	name   string

	// load returns the table's new rows, given its current ones. It may modify `rows` in place.
	load func(s *simulation, rows []row) []row
	// commit modifies v, a copy of the active version, to produce the version to commit.
	commit func(s *simulation, v *version)
	do     func(s *simulation, at layerKey)
}

func actions() []action {
	return []action{
		{weight: 9, name: "add a row or two", load: addFewRows},
		{weight: 6, name: "delete two rows", load: deleteTwoRows},
		{weight: 3, name: "delete the secret rows", load: deleteSecretRows},
		{weight: 3, name: "add a share of rows", load: addShare},
		{weight: 3, name: "delete a share of the rows", load: deleteShare},
		{weight: 5, name: "replace a share of the rows", load: replaceShare},
		{weight: 3, name: "move a share of the rows", load: editShare(func(r *row) { r.moves++ })},
		{weight: 3, name: "rename a share of the rows", load: editShare(func(r *row) { r.edits++ })},
		{weight: 2, name: "empty the area of a share of the rows", load: editShare(func(r *row) { r.noArea = true })},
		{weight: 2, name: "rename the secret rows", load: editSecretRows},
		{weight: 1, name: "load none or half of the rows", load: truncateRows},
		{weight: 3, name: "load the initial rows", load: func(*simulation, []row) []row { return places(initialRows) }},

		{weight: 7, name: "toggle the filter", commit: toggleFilter},
		{weight: 2, name: "filter by another column", commit: changeFilterColumn},
		{weight: 2, name: "change the type of a column", commit: changeType},
		{weight: 4, name: "rename the data source", commit: renameSource},
		{weight: 3, name: "swap the table", commit: swapTable},
		{weight: 4, name: "change the capture settings", commit: changeCaptureSettings},
		{weight: 3, name: "change the limits", commit: changeLimits},
		{weight: 3, name: "change filter, settings and limits", commit: changeEverything},
		{weight: 3, name: "add a check", commit: addCheck},
		{weight: 4, name: "disable or enable the layer", commit: toggleDisabled},
		{weight: 3, name: "remove or add the layer", commit: toggleRemoved},
		{weight: 3, name: "rename the layer", commit: renameLayer},
		{weight: 2, name: "toggle a second layer of the table", commit: func(s *simulation, v *version) { v.shared = !v.shared && s.random.IntN(2) == 0 }},
		{weight: 2, name: "toggle the layer of the view", commit: toggleView},
		{weight: 2, name: "change the role", commit: changeRole},
		{weight: 1, name: "rename the source, and change its settings", commit: renameAndChangeSettings},
		{weight: 2, name: "change only the titles", commit: changeTitles},

		{weight: 5, name: "take the layer away for a while", do: takeLayerAway},
		{weight: 3, name: "remove the layer, and roll that back", do: rollBackRemoval},
		{weight: 6, name: "refuse a load, and take a detour", do: refuseAndTakeDetour},
		{weight: 6, name: "leave a load undecided, and take a detour", do: leaveLoadAndTakeDetour},
		{weight: 2, name: "roll back behind a change of hidden rows", do: rollBackBehindHiddenChange},
		{weight: 4, name: "hide damaged rows, and show them again", do: hideDamagedRows},
		{weight: 4, name: "hide a damaged column or layer, and show it again", do: hideDamagedColumn},
		{weight: 2, name: "reject secret rows, hide them, and show them", do: hideRejectedRows},
		{weight: 1, name: "restore the backups from both sides of a rename", do: restoreAcrossRename},

		{weight: 4, name: "request a capture", do: (*simulation).requestCapture},
		{weight: 8, name: "decide about captures", do: (*simulation).decideCaptures},
		{weight: 7, name: "decide about deployments", do: (*simulation).decideDeployments},
		{weight: 5, name: "roll back the capture", do: thenMaybeRest(rollBackCapture)},
		{weight: 5, name: "roll back the deployment", do: thenMaybeRest(rollBackDeployment)},
		{weight: 2, name: "take a backup", do: takeBackup},
		{weight: 3, name: "restore a backup", do: thenMaybeRest(restoreBackup)},
		{weight: 2, name: "delete a row and erase it", do: eraseRow},
		{weight: 4, name: "erase a row that a stale copy still has", do: eraseFromStaleCopy},
		{weight: 2, name: "erase a row of a table that is no longer read", do: eraseFromUnreadTable},
		{weight: 1, name: "erase without deleting a row", do: func(s *simulation, at layerKey) { s.eraseLayer(at) }},

		{weight: 3, name: "elect another leader", do: func(s *simulation, _ layerKey) { s.elect() }},
		{weight: 1, name: "stop the database", do: setDatabaseError(errors.New("the database is down"))},
		{weight: 2, name: "start the database", do: setDatabaseError(nil)},
		{weight: 1, name: "update the compression library", do: changeCompression},
		{weight: 1, name: "pause", do: pause},
		{weight: 2, name: "resume", do: resume},
	}
}

func pickAction(random *rand.Rand, from []action) action {
	total := 0
	for _, a := range from {
		total += a.weight
	}
	at := 0
	for left := random.IntN(total); left >= from[at].weight; at++ {
		left -= from[at].weight
	}
	return from[at]
}

// perform runs an action on the given layer. After loading a table or making a commit, it often goes on to approve or
// reject the resulting capture, because independent random actions would rarely get that far.
func (s *simulation) perform(a action, at layerKey) {
	s.note("%v: %s", at, a.name)
	switch {
	case a.load != nil:
		s.performLoad(a, at)
	case a.commit != nil:
		s.performCommit(a, at)
	default:
		a.do(s, at)
	}
}

func (s *simulation) performLoad(a action, at layerKey) {
	table := baseTableOf(s.activeVersion(at.env).table(at.id))
	s.load(table, a.load(s, s.db.rows(table)))
	steps := s.random.IntN(5)
	if steps >= 1 {
		s.requestCapture(at)
	}
	if steps >= 2 {
		s.settleAll()
		s.decideCaptures(at)
	}
}

func (s *simulation) performCommit(a action, at layerKey) {
	v := s.activeVersion(at.env)
	v.check = ""
	a.commit(s, &v)
	needsApproval := s.random.IntN(3) == 0
	s.in(at.env).commit(s.newVersion(at.env, v), needsApproval)
	seed.Pick(s.random,
		func() {},
		s.settleAll,
		func() {
			s.settleAll()
			s.decideCaptures(at)
		},
		func() { // the table changes while the commit's capture may wait
			s.settleAll()
			loads := slices.DeleteFunc(actions(), func(a action) bool { return a.load == nil })
			s.perform(pickAction(s.random, loads), at)
		},
	)()
}

// load replaces the rows of a table.
func (s *simulation) load(table string, rows []row) {
	s.note("    table %s has %d rows", table, len(rows))
	s.locked(func() { s.oracle.load(table, rows) })
}

func (s *simulation) activeVersion(env string) (v version) {
	s.locked(func() { v = s.byDigest[s.in(env).environment().Base().Digest] })
	return v
}

// newVersion registers v as a version of env with the oracle, the simulation's reference model. It returns v with its
// serial number set.
func (s *simulation) newVersion(env string, v version) version {
	s.locked(func() { v = s.oracle.addVersion(env, v) })
	s.note("    %s gets the version %+v", env, v)
	return v
}

func (s *simulation) withNewRows(rows []row, count int) []row {
	for range count {
		s.lastID++
		rows = append(rows, row{id: s.lastID, secret: s.random.IntN(5) == 0})
	}
	return rows
}

func (s *simulation) withoutRows(rows []row, count int) []row {
	for range min(count, len(rows)) {
		at := s.random.IntN(len(rows))
		rows = slices.Delete(rows, at, at+1)
	}
	return rows
}

// share returns a number of rows: 2, 8, 15 or 30% of len(rows), at random. These percentages lie on either side of the
// default change limits of 5% and 20%.
func (s *simulation) share(rows []row) int {
	return len(rows) * seed.Pick(s.random, 2, 8, 15, 30) / 100
}

func addFewRows(s *simulation, rows []row) []row       { return s.withNewRows(rows, 1+s.random.IntN(2)) }
func deleteTwoRows(s *simulation, rows []row) []row    { return s.withoutRows(rows, 2) }
func deleteSecretRows(_ *simulation, rows []row) []row { return visible(rows, true) }
func addShare(s *simulation, rows []row) []row         { return s.withNewRows(rows, s.share(rows)) }
func deleteShare(s *simulation, rows []row) []row      { return s.withoutRows(rows, s.share(rows)) }
func truncateRows(s *simulation, rows []row) []row     { return rows[:seed.Pick(s.random, 0, len(rows)/2)] }

func replaceShare(s *simulation, rows []row) []row {
	count := s.share(rows)
	return s.withNewRows(s.withoutRows(rows, count), count)
}

func editShare(edit func(*row)) func(*simulation, []row) []row {
	return func(s *simulation, rows []row) []row {
		for _, at := range s.random.Perm(len(rows))[:s.share(rows)] {
			edit(&rows[at])
		}
		return rows
	}
}

func editSecretRows(_ *simulation, rows []row) []row {
	for i := range rows {
		if rows[i].secret {
			rows[i].edits++
		}
	}
	return rows
}

func changeType(_ *simulation, v *version) {
	v.area = map[string]string{"integer": "number", "number": "string", "string": "integer"}[v.area]
}

func changeFilterColumn(_ *simulation, v *version) {
	v.filtered = true
	v.byStatus = !v.byStatus
}

// swapTable switches layer "a" to the other of its two tables. It usually also copies the rows of the old table into the
// new table. The copy omits rows that were deleted from the new table earlier in the run, so those rows stay deleted.
func swapTable(s *simulation, v *version) {
	rows := s.db.rows(v.table("a"))
	v.swapped = !v.swapped
	if s.random.IntN(3) == 0 {
		return
	}
	table := v.table("a")
	s.locked(func() {
		rows = slices.DeleteFunc(rows, func(r row) bool { return s.oracle.deleted(rowKey{table, r.id}) })
	})
	s.load(table, rows)
}

func toggleDisabled(_ *simulation, v *version) {
	v.disabled = v.has("a")
	v.removed = false
}

func toggleRemoved(_ *simulation, v *version) {
	v.removed = v.has("a")
	v.disabled = false
}

// renameLayer toggles the id of layer "a". It often also renames the data source or removes the filter, so that the commit
// needs a new capture.
func renameLayer(s *simulation, v *version) {
	v.aliased = !v.aliased
	v.renamed = v.renamed != (s.random.IntN(3) == 0)
	v.filtered = v.filtered && s.random.IntN(2) == 0
}

func renameAndChangeSettings(s *simulation, v *version) {
	v.renamed = !v.renamed
	changeCaptureSettings(s, v)
}

func (v version) withLayer() version {
	v.disabled = false
	v.removed = false
	return v
}

// changeCompression changes how later capture files are compressed, so that the same rows give a different file. It does
// nothing until the cluster is upgraded, because 0.8.0 recognises rows only by the hash of their file.
func changeCompression(s *simulation, _ layerKey) {
	if s.upgraded() {
		s.db.locked(func() { s.db.recompress = !s.db.recompress })
	}
}

func changeCaptureSettings(s *simulation, v *version) {
	const (
		everyHour = `{"every": "1h"}`
		onRequest = `{}`
	)
	v.capture = seed.Pick(s.random, everyHour, everyHour, onRequest, onRequest, onRequest, alwaysApproved, notCaptured)
}

func changeLimits(s *simulation, v *version) {
	choices := slices.DeleteFunc(limitChoices(), func(choice limitChoice) bool { return choice.bounded && !s.upgraded() })
	v.limits = seed.Pick(s.random, choices...).text
}

func changeEverything(s *simulation, v *version) {
	v.filtered = s.random.IntN(2) == 0
	changeCaptureSettings(s, v)
	changeLimits(s, v)
}

// addCheck adds a data check to v that requires a minimum number of rows. It chooses the minimum so that the current rows
// in the database pass. A published capture with fewer rows can fail the check.
func addCheck(s *simulation, v *version) {
	count := func(layer string) int { return len(visible(s.db.rows(v.table(layer)), true)) }
	s.requireRows(v, max(1, min(count("a"), count("b"))))
}

func (s *simulation) requireRows(v *version, minimum int) {
	v.check = fmt.Sprintf(`{"count": {"min": %d}}`, minimum)
	s.minimum = max(s.minimum, minimum)
}

func (s *simulation) requestCapture(at layerKey) { s.in(at.env).take(at.id) }

// decideCaptures randomly approves or rejects the waiting captures of the given layer, whichever of the layer's tables
// they come from.
func (s *simulation) decideCaptures(at layerKey) {
	for waiting := range s.store.State().CapturesInUse() {
		if !waiting.State.Waiting() || waiting.Environment != at.env || !mayRead(at.id, tableOf(waiting)) {
			continue
		}
		seed.Pick(s.random,
			func() { s.approveCapture(waiting) },
			func() { s.approveCapture(waiting) },
			func() { s.approveCapture(waiting) },
			func() { // the same person may approve twice, which must count only once
				for range 1 + s.random.IntN(3) {
					s.ask(seed.Pick(s.random, "ann", "bob", "cy"), &pb.ApproveCaptureCommand{CaptureId: waiting.ID})
				}
			},
			func() { s.rejectCapture(waiting) },
			func() {
				s.rejectCapture(waiting)
				s.shrinkLoad(at)
			},
		)()
	}
}

func (s *simulation) approveCapture(c *fsm.Capture) {
	s.ask("ann", &pb.ApproveCaptureCommand{CaptureId: c.ID})
	s.ask("bob", &pb.ApproveCaptureCommand{CaptureId: c.ID})
}

func (s *simulation) rejectCapture(c *fsm.Capture) {
	s.ask("ann", &pb.RejectCaptureCommand{CaptureId: c.ID, Reason: "wrong"})
}

// shrinkLoad deletes all but two of the rows that a rejected load added, so that the next capture stays within the change
// limits.
func (s *simulation) shrinkLoad(at layerKey) {
	table := baseTableOf(s.activeVersion(at.env).table(at.id))
	served := idsOf(s.in(at.env).served(at.id))
	added := 0
	s.load(table, slices.DeleteFunc(s.db.rows(table), func(r row) bool {
		if served[r.id] {
			return false
		}
		added++
		return added > 2
	}))
}

func (s *simulation) decideDeployments(at layerKey) {
	for _, id := range s.in(at.env).environment().Waiting {
		if s.random.IntN(4) == 0 {
			s.ask("ann", &pb.CancelCommand{DeploymentId: id, Reason: "not now"})
			continue
		}
		s.ask("ann", &pb.ApproveCommand{DeploymentId: id})
		s.ask("bob", &pb.ApproveCommand{DeploymentId: id})
	}
}

// thenMaybeRest wraps an action that may bring deleted rows back. Half of the time, it then calls simulation.rest, which lets the
// cluster finish its work and checks that the cluster has removed those rows again.
func thenMaybeRest(do func(*simulation, layerKey)) func(*simulation, layerKey) {
	return func(s *simulation, at layerKey) {
		do(s, at)
		if s.random.IntN(2) == 0 {
			s.note("    all faults and pauses end")
			s.rest()
		}
	}
}

func rollBackCapture(s *simulation, at layerKey) {
	s.in(at.env).requestRollback(at.id)
}

func rollBackDeployment(s *simulation, at layerKey) {
	s.ask("ann", &pb.RollbackCommand{Environment: at.env, Reason: "wrong"})
}

func takeBackup(s *simulation, _ layerKey) { s.backups = append(s.backups, s.backup()) }

func restoreBackup(s *simulation, _ layerKey) {
	if len(s.backups) > 0 {
		backup := seed.Pick(s.random, s.backups...)
		if s.upgraded() && s.random.IntN(4) == 0 {
			s.restoreWithoutCaptures(backup)
		} else {
			s.restore(backup)
		}
	}
}

// eraseRow picks a row of the layer's last capture, deletes it from every table that the layer can read, and erases the layer's
// captures. The layer need not be in the active version any more.
func eraseRow(s *simulation, at layerKey) {
	var last view
	s.locked(func() { last = s.oracle.layer(at).lastCaptured })
	if len(last.rows) == 0 {
		return
	}
	id := seed.Pick(s.random, last.rows...).id
	s.deleteEverywhere(at, id)
	layer := last.version.id(at.id)
	s.deleteBackupsOfForgottenTables()
	err := s.in(at.env).erase(layer).Err()
	s.locked(func() {
		if err == nil {
			s.oracle.noteErasedRow(at.env, layer, id)
		} else if s.oracle.tablesOfLayer[layerKey{at.env, layer}] != nil && s.upgraded() {
			s.t.Errorf("layer %s cannot be erased: %v", layer, err)
		}
	})
}

// deleteEverywhere deletes a row from every table that a layer can read.
func (s *simulation) deleteEverywhere(at layerKey, id int) {
	for _, table := range databaseTables() {
		if mayRead(at.id, table) || mayRead(at.id, viewOf(table)) {
			s.load(table, slices.DeleteFunc(s.db.rows(table), func(r row) bool { return r.id == id }))
		}
	}
}

// eraseLayer erases the captures of a layer, even if the layer now reads a live table or has been removed.
func (s *simulation) eraseLayer(at layerKey) {
	s.deleteBackupsOfForgottenTables()
	s.in(at.env).erase(s.activeVersion(at.env).id(at.id))
}

func setDatabaseError(err error) func(*simulation, layerKey) {
	return func(s *simulation, _ layerKey) { s.db.fail(err) }
}

func pause(s *simulation, at layerKey) {
	s.ask("ann", &pb.PauseCommand{Environment: at.env, Reason: "an incident"})
}

func resume(s *simulation, at layerKey) { s.ask("ann", &pb.ResumeCommand{Environment: at.env}) }
