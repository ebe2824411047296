package plans

import (
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
)

// The changes of what guards a layer's data.
const (
	changeCheckAdded      = "check added"
	changeCheckHidden     = "check on hidden data"
	changeCheckRemoved    = "check removed" // or changed
	changeCheckReworded   = "check reworded"
	changeExpectedAdded   = "expected change added"
	changeExpectedRemoved = "expected change removed"
)

// guards adds the changes of a layer's checks and expectedChanges. Their order does not count.
func (l *fieldList) guards(old, next *model.Layer) {
	for _, c := range model.MissingChecks(old.Checks, next.Checks) {
		*l = append(*l, fieldChange{field: "checks", rule: changeCheckRemoved, detail: "the check " + c.Name() + " is removed or changed"})
	}
	if len(model.MissingChecks(next.Checks, old.Checks)) > 0 {
		*l = append(*l, fieldChange{field: "checks", rule: changeCheckAdded})
	} else if model.AddsOrRewordsCheck(old.Checks, next.Checks) {
		*l = append(*l, fieldChange{field: "checks", rule: changeCheckReworded})
	}
	before := old.ExpectedChanges()
	after := next.ExpectedChanges()
	if slices.Equal(before, after) {
		return
	}
	change := fieldChange{
		field: model.ExpectedChangesKey, rule: changeExpectedRemoved,
		before: "[" + strings.Join(before, ", ") + "]", after: "[" + strings.Join(after, ", ") + "]",
	}
	if added := slices.DeleteFunc(after, func(code string) bool { return slices.Contains(before, code) }); len(added) > 0 {
		change.rule = changeExpectedAdded
		change.detail = "expectedChanges gains " + strings.Join(added, ", ") + ", which will no longer raise the risk"
	}
	*l = append(*l, change)
}
