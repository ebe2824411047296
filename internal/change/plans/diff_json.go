package plans

import (
	"cmp"
	"encoding/json"
	"strings"

	"github.com/honua-io/honua-gitops/internal/syntax/excerpt"
	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
)

// FieldChange is a field with its two values. A value is empty if the field is not there. It never has a secret.
type FieldChange struct {
	Field  string `json:"field"`
	Before string `json:"before"`
	After  string `json:"after"`
}

// String returns the change in words, such as "requiresApproval: true -> false".
func (c FieldChange) String() string {
	return c.Field + ": " + cmp.Or(c.Before, "none") + " -> " + cmp.Or(c.After, "none")
}

// maxValueLength limits a value in a plan, in runes.
const maxValueLength = 1000

// DiffJSON compares two JSON values, and returns the fields that differ, sorted. Those of nested objects have names like
// after.healthyFor; a value that is no object has the name "value".
func DiffJSON(before, after []byte) []FieldChange {
	return diffJSON(before, after, func(string, []byte) bool { return false })
}

func diffJSON(before, after []byte, secret func(field string, value []byte) bool) (changes []FieldChange) {
	old := map[string]json.RawMessage{}
	now := map[string]json.RawMessage{}
	flatten(old, "", before)
	flatten(now, "", after)
	show := func(field string, value []byte) string {
		if len(value) > 0 && secret(field, value) {
			return "***"
		}
		var text string
		if json.Unmarshal(value, &text) != nil || text == "" {
			text = string(value)
		}
		return excerpt.Runes(text, maxValueLength)
	}
	for _, field := range changedNames(old, now) {
		changes = append(changes, FieldChange{Field: field, Before: show(field, old[field]), After: show(field, now[field])})
	}
	return changes
}

// flatten collects the values in nested objects by their paths.
func flatten(into map[string]json.RawMessage, path string, value []byte) {
	const maxDepth = 8 // each level reads the value again
	var members map[string]json.RawMessage
	if len(value) == 0 {
		return
	}
	if strings.Count(path, ".") >= maxDepth || json.Unmarshal(value, &members) != nil {
		into[cmp.Or(strings.TrimPrefix(path, "."), changeValue)] = value
		return
	}
	for name, member := range members {
		flatten(into, path+"."+name, member)
	}
}

var secretName = lazyregexp.New(`(?i)pass|pwd|secret|token|key|credential|pin\b`)

// settingValues compares two values of a setting. Plans reach chats and pull requests, and any text in a setting that this
// program does not know may be a secret: of those, only numbers and switches are shown.
func settingValues(name string, before, after any) []FieldChange {
	_, wasUnknown := before.(json.RawMessage)
	_, isUnknown := after.(json.RawMessage)
	return diffJSON([]byte(valueText(before)), []byte(valueText(after)), func(field string, value []byte) bool {
		return (wasUnknown || isUnknown) && (strings.Contains(string(value), `"`) || secretName().MatchString(name+"."+field))
	})
}

// settingText says in one line what becomes of a setting that is added to the files or removed from them.
func settingText(name string, before, after any) string {
	values := settingValues(name, before, after)
	if _, unknown := after.(json.RawMessage); len(values) == 0 && after != nil && !unknown { // the files repeat a default
		return valueText(after) + ", the default"
	}
	texts := make([]string, len(values))
	for i, v := range values {
		texts[i] = strings.TrimPrefix(v.String(), changeValue+": ")
	}
	return enumerate(texts)
}

// valueChanges returns a change for each value, or one without values if there are none.
func valueChanges(rule string, values []FieldChange) []fieldChange {
	if len(values) == 0 {
		return []fieldChange{{field: rule, rule: rule}}
	}
	changes := make([]fieldChange, len(values))
	for i, v := range values {
		changes[i] = fieldChange{field: v.Field, rule: rule, detail: v.String(), before: v.Before, after: v.After}
	}
	return changes
}
