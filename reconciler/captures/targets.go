package captures

import (
	"cmp"
	"context"
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/syntax/pinned"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// target is a table to capture, as one version of an environment's configuration defines it.
type target struct {
	*capture.Table

	environment string
	// owner is the id of the deployment that will activate the version. It is empty for the active version.
	owner string
	// active lists the captured tables of the active version. A new capture is compared with their published captures.
	active []*capture.Table
	// siblings lists the captured tables of the same version, including this one.
	siblings []*capture.Table
	// definition is a digest of the inputs for comparing a new capture, such as the layers' settings. The policy and this
	// table's published capture are tracked separately. If the digest changes, a capture that is waiting to be published
	// must be compared again.
	definition pinned.Variants
	// unchecked is true if the published capture suits the version, except that it has yet to pass the data checks that
	// the version adds.
	unchecked bool
}

// tableTargets holds the targets for one table: one for the active version, and one for the next version. At least one
// of the two is set.
type tableTargets struct {
	active *target
	// upcoming is the target for a version that is about to be activated. It is set only if that version does not yet
	// have a capture that it can use.
	upcoming *target
	// staged is the table as defined by the version that a running deployment or rollback will activate. It is nil if
	// none is running.
	staged *capture.Table
}

// read returns the target whose settings are used to read the table. The upcoming version takes precedence, so the active
// version's scheduled reads pause while a deployment needs a capture of the table.
func (t tableTargets) read() *target { return cmp.Or(t.upcoming, t.active) }

// environmentTargets caches the targets of an environment until the environment or its upcoming deployment changes.
type environmentTargets struct {
	changed  uint64
	upcoming string
	tables   []tableTargets
}

func (t *tenure) targetsOf(ctx context.Context, state *fsm.State, env *fsm.Environment) []tableTargets {
	upcoming := t.upcomingIn(env.Name)
	known := t.targets[env.Name]
	if known == nil || known.changed != env.Changed || known.upcoming != upcoming {
		tables, err := findTargets(t.config.Versions, state, env, upcoming, "")
		if err != nil {
			t.config.Logger.WarnContext(ctx, "the captured tables of a version cannot be determined", "environment", env.Name, "error", err)
		}
		known = &environmentTargets{changed: env.Changed, upcoming: upcoming, tables: tables}
		t.targets[env.Name] = known
	}
	return known.tables
}

// findTargets returns the tables for which env needs captures. If `only` is not empty, it returns just the table with
// that name. `upcoming` is the id of the deployment that waits for nothing but its captures, or "".
func findTargets(versions *planning.Versions, state *fsm.State, env *fsm.Environment, upcoming, only string) ([]tableTargets, error) {
	if env.Retired {
		return nil, nil
	}
	active, err := capture.Active(versions, state, env)
	if err != nil {
		return nil, err
	}
	skipped := func(table *capture.Table) bool { return only != "" && table.Name != only }
	var found []tableTargets
	for _, table := range slices.DeleteFunc(slices.Clone(active), skipped) {
		on := &target{Table: table, environment: env.Name, active: active, siblings: active, definition: table.Definition()}
		found = append(found, tableTargets{active: on})
	}
	owner, choice, err := nextVersion(versions, state, env, upcoming)
	for _, table := range slices.DeleteFunc(slices.Clone(choice.Tables), skipped) {
		at := slices.IndexFunc(found, func(t tableTargets) bool { return t.read().Name == table.Name })
		chosen := choice.Captures[table.Name]
		unchecked := slices.Contains(choice.Unchecked, table.Name)
		needsCapture := choice.WaitsFor(table) || (chosen != nil && chosen.State.Waiting())
		if at < 0 && !needsCapture {
			continue
		}
		if at < 0 {
			at = len(found)
			found = append(found, tableTargets{})
		}
		if env.Operation != nil {
			found[at].staged = table
		}
		if needsCapture {
			found[at].upcoming = newOwnedTarget(state, env.Name, table, owner, active)
			found[at].upcoming.unchecked = unchecked
			found[at].upcoming.siblings = choice.Tables
		}
	}
	return found, err
}

// nextVersion returns the id of the deployment whose version will be activated next, and the captures chosen for that
// version. The id is empty unless such a deployment is approved and may start.
func nextVersion(versions *planning.Versions, state *fsm.State, env *fsm.Environment, upcoming string) (string, capture.Choice, error) {
	op := env.Operation
	d := state.Deployment(upcoming)
	switch {
	case op != nil && !op.Gated && op.Phase != fsm.Verifying:
		choice, err := capture.ForOperation(versions, state, env)
		return op.TargetID, choice, err
	case op == nil && d != nil && d.State == fsm.Pending:
		choice, err := capture.ForDeployment(versions, state, d)
		return d.ID, choice, err
	}
	return "", capture.Choice{}, nil
}

func newOwnedTarget(state *fsm.State, environment string, table *capture.Table, owner string, active []*capture.Table) *target {
	on := &target{Table: table, environment: environment, owner: owner, active: active}
	on.definition = pinned.VariantsOf(func(tables pinned.Tables) string { return on.ownedDefinition(state, tables) })
	return on
}

// ownedDefinition also covers the tables and the captures of the active version that the target's layers replace.
func (t *target) ownedDefinition(state *fsm.State, tables pinned.Tables) string {
	parts := []any{t.Definition()[tables]}
	hasNewLayer := false
	for _, layer := range t.Layers {
		before, _ := capture.TableOf(t.active, layer.ID)
		if before == nil {
			hasNewLayer = true
			continue
		}
		record := state.CapturedTable(t.environment, before.Name)
		parts = append(parts, before.Definition()[tables], record.Published())
		if record.Rejected != "" { // a rejection also affects a capture that was compared before the rejection
			parts = append(parts, record.Rejected)
		}
	}
	if hasNewLayer {
		if last := t.lastPublished(state); last != nil {
			parts = append(parts, last.ID)
		}
	}
	return planning.Digest(parts...)
}

// definitionFor returns the variant of the definition with which a capture was compared, or else the current one.
func (t *target) definitionFor(c *fsm.Capture) string {
	if t.definition.Has(c.Comparison.Definition) {
		return c.Comparison.Definition
	}
	return t.definition[pinned.Current]
}

// lastPublished returns the table's most recently published capture, or nil. It also finds a capture that was published
// under another name, for example before the data source was renamed. The capture's file may already have been deleted.
func (t *target) lastPublished(state *fsm.State) *fsm.Capture {
	if own := state.Capture(t.record(state).Published()); own != nil {
		return own // prefer this record's capture, even if another role has published newer rows
	}
	return state.TableHistory(t.environment, t.Name, t.Identity()).LastPublished()
}

// baselines returns what readers have had of the table, and of those whose place it takes. `last` is as in capture.Baselines.
func (t *target) baselines(state *fsm.State, last *fsm.Capture) []capture.Baseline {
	names := append(formerNames(state, t.record(state)), t.Name)
	if t.owner != "" {
		for _, record := range state.TableHistory(t.environment, t.Name, t.Identity()).Records() {
			if capture.Named(t.siblings, record.Name) == nil {
				names = append(names, record.Name)
			}
		}
	}
	return capture.Baselines(state, t.environment, names, last)
}

// replacedTables returns the names of the served tables whose place this one takes. If one of them publishes a later read, the
// state machine drops this table's waiting capture, which may have rows that were deleted in between (I30).
func (t *target) replacedTables(state *fsm.State) []string {
	names := t.Predecessors(t.active)
	if t.owner == "" {
		return names
	}
	// A commit that renames both the layer and its data source leaves only the database table in common.
	for _, record := range state.TableHistory(t.environment, t.Name, t.Identity()).Same {
		if record.Use != nil && capture.Named(t.siblings, record.Name) == nil && !slices.Contains(names, record.Name) {
			names = append(names, record.Name)
		}
	}
	return names
}

// wasPublished reports whether readers ever had a capture of the table. The record of that capture may be gone, because many
// later ones waited in vain, but each of those names it as its base.
func (t *target) wasPublished(state *fsm.State) bool {
	for _, record := range state.TableHistory(t.environment, t.Name, t.Identity()).Records() {
		for c := range state.Captures(t.environment, record.Name) {
			if c.PublishedAt != 0 || c.Base != "" {
				return true
			}
		}
	}
	return false
}

// record returns the table's entry in the replicated state, or an empty entry if there is none. It never returns nil.
func (t *target) record(state *fsm.State) *fsm.CapturedTable {
	return cmp.Or(state.CapturedTable(t.environment, t.Name), &fsm.CapturedTable{})
}

func (t *target) fence(state *fsm.State) *pb.CaptureFence {
	return &pb.CaptureFence{
		Environment: t.environment, Table: t.Name, Sequence: t.record(state).Sequence,
		Activation: state.Environment(t.environment).LastActivation,
	}
}

// refreshed looks up a target again in a newer state. It returns nil if the target's version no longer reads the table
// in the same way.
func (t *tenure) refreshed(state *fsm.State, old *target) *target {
	env := state.Environment(old.environment)
	if env == nil {
		return nil
	}
	tables, _ := findTargets(t.config.Versions, state, env, old.owner, old.Name) // the method step logs this error, through targetsOf
	for _, targets := range tables {
		for _, now := range []*target{targets.active, targets.upcoming} {
			if now != nil && now.sameRead(old) {
				return now
			}
		}
	}
	return nil
}

// sameRead reports whether rows that were read from the table for one target are also valid for the other.
func (t *target) sameRead(other *target) bool {
	return t == other || (t.Name == other.Name && t.owner == other.owner && t.Definition() == other.Definition())
}
