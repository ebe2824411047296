package planning

import (
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/modeltest"
)

// I40
func TestHiddenLayersAreServedAsPrivateOnes(t *testing.T) {
	served := modeltest.FromText("parks p=1; roads r=2; wells w=3")
	all := []string{"parks", "roads", "wells"}
	for name, test := range map[string]struct {
		env  *fsm.Environment
		want []string
	}{
		"no record":            {nil, nil},
		"none":                 {&fsm.Environment{}, nil},
		"one":                  {&fsm.Environment{HiddenLayers: []string{"roads"}}, []string{"roads"}},
		"two":                  {&fsm.Environment{HiddenLayers: []string{"parks", "wells"}}, []string{"parks", "wells"}},
		"too many to list":     {&fsm.Environment{HiddenLayers: []string{fsm.AllLayers}}, all},
		"all, merged with one": {&fsm.Environment{HiddenLayers: []string{fsm.AllLayers, "roads"}}, all},
		"restored":             {&fsm.Environment{PrivateUntilResume: true}, all},
		"restored, with one":   {&fsm.Environment{PrivateUntilResume: true, HiddenLayers: []string{"roads"}}, all},
	} {
		var private []string
		for layer := range served.Restricted(AccessDefaults{}.derived(fsm.New(), "production", test.env)).Layers() {
			if layer.Private {
				private = append(private, layer.ID)
			}
		}
		slices.Sort(private)
		if !slices.Equal(private, test.want) {
			t.Errorf("%s: %q are private, want %q", name, private, test.want)
		}
	}
}

// I40: the restriction has to cover layers whose ids nobody has listed.
func TestHidingAllLayersRestrictsTheEnvironment(t *testing.T) {
	got := HiddenRestrictions(&fsm.Environment{HiddenLayers: []string{fsm.AllLayers}})
	if !slices.Equal(got, []string{model.PrivateEnvironment}) {
		t.Errorf("got %q", got)
	}
}
