package captures_test

import (
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// This part of the simulation hides rows, columns and layers from readers, and shows them again (I29).

func hideDamagedRows(sim *simulation, at layerKey) {
	s := sim.seriesIn(at)
	show := func(_ *simulation, v *version) { v.filtered = false }
	s.loadChange(func(s *simulation, rows []row) []row {
		for 3*len(visible(rows, true)) > 2*len(rows) { // a third exceeds the default limits
			s.lastID++
			rows = append(rows, row{id: s.lastID, secret: true})
		}
		return rows
	})
	s.hideAndShow(seed.Pick(s.random, toggleFilter, changeFilterColumn), show, func() { s.loadChange(editSecretRows) })
}

func hideDamagedColumn(sim *simulation, at layerKey) {
	s := sim.seriesIn(at)
	layer := seed.Pick(s.random, "a", "s")
	hide := func(_ *simulation, v *version) { v.surveyIn = "" }
	show := func(_ *simulation, v *version) { v.surveyIn = layer }
	s.approveLoad()
	s.hideAndShow(hide, show, s.db.resurvey)
}

// hideAndShow publishes some data, and damages them just before or after a commit hides them. Then readers get them back.
func (s series) hideAndShow(hide, show func(*simulation, *version), damage func()) {
	s.commitChange(func(sim *simulation, v *version) {
		addLayer(sim, v)
		show(sim, v)
	})
	s.approveAll()
	s.approveLoad()
	if s.random.IntN(2) == 0 {
		damage()
		s.takeAndSettle()
		s.commitChange(hide)
	} else {
		s.commitChange(hide)
		damage()
		s.takeAndSettle()
	}
	if s.random.IntN(2) == 0 {
		rollBackDeployment(s.simulation, s.at)
		s.rest()
		return
	}
	type commits = []func(*simulation, *version)
	detour := seed.Pick(s.random, nil, nil, commits{renameSource, changeTitles}, commits{removeLayer, changeTitles, addLayer})
	for _, change := range append(detour, show) {
		s.commitChange(change)
	}
}

// seenData is what the readers of a layer have had of its present table.
type seenData struct {
	// unfiltered and surveyed are the last views that showed the secret rows, and the column "survey".
	unfiltered, surveyed view
	// surveys are all values that readers had in that column.
	surveys []int
	// replaced is the capture from before the last read that readers could notice.
	replaced string
}

func (v view) showsSurvey() bool {
	return v.capture != nil && v.table == v.version.table("a") && v.version.has("a") && v.version.surveyIn != ""
}

func (c change) isInvisible() bool {
	return slices.Equal(c.layer.shown(), c.next.shown()) && (!c.next.showsSurvey() || c.layer.survey == c.next.survey)
}

func (m *oracle) followSeenData(c change) {
	seen := &c.layer.seen
	switch {
	case c.next.live || c.next.table != c.layer.table:
		*seen = seenData{surveys: seen.surveys}
	case c.cause != byRead:
		seen.replaced = ""
	case !c.isInvisible():
		seen.replaced = c.layer.captureID()
	}
	if c.next.showsSurvey() {
		seen.surveys = append(seen.surveys, c.next.survey)
	}
	history := m.capture(c.next.captureID())
	if c.isNew && !history.isRollback && c.entry.after.FormatEnabled(format.PublishedScopes) {
		history.first = &c.next
	}
	if history.first == nil {
		return
	}
	if !c.next.version.filtered {
		seen.unfiltered = c.next
	}
	if c.next.showsSurvey() {
		seen.surveyed = c.next
	}
}

func checkShowsWhatItPublished(m *oracle, c change) error {
	first := m.capture(c.next.captureID()).first
	switch {
	case first == nil:
	case first.version.filtered && !c.next.version.filtered:
		return errors.New("its secret rows were hidden then")
	case !first.showsSurvey() && c.next.showsSurvey():
		return errors.New("its column survey was hidden then")
	}
	return nil
}

func checkReturningRows(m *oracle, c change) error {
	shown := m.table(c.layer.env, c.next.table).shown
	return checkUnseenValues(c, c.layer.seen.unfiltered, func(was, is row) bool {
		return was.secret && was.edits != is.edits && !shown[is]
	})
}

func checkReturningColumn(_ *oracle, c change) error {
	if c.layer.id != "a" || !c.next.showsSurvey() || slices.Contains(c.layer.seen.surveys, c.next.survey) {
		return nil
	}
	return checkUnseenValues(c, c.layer.seen.surveyed, func(_, _ row) bool { return true })
}

// checkUnseenValues fails if too many rows of an earlier view now have a value that readers never had.
func checkUnseenValues(c change, earlier view, isUnseen func(was, is row) bool) error {
	if earlier.table != c.next.table {
		return nil
	}
	count := 0
	next := c.next.shown()
	for _, was := range earlier.shown() {
		if slices.ContainsFunc(next, func(is row) bool { return is.id == was.id && isUnseen(was, is) }) {
			count++
		}
	}
	for _, limits := range c.next.ownLimits().inEffect {
		if count > limits.changed(max(len(earlier.rows), len(next))) {
			return fmt.Errorf("%d values have changed since %v; the limits are %q", count, earlier, limits.text)
		}
	}
	return nil
}

// checkNewColumnPasses looks at the capture of a commit that only publishes the column "survey" for the first time.
func checkNewColumnPasses(m *oracle, e *entry) error {
	owner := e.after.Deployment(e.payload.GetCreateCapture().GetDeploymentId())
	if owner == nil {
		return nil
	}
	serial, err := strconv.Atoi(owner.Commit)
	if err != nil {
		return err
	}
	created := e.after.Capture(e.result.CaptureID())
	layer := m.layer(layerKey{owner.Environment, "a"})
	next := m.versions[serial].version
	isFirst := next.surveyIn != "" && len(layer.seen.surveys) == 0
	next.serial = layer.version.serial
	next.surveyIn = ""
	unchanged := next == layer.version && tableOf(created) == layer.table && slices.Equal(layer.rows, m.db.file(created.SHA256))
	if isFirst && unchanged && len(layer.rows) > 0 && next.limits == "" && slices.Contains(created.ApprovalReasons, fsm.ReasonRisk) {
		return fmt.Errorf("capture %s waits: %q", created.ID, created.Comparison.Risks)
	}
	return nil
}

func checkTargetStays(_ *oracle, c change) error {
	target := c.layer.seen.replaced
	if c.cause == byRead && c.isInvisible() && isRetained(c.entry.before, target) && !isRetained(c.entry.after, target) {
		return fmt.Errorf("capture %s is gone", target)
	}
	return nil
}

func checkRollbacksEnd(_ *oracle, state *fsm.State) error {
	for env := range state.Environments() {
		if op := env.Operation; op != nil && op.Kind == fsm.Rollback {
			return fmt.Errorf("the rollback of %s does not end", op.DeploymentID)
		}
	}
	return nil
}
