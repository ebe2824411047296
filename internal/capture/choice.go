package capture

import (
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/model"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Choice has the captured tables of a version, and the capture that each would be served from.
type Choice struct {
	Tables []*Table
	// Captures lacks the tables that have to be captured first.
	Captures map[string]*fsm.Capture
	// Unchecked names the tables whose published capture is chosen, but has yet to pass the version's new checks.
	Unchecked []string

	environment string
	// urgent means that the version is activated even if a table has no capture. Its layers are then unavailable.
	urgent bool
	// states have the captures among which it was made, the present one first.
	states []*fsm.State
	// active has the captured tables of the active version.
	active []*Table
}

// ReadersOf returns the captured tables of the version that would read a capture: that of its deployment while it waits for
// one, and otherwise the active version.
func ReadersOf(versions *planning.Versions, state *fsm.State, c *fsm.Capture) ([]*Table, error) {
	env := state.Environment(c.Environment)
	owner := state.Deployment(c.DeploymentID)
	var choice Choice
	var err error
	switch {
	case owner == nil || !c.State.Waiting():
		return Active(versions, state, env)
	case env.Operation != nil && env.Operation.TargetID == owner.ID:
		choice, err = ForOperation(versions, state, env)
	default:
		choice, err = ForDeployment(versions, state, owner)
	}
	return choice.Tables, err
}

// ForDeployment chooses for a deployment: the published capture of each table if it serves, and otherwise the deployment's
// own, once that is approved. Earlier captures are no choice, because a commit must not bring old rows back (I30).
func ForDeployment(versions *planning.Versions, state *fsm.State, d *fsm.Deployment) (Choice, error) {
	c := newChoice(d.Environment, state)
	var err error
	c.Tables, err = tablesToDeploy(versions, state, d)
	if err != nil {
		return c, err
	}
	if err := c.loadActive(versions); err != nil {
		return c, err
	}
	for _, t := range c.Tables {
		record := state.CapturedTable(d.Environment, t.Name)
		published := state.Capture(record.Published())
		// The published capture may be from a time when the layers showed more, and have rows that were hidden and then deleted.
		now := Named(c.active, t.Name)
		if now != nil && t.ShowsMoreThan(now) {
			published = nil
		}
		own := ownCapture(state, record, d.ID)
		unchecked := now != nil && t.addsChecksTo(now) && record.CheckedFor != d.ID
		if unchecked && t.ServedBy(own) {
			published = nil
		}
		c.choose(t, published, own)
		if unchecked && published != nil && c.Captures[t.Name] == published {
			c.Unchecked = append(c.Unchecked, t.Name)
		}
	}
	return c, nil
}

// loadActive finds the tables from which the layers are served now.
func (c *Choice) loadActive(versions *planning.Versions) (err error) {
	state := c.states[0]
	if env := state.Environment(c.environment); env != nil && len(c.Tables) > 0 {
		c.active, err = Active(versions, state, env)
	}
	return err
}

// ForOperation chooses for the version that an environment's operation activates.
func ForOperation(versions *planning.Versions, state *fsm.State, env *fsm.Environment) (Choice, error) {
	op := env.Operation
	target := state.Deployment(op.TargetID)
	switch {
	case target == nil:
		return Choice{}, planning.ErrNotKept
	case op.Kind == fsm.Deploy:
		return ForDeployment(versions, state, target)
	case op.Automatic:
		return forRollback(versions, state, env, target, op.DeploymentID)
	}
	return ForRollback(versions, state, env, target)
}

// ForRollback chooses for a manual rollback: the newest capture that serves the target, was published, and was not rolled
// back. What is captured now stays captured.
func ForRollback(versions *planning.Versions, state *fsm.State, env *fsm.Environment, target *fsm.Deployment) (Choice, error) {
	return forRollback(versions, state, env, target, "")
}

// forRollback also chooses for an automatic rollback, which undoes the deployment failed with its captures and settings.
func forRollback(versions *planning.Versions, state *fsm.State, env *fsm.Environment, target *fsm.Deployment, failed string) (Choice, error) {
	c := newChoice(env.Name, state)
	next, err := versions.Stored(state, env.Name, target.Digest)
	if err != nil {
		return c, err
	}
	c.urgent = true
	kept := previousSettings(state, env.Name)
	if failed == "" {
		kept, err = presentSettings(versions, state, env)
		if err != nil {
			return c, err
		}
	}
	c.Tables = tablesOf(next.Model, kept)
	if len(c.Tables) > 0 { // restrictions are expensive, and most versions need none for this
		c.Tables = tablesOf(next.Model.Restricted(append(versions.RestrictionsAfterRollback(state, env, target.Digest), planning.HiddenRestrictions(env)...)), kept)
	}
	if err := c.loadActive(versions); err != nil {
		return c, err
	}
	for _, t := range c.Tables {
		candidates := slices.DeleteFunc(publishedCaptures(state, env.Name, t.Name), func(earlier *fsm.Capture) bool {
			return failed != "" && earlier.DeploymentID == failed
		})
		c.choose(t, append(candidates, ownCapture(state, state.CapturedTable(env.Name, t.Name), target.ID))...)
	}
	return c, nil
}

// ForRestore chooses for the active version of an environment in a backup: a present capture if one serves, and otherwise one
// of the backup. What is captured now stays captured.
func ForRestore(versions *planning.Versions, state, saved *fsm.State, env *fsm.Environment) (Choice, error) {
	c := newChoice(env.Name, state, saved)
	next, err := versions.Stored(saved, env.Name, env.Base().Digest)
	if err != nil || next.Model == nil {
		return c, err
	}
	present, err := presentSettings(versions, state, state.Environment(env.Name))
	if err != nil {
		return c, err
	}
	restricted := next.Model.Restricted(slices.Concat(state.Restrictions(env.Name), saved.Restrictions(env.Name)))
	c.Tables = tablesOf(restricted, func(layer *model.Layer) *model.Capture {
		if t := saved.CapturedTable(env.Name, Name(layer)); t != nil {
			return stricter(settingsOf(t.Use), present(layer))
		}
		return present(layer)
	})
	if err := c.loadActive(versions); err != nil {
		return c, err
	}
	for _, t := range c.Tables {
		fromBackup := slices.DeleteFunc(publishedCaptures(saved, env.Name, t.Name), func(earlier *fsm.Capture) bool {
			known := state.Capture(earlier.ID)
			undone := known != nil && known.State != fsm.CapturePublished
			return undone || state.RefusesData(earlier.SHA256, t.Name) != nil || saved.DataLost(saved.DataFile(earlier.SHA256))
		})
		c.choose(t, append(publishedCaptures(state, env.Name, t.Name), fromBackup...)...)
	}
	return c, nil
}

func newChoice(environment string, states ...*fsm.State) Choice {
	return Choice{Captures: map[string]*fsm.Capture{}, environment: environment, states: states}
}

func (c *Choice) choose(t *Table, candidates ...*fsm.Capture) {
	candidates = c.withoutErased(t, candidates)
	if at := slices.IndexFunc(candidates, t.ServedBy); at >= 0 {
		c.Captures[t.Name] = candidates[at]
	}
}

// publishedCaptures returns the captures of a table that were published and not rolled back: the one that is served, and then
// the newest first.
func publishedCaptures(state *fsm.State, environment, table string) (found []*fsm.Capture) {
	served := state.CapturedTable(environment, table).Published()
	undone := undoneCaptures(state, environment, table)
	for c := range state.Captures(environment, table) {
		switch {
		case c.ID == served:
			found = slices.Insert(found, 0, c)
		case c.State == fsm.CapturePublished && !undone[c.ID]:
			found = append(found, c)
		}
	}
	return found
}

// ownCapture returns the capture that was taken for a deployment, if it may be published. record may be nil.
func ownCapture(state *fsm.State, record *fsm.CapturedTable, deploymentID string) *fsm.Capture {
	if record == nil {
		return nil
	}
	c := state.Capture(record.Waiting)
	if c == nil || c.DeploymentID != deploymentID || c.State != fsm.CapturePending || !state.CaptureCurrent(c, c.Comparison.Definition) {
		return nil
	}
	return c
}

// presentSettings keeps the data sources and the layers captured that are captured now. env may be nil.
func presentSettings(versions *planning.Versions, state *fsm.State, env *fsm.Environment) (inherited, error) {
	var tables []*Table
	if env != nil {
		var err error
		tables, err = Active(versions, state, env)
		if err != nil {
			return nil, err
		}
	}
	return func(layer *model.Layer) *model.Capture {
		if t, _ := TableOf(tables, layer.ID); t != nil {
			return &t.Settings
		}
		if at := slices.IndexFunc(tables, func(t *Table) bool { return strings.EqualFold(t.Source.ID, layer.DataSource) }); at >= 0 {
			return &tables[at].Settings
		}
		return nil
	}, nil
}

// previousSettings returns to the settings that were in effect before the last activation.
func previousSettings(state *fsm.State, environment string) inherited {
	return func(layer *model.Layer) *model.Capture {
		if t := state.CapturedTable(environment, Name(layer)); t != nil {
			return settingsOf(t.Previous)
		}
		return nil
	}
}

// Missing returns the tables that block the version: they have no capture yet, or one that is not approved or checked.
func (c Choice) Missing() []*Table {
	return slices.DeleteFunc(slices.Clone(c.Tables), func(t *Table) bool { return !c.WaitsFor(t) })
}

// WaitsFor reports whether a table is one of Missing.
func (c Choice) WaitsFor(t *Table) bool {
	return (c.Captures[t.Name] == nil && !c.urgent) || slices.Contains(c.Unchecked, t.Name)
}

// Binding returns the files of the choice.
func (c Choice) Binding() (b Binding) {
	if len(c.Tables) > 0 {
		b = Binding{}
	}
	for _, t := range c.Tables {
		b[t.Name] = FileOf(c.Captures[t.Name])
	}
	return b
}

// Uses returns the choice as an activation or a restore carries it.
func (c Choice) Uses() (uses []*pb.CaptureUse) {
	for _, t := range c.Tables {
		use := &pb.CaptureUse{
			Environment: c.environment, Table: t.Name, CaptureId: FileOf(c.Captures[t.Name]).ID,
			EveryMs: t.Settings.Every.Milliseconds(), ApproveAlways: t.Settings.ApproveAlways, Predecessors: t.Predecessors(c.active),
			Layers: t.layerIDs(),
		}
		if record := c.states[0].CapturedTable(c.environment, t.Name); record != nil {
			use.Sequence = record.Sequence
		}
		for _, state := range c.states {
			for candidate := range state.Captures(c.environment, t.Name) {
				if t.ServedBy(candidate) {
					use.Serving = append(use.Serving, candidate.ID)
				}
			}
		}
		uses = append(uses, use)
	}
	return uses
}
