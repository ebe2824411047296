package planning

import (
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
)

func TestConfigurationWarningsAreComparedByCodeAndField(t *testing.T) {
	unknown := func(file string, line int, field string) model.Problem {
		return model.Problem{
			File: file, Line: line, Column: 5, Field: field,
			Severity: model.Warning, Code: model.CodeUnknownProperty, Message: "is unknown",
		}
	}
	earlier := unknown("a.yaml", 3, "layers[0].colour")
	reworded := earlier
	reworded.Message = "has no meaning; remove it"
	otherCode := earlier
	otherCode.Code = model.CodeNoEffect
	uncoded := model.Problem{Message: "some text"}
	quotedKey := unknown("a.yaml", 4, `layers[0]["my key"]`)

	for name, test := range map[string]struct {
		warnings []model.Problem
		existing bool
	}{
		"it has moved":       {[]model.Problem{unknown("a.yaml", 9, "layers[12].colour")}, true},
		"it is reworded":     {[]model.Problem{reworded}, true},
		"it occurs twice":    {[]model.Problem{earlier, unknown("a.yaml", 9, "layers[1].colour")}, false},
		"another file":       {[]model.Problem{unknown("b.yaml", 3, "layers[0].colour")}, false},
		"another key":        {[]model.Problem{unknown("a.yaml", 3, "layers[0].shade")}, false},
		"another quoted key": {[]model.Problem{unknown("a.yaml", 4, `layers[0]["our key"]`)}, false},
		"another code":       {[]model.Problem{otherCode}, false},
		"no code":            {[]model.Problem{uncoded}, false},
	} {
		plan, _ := Make(Request{
			Before: Version{Warnings: []model.Problem{earlier, uncoded, quotedKey}},
			After:  Version{Warnings: test.warnings},
		})
		if len(plan.Warnings) != len(test.warnings) || (len(plan.ExistingWarnings) > 0) != test.existing {
			t.Errorf("%s: the warnings are %q, of which %q exist", name, plan.Warnings, plan.ExistingWarnings)
		}
	}
}

func TestDataWarningsAreComparedByLayerTopicAndCount(t *testing.T) {
	layer := func(name, earlierTopic string, earlierCount int, topic string, count int) plans.LayerData {
		warning := func(topic string, count int) []model.Problem {
			return []model.Problem{{Severity: model.Warning, Code: "source_data", Topic: topic, Count: count, Message: name}}
		}
		return plans.LayerData{
			Layer: &model.Layer{ID: name}, SameData: true,
			EarlierProblems: warning(earlierTopic, earlierCount), Problems: warning(topic, count),
		}
	}
	plan, _ := Make(Request{Compare: func(_, _ *model.Model) []plans.LayerData {
		return []plans.LayerData{
			layer("as many", "short_row", 3, "short_row", 3),
			layer("fewer", "short_row", 9, "short_row", 1),
			layer("more", "short_row", 3, "short_row", 4),
			layer("another topic", "short_row", 3, "no_position", 1),
			layer("after an old index", "", 0, "short_row", 1),
			layer("two old indexes", "", 0, "", 0),
		}
	}})
	want := []string{"more", "another topic", "after an old index", "two old indexes", "as many", "fewer"}
	if !slices.Equal(plan.Warnings, want) || !slices.Equal(plan.ExistingWarnings, want[4:]) {
		t.Errorf("the warnings are %q, of which %q exist", plan.Warnings, plan.ExistingWarnings)
	}
}
