package layeredit

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
)

// SideEffect is a change of a layer, or in an environment, that the command did not name.
type SideEffect struct {
	Layer        string   `json:"layer"`
	Environments []string `json:"environments"`
	Changes      []string `json:"changes"`
}

func (s SideEffect) String() string {
	return s.Layer + " in " + strings.Join(s.Environments, ", ") + " (" + strings.Join(s.Changes, ", ") + ")"
}

// servedLayer is all that decides what a layer serves, without the positions at which it is written.
type servedLayer struct {
	layer  model.Layer
	source model.DataSource
	// inherited are the terms of its service.
	inherited model.Terms
}

// servedLayers returns the layers of a model by their lower-case ids.
func servedLayers(m *model.Model) map[string]*servedLayer {
	sources := map[string]model.DataSource{}
	for _, source := range m.DataSources {
		source.Pos = model.Position{}
		source.Overrides = model.Position{}
		source.Field = ""
		sources[source.ID] = source
	}
	layers := map[string]*servedLayer{}
	for _, service := range m.Services {
		for _, layer := range service.Layers {
			layer.Pos = model.Position{}
			layer.Field = ""
			layer.AccessFile = ""
			layer.Checks = slices.Clone(layer.Checks)
			for i := range layer.Checks {
				layer.Checks[i].Pos = model.Position{}
			}
			layers[strings.ToLower(layer.ID)] = &servedLayer{layer, sources[layer.DataSource], service.Terms}
		}
	}
	return layers
}

// layerChange is a layer that differs in one environment. before or after is nil if it is not served then.
type layerChange struct {
	environment, id string
	before, after   *servedLayer
}

// layerChanges compares every layer of every environment, sorted by both.
func (e *Editor) layerChanges(next configuration) (changes []layerChange) {
	for _, environment := range e.valid() {
		before := servedLayers(e.models[environment])
		after := servedLayers(next.models[environment])
		all := maps.Clone(before)
		maps.Copy(all, after)
		for _, key := range slices.Sorted(maps.Keys(all)) {
			if !reflect.DeepEqual(before[key], after[key]) {
				changes = append(changes, layerChange{environment, all[key].layer.ID, before[key], after[key]})
			}
		}
	}
	return changes
}

func (c layerChange) sentences() (sentences []string) {
	switch {
	case c.before == nil:
		return []string{"it is now served"}
	case c.after == nil:
		return []string{"it is no longer served"}
	}
	was := c.before.layer
	is := c.after.layer
	for _, setting := range changesOf(settingsOf(was, c.before.source), settingsOf(is, c.after.source)) {
		sentences = append(sentences, setting.String())
	}
	if was.Filter != is.Filter {
		sentences = append(sentences, "its filter changes")
	}
	if !reflect.DeepEqual(was.Properties, is.Properties) {
		sentences = append(sentences, "it publishes "+cmp.Or(strings.Join(model.PropertyNames(is.Properties), ", "), "all columns"))
	}
	if len(sentences) == 0 {
		return []string{"its definition changes"}
	}
	return sentences
}

// sideEffects returns the changes that are not intended. Environments with the same change share an entry.
func (e *Editor) sideEffects(next configuration, intended func(layerChange) bool) (effects []SideEffect) {
	for _, c := range slices.DeleteFunc(e.layerChanges(next), intended) {
		sentences := c.sentences()
		at := slices.IndexFunc(effects, func(s SideEffect) bool { return s.Layer == c.id && slices.Equal(s.Changes, sentences) })
		if at < 0 {
			at = len(effects)
			effects = append(effects, SideEffect{Layer: c.id, Changes: sentences})
		}
		effects[at].Environments = append(effects[at].Environments, c.environment)
	}
	return effects
}
