package capture

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/aspect"
	"github.com/honua-io/honua-gitops/internal/model/exposure"
	"github.com/honua-io/honua-gitops/internal/syntax/pinned"
)

// Table is a captured table as one version reads it. It is never changed.
type Table struct {
	Name     string
	Source   *model.DataSource
	Settings model.Capture
	// Layers are sorted by id, so that their order in the configuration does not matter.
	Layers []*model.Layer

	grants []exposure.Grant
	// These cache the results of Definition and of the last Mismatch.
	definition   atomic.Pointer[pinned.Variants]
	lastMismatch atomic.Pointer[scopeMismatch]
}

// Name returns the name under which the cluster records the table of a layer.
func Name(layer *model.Layer) string { return layer.DataSource + ":" + layer.Table }

// Definition identifies everything in the version on which the verdict about a capture depends.
func (t *Table) Definition() pinned.Variants {
	if known := t.definition.Load(); known != nil {
		return *known
	}
	parts := []any{t.Source.ConnectionString, t.Settings.ApproveAlways}
	for _, layer := range t.Layers {
		parts = append(parts, aspect.Only(*layer, aspect.All&^aspect.Labels))
	}
	definition := pinned.VariantsOf(func(tables pinned.Tables) string { return planning.DigestWith(tables, parts...) })
	t.definition.Store(&definition)
	return definition
}

// inherited returns the capture settings that a layer has beside those of its data source, or nil.
type inherited func(layer *model.Layer) *model.Capture

// tablesOf returns the captured tables of a model, sorted by name. The model may be nil.
func tablesOf(m *model.Model, also inherited) []*Table {
	if m == nil {
		return nil
	}
	sources := map[string]*model.DataSource{}
	for i := range m.DataSources {
		if source := &m.DataSources[i]; source.Type == model.TypePostgreSQL {
			sources[source.ID] = source
		}
	}
	byName := map[string]*Table{}
	byLayer := map[string]*Table{}
	for _, layer := range layersOf(m) {
		source := sources[layer.DataSource]
		if source == nil {
			continue
		}
		if settings := stricter(source.Capture, also(layer)); settings != nil && byName[Name(layer)] == nil {
			byName[Name(layer)] = &Table{Name: Name(layer), Source: source, Settings: *settings}
		}
	}
	if len(byName) == 0 {
		return nil
	}
	for _, layer := range layersOf(m) {
		if t := byName[Name(layer)]; t != nil {
			t.Layers = append(t.Layers, layer)
			byLayer[layer.ID] = t
		}
	}
	for _, grant := range m.Grants() {
		if t := byLayer[grant.Layer]; t != nil {
			t.grants = append(t.grants, grant)
		}
	}
	for _, t := range byName {
		slices.SortFunc(t.Layers, func(a, b *model.Layer) int { return strings.Compare(a.ID, b.ID) })
	}
	return slices.SortedFunc(maps.Values(byName), func(a, b *Table) int { return strings.Compare(a.Name, b.Name) })
}

func layersOf(model *model.Model) (layers []*model.Layer) {
	for s := range model.Services {
		for l := range model.Services[s].Layers {
			layers = append(layers, &model.Services[s].Layers[l])
		}
	}
	return layers
}

// stricter returns a version's own settings, with the protection of inherited ones. Either may be nil.
func stricter(own, other *model.Capture) *model.Capture {
	if own == nil || other == nil {
		return cmp.Or(own, other)
	}
	return &model.Capture{Every: own.Every, ApproveAlways: own.ApproveAlways || other.ApproveAlways}
}

func settingsOf(use *fsm.TableUse) *model.Capture {
	if use == nil {
		return nil
	}
	return &model.Capture{Every: time.Duration(use.Every) * time.Millisecond, ApproveAlways: use.ApproveAlways}
}

// TableOf returns the table of a layer, or nil. Layer ids are case-insensitive.
func TableOf(tables []*Table, layerID string) (*Table, *model.Layer) {
	for _, t := range tables {
		for _, layer := range t.Layers {
			if strings.EqualFold(layer.ID, layerID) {
				return t, layer
			}
		}
	}
	return nil, nil
}

// Named returns the table with a name, or nil.
func Named(tables []*Table, name string) *Table {
	if at := slices.IndexFunc(tables, func(t *Table) bool { return t.Name == name }); at >= 0 {
		return tables[at]
	}
	return nil
}

// Predecessors returns the names of the other tables from which the table's layers are served in the active version.
func (t *Table) Predecessors(active []*Table) (names []string) {
	for _, layer := range t.Layers {
		if former, _ := TableOf(active, layer.ID); former != nil && former.Name != t.Name && !slices.Contains(names, former.Name) {
			names = append(names, former.Name)
		}
	}
	return names
}

// addsChecksTo reports whether a layer has a check of its rows that it lacks in another version of the table.
func (t *Table) addsChecksTo(before *Table) bool {
	for _, layer := range t.Layers {
		_, old := TableOf([]*Table{before}, layer.ID)
		isNew := func(check model.Check) bool { return check.Fresh == nil && (old == nil || !old.HasCheck(check)) }
		if slices.ContainsFunc(layer.Checks, isNew) {
			return true
		}
	}
	return false
}
