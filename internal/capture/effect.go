package capture

import (
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/model"
)

// InEffect returns the active model of an environment with the capture settings that a rollback or a restore has kept, so that
// a plan sees when a commit ends them. The model may be nil.
func InEffect(m *model.Model, state *fsm.State, env *fsm.Environment) *model.Model {
	if env.Active == nil || env.Active.Kind == fsm.Deploy {
		return m
	}
	kept := map[string]*model.Capture{}
	for t := range state.CapturedTables(env.Name) {
		source, _, _ := strings.Cut(t.Name, ":")
		kept[source] = stricter(kept[source], settingsOf(t.Use))
	}
	return withSettings(m, kept)
}

// Model returns the model of the choice's version with the capture settings that the choice gives it.
func (c Choice) Model(m *model.Model) *model.Model {
	kept := map[string]*model.Capture{}
	for _, t := range c.Tables {
		kept[t.Source.ID] = stricter(kept[t.Source.ID], &t.Settings)
	}
	return withSettings(m, kept)
}

// withSettings returns a model whose data sources also have the protection of some settings, which are given by their ids.
func withSettings(model *model.Model, kept map[string]*model.Capture) *model.Model {
	if model == nil || len(kept) == 0 {
		return model
	}
	next := *model
	next.DataSources = nil
	for _, source := range model.DataSources {
		source.Capture = stricter(source.Capture, kept[source.ID])
		next.DataSources = append(next.DataSources, source)
	}
	return &next
}
