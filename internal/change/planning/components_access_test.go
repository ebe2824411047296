package planning

import (
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/model"
)

// A private staging vouches for the layers of a public production.
func TestAccessIsAComponentOfItsOwn(t *testing.T) {
	components := func(private bool) []fsm.Component {
		model := &model.Model{Services: []model.Service{{ID: "s", Layers: []model.Layer{{ID: "wells", Private: private}}}}}
		model.Settings.Ogc.Private = private
		return Version{Model: model}.Components()
	}
	var differing []string
	for _, is := range fsm.ChangedComponents(components(false), components(true)) {
		differing = append(differing, is.Name)
	}
	if !slices.Equal(differing, []string{"access to wells"}) {
		t.Errorf("%q differ", differing)
	}
}

// I21: a gate sees that a commit makes a layer private, also where the whole environment is private.
func TestAccessOfALayerInAPrivateEnvironment(t *testing.T) {
	components := func(dialect model.Dialect, accessFile string) []fsm.Component {
		layer := model.Layer{ID: "wells", Private: true, AccessFile: accessFile}
		return Version{Dialect: dialect, Model: &model.Model{Services: []model.Service{{ID: "s", Layers: []model.Layer{layer}}}}}.Components()
	}
	for dialect, want := range map[model.Dialect][]string{model.Dialect(4): nil, model.Dialect(5): {"access to wells"}} {
		var differing []string
		for _, is := range fsm.ChangedComponents(components(dialect, ""), components(dialect, "wells.yaml")) {
			differing = append(differing, is.Name)
		}
		if !slices.Equal(differing, want) {
			t.Errorf("dialect %d: %q differ", dialect, differing)
		}
	}
}
