package plans

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"slices"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/syntax/excerpt"
)

// fieldChange is one difference: its field, the rule that judges it, and a text if that of the rule does not fit.
type fieldChange struct {
	field, rule, detail string
	before, after       string // the values, if the plan shows them
	// quoted replaces detail in Reason.Message. It quotes a filter, which notifications must not.
	quoted string
	// atMost lowers the risk of the rule, unless it is zero.
	atMost model.Risk
}

// fieldList collects the changed fields of one subject.
type fieldList []fieldChange

// addIf adds a field if it has changed. Its rule has the same name.
func (l *fieldList) addIf(field string, changed bool) {
	if changed {
		*l = append(*l, fieldChange{field: field, rule: field})
	}
}

// values is addIf for a field whose values the plan shows.
func (l *fieldList) values(field, old, next string) {
	if old != next {
		*l = append(*l, fieldChange{field: field, rule: field, before: cmp.Or(old, "none"), after: cmp.Or(next, "none")})
	}
}

// extras adds the unknown properties that differ, sorted by name.
func (l *fieldList) extras(old, next map[string]json.RawMessage) {
	for _, name := range changedNames(old, next) {
		switch {
		case isLabel(name):
			*l = append(*l, fieldChange{field: name, rule: changeLabel})
		case model.Fold(name) == "enabled" && string(old[name])+string(next[name]) == "true":
			l.stated(name, true)
		default:
			*l = append(*l, fieldChange{field: name, rule: changeUnknown, detail: "unknown property " + excerpt.Quote(name) + " changed"})
		}
	}
}

// changedNames returns the sorted names under which two maps differ.
func changedNames(old, next map[string]json.RawMessage) []string {
	if len(old) == 0 && len(next) == 0 {
		return nil
	}
	names := map[string]bool{}
	for name, value := range old {
		if other, found := next[name]; !found || !bytes.Equal(value, other) {
			names[name] = true
		}
	}
	for name := range next {
		if _, found := old[name]; !found {
			names[name] = true
		}
	}
	return slices.Sorted(maps.Keys(names))
}
