package planning

import (
	"slices"
	"testing"
)

func TestConfigurationWarningStaysOldWhenItsLineMoves(t *testing.T) {
	const moved, added = "a.yaml:9:5: layers[2].colour: is unknown", "b.yaml:3:5: layers[0].colour: is unknown"
	plan, _ := Make(Request{
		Before: Version{Warnings: []string{"a.yaml:3:5: layers[0].colour: is unknown"}},
		After:  Version{Warnings: []string{moved, added}},
	})
	if !slices.Equal(plan.Warnings, []string{added, moved}) || !slices.Equal(plan.ExistingWarnings, []string{moved}) {
		t.Errorf("the warnings are %q, of which %q exist", plan.Warnings, plan.ExistingWarnings)
	}
}
