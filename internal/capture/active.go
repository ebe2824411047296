package capture

import (
	"maps"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/model"
)

// activeInputs is all that the captured tables of an active version depend on. The captures themselves are no part of it.
type activeInputs struct {
	model        *model.Model
	restrictions []string
	limits       string
	settings     map[string]model.Capture // by table
}

func (a *activeInputs) equal(b *activeInputs) bool {
	return a.model == b.model && a.limits == b.limits && slices.Equal(a.restrictions, b.restrictions) &&
		maps.Equal(a.settings, b.settings)
}

type activeTables struct {
	activeInputs

	tables []*Table
}

// Active returns the captured tables of an environment's active version. The result is shared, so do not change it.
//
// Each step of each capture needs them, so without the cache a round of captures would take quadratic time.
func Active(versions *planning.Versions, state *fsm.State, env *fsm.Environment) ([]*Table, error) {
	in := activeInputs{settings: map[string]model.Capture{}}
	for t := range state.CapturedTables(env.Name) {
		if t.Use != nil {
			in.settings[t.Name] = *settingsOf(t.Use)
		}
	}
	if len(in.settings) == 0 {
		return nil, nil
	}
	active, err := versions.Stored(state, env.Name, env.Base().Digest)
	if err != nil {
		return nil, err
	}
	in.model = active.Model
	in.restrictions = state.Restrictions(env.Name)
	in.limits = planning.RetainedLimits(env)
	cache := versions.CapturedTables()
	if cache == nil {
		return in.find(), nil
	}
	cached, _ := cache.Get(env.Name)
	if known, ok := cached.(*activeTables); ok && known.equal(&in) {
		return known.tables, nil
	}
	tables := in.find()
	cache.Add(env.Name, &activeTables{activeInputs: in, tables: tables}, 1)
	return tables, nil
}

func (a *activeInputs) find() []*Table {
	inEffect := a.model.Restricted(a.restrictions).WithLimits(a.limits)
	return slices.Clip(tablesOf(inEffect, func(layer *model.Layer) *model.Capture {
		if settings, ok := a.settings[Name(layer)]; ok {
			return &settings
		}
		return nil
	}))
}

// deployedTables caches a result of tablesToDeploy: the digest of a version, and that version's captured tables.
type deployedTables struct {
	digest string
	tables []*Table
}

// tablesToDeploy returns the captured tables of the version that d deploys. The result is cached, because the leader
// needs it several times for each table that it captures.
func tablesToDeploy(versions *planning.Versions, state *fsm.State, d *fsm.Deployment) ([]*Table, error) {
	cache := versions.UpcomingTables()
	if cache != nil && state.Version(d.Digest) != nil {
		cached, _ := cache.Get(d.Environment)
		if known, ok := cached.(*deployedTables); ok && known.digest == d.Digest {
			return known.tables, nil
		}
	}
	next, err := versions.Stored(state, d.Environment, d.Digest)
	if err != nil {
		return nil, err
	}
	tables := slices.Clip(tablesOf(next.Model, func(*model.Layer) *model.Capture { return nil }))
	if cache != nil {
		cache.Add(d.Environment, &deployedTables{digest: d.Digest, tables: tables}, 1)
	}
	return tables, nil
}

// BatchPause returns how long a loop that looks at all of some tables waits before it looks again. When many tables change
// together, each look then covers many changes, and the total work grows only with their number.
func BatchPause(tables int) time.Duration {
	const (
		perTable = 2 * time.Millisecond
		longest  = time.Second
	)
	return min(time.Duration(tables)*perTable, longest)
}
