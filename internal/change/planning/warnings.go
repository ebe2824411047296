package planning

import (
	"slices"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
)

// warningKind is what a warning has in common with the same warning of another version, in which lines, list items and
// rows may have moved.
type warningKind struct {
	severity                 model.Severity
	code, topic, file, field string
}

func kindOf(p model.Problem) warningKind {
	return warningKind{severity: p.Severity, code: p.Code, topic: p.Topic, file: p.File, field: withoutIndexes(p.Field)}
}

// withoutIndexes turns the path layers[2].srid into layers[].srid.
func withoutIndexes(path string) string {
	parts := strings.Split(path, "[")
	for i, part := range parts {
		index, rest, _ := strings.Cut(part, "]")
		if _, err := strconv.Atoi(index); err == nil {
			parts[i] = "]" + rest
		}
	}
	return strings.Join(parts, "[")
}

// addWarnings adds warnings to a plan. Those whose kind occurs no more often than among the earlier ones are existing
// warnings too. A warning without a code is always new.
func addWarnings(plan *plans.Plan, warnings, earlier []model.Problem) {
	growth := map[warningKind]int{}
	for _, p := range earlier {
		growth[kindOf(p)] -= max(1, p.Count)
	}
	for _, p := range warnings {
		growth[kindOf(p)] += max(1, p.Count)
	}
	for _, p := range warnings {
		plan.Warnings = append(plan.Warnings, p.Error())
		if p.Code != "" && growth[kindOf(p)] <= 0 {
			plan.ExistingWarnings = append(plan.ExistingWarnings, p.Error())
		}
	}
}

// addDataWarnings adds the warnings about the data of a layer, and returns its errors.
func addDataWarnings(plan *plans.Plan, change plans.LayerData) (errs []model.Problem) {
	var warnings []model.Problem
	for _, p := range change.Problems {
		if p.Severity == model.Error {
			errs = append(errs, p)
		} else {
			warnings = append(warnings, p)
		}
	}
	// Indexes of earlier builds have warnings without a topic. Those cannot be told apart, so they match nothing.
	earlier := slices.DeleteFunc(slices.Clone(change.EarlierProblems), func(p model.Problem) bool { return p.Topic == "" })
	addWarnings(plan, warnings, earlier)
	return errs
}
