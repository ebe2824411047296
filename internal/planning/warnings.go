package planning

import (
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"

	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

// Indexes store their warnings as text, so text is all that two versions have in common. It decides only under which
// heading a warning is shown, and one that is not recognized counts as new.
var (
	// warningPosition matches the numbers that change when lines are inserted above.
	warningPosition = lazyregexp.New(`:\d+:\d+|\[\d+\]|\b(line|row|record) \d+`)
	// warningCount matches the number of occurrences that a warning does not list.
	warningCount = lazyregexp.New(` and (\d+) more| \((\d+) of them\)`)
)

// separateWarnings sets the existing warnings of a plan, and moves them behind the new ones, because lists are truncated.
func separateWarnings(plan *catalog.Plan, earlier []string) {
	if len(plan.Warnings) == 0 {
		return
	}
	growth := map[string]int{}
	for _, warning := range earlier {
		growth[topicOf(warning)] -= weightOf(warning)
	}
	for _, warning := range plan.Warnings {
		growth[topicOf(warning)] += weightOf(warning)
	}
	for _, warning := range plan.Warnings {
		if growth[topicOf(warning)] <= 0 {
			plan.ExistingWarnings = append(plan.ExistingWarnings, warning)
		}
	}
	plan.Warnings = append(plan.NewWarnings(), plan.ExistingWarnings...)
}

// topicOf returns the first clause of a warning, without positions and counts.
func topicOf(warning string) string {
	first, _, _ := strings.Cut(warning, "; ")
	return warningPosition().ReplaceAllString(warningCount().ReplaceAllString(first, ""), "")
}

// weightOf grows with the occurrences that a warning lists or counts.
func weightOf(warning string) int {
	weight := 1 + strings.Count(warning, "; ")
	for _, match := range warningCount().FindAllStringSubmatch(warning, -1) {
		count, _ := strconv.ParseInt(match[1]+match[2], 10, 32) // it saturates
		weight += int(count)
	}
	return weight
}
