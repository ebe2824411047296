package catalog

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

// ColumnChanges says how the columns change that a layer publishes. It has names and counts, never values.
type ColumnChanges struct {
	Added   []string        `json:"added"`
	Removed []string        `json:"removed"`
	Renamed []RenamedColumn `json:"renamed"`
	Retyped []RetypedColumn `json:"retyped"`
	// Changed has the number of features, moved ones too, that get another value, by the column's new name.
	Changed map[string]int `json:"changed"`
	// Emptied are the columns that lose more than half of their values.
	Emptied []string `json:"emptied,omitempty"`
	// Unpublished are new in the file, and not among the layer's properties.
	Unpublished []string `json:"unpublished,omitempty"`
}

// RenamedColumn has the same values under another name.
type RenamedColumn struct {
	From string `json:"from"`
	To   string `json:"to"`
}

// RetypedColumn gets another type.
type RetypedColumn struct {
	Name string `json:"name"`
	From string `json:"from"`
	To   string `json:"to"`
}

// MarshalJSON writes empty lists as [], never as null.
func (c ColumnChanges) MarshalJSON() ([]byte, error) {
	type plain ColumnChanges
	c.Added, c.Removed, c.Renamed, c.Retyped = present(c.Added), present(c.Removed), present(c.Renamed), present(c.Retyped)
	if c.Changed == nil {
		c.Changed = map[string]int{}
	}
	return json.Marshal(plain(c))
}

// DiffColumns compares two lists of columns by their names and types.
func DiffColumns(before, after []Property) ColumnChanges {
	var c ColumnChanges
	types := make(map[string]string, len(before))
	for _, p := range before {
		types[p.Name] = p.Type
	}
	for _, p := range after {
		if earlier, found := types[p.Name]; !found {
			c.Added = append(c.Added, p.Name)
		} else if earlier != p.Type {
			c.Retyped = append(c.Retyped, RetypedColumn{Name: p.Name, From: earlier, To: p.Type})
		}
		delete(types, p.Name)
	}
	for _, p := range before {
		if _, left := types[p.Name]; left {
			c.Removed = append(c.Removed, p.Name)
		}
	}
	return c
}

// Rewritten reports whether a column changes nearly everywhere, as one does that each export writes anew: in nine of ten
// features that stay, of 20 or more.
func Rewritten(changed, features int) bool { return features >= 20 && 10*changed >= 9*features }

// clauses says which columns come, go or get another name or type.
func (c *ColumnChanges) clauses() (list []string) {
	if c == nil {
		return nil
	}
	if len(c.Added) > 0 {
		list = append(list, "publishes "+theColumns(c.Added))
	}
	if len(c.Removed) > 0 {
		list = append(list, "removes "+theColumns(c.Removed))
	}
	var others []string
	for _, r := range c.Renamed {
		others = append(others, r.From+" is renamed to "+r.To)
	}
	for _, r := range c.Retyped {
		others = append(others, fmt.Sprintf("%s changes from %s to %s", r.Name, r.From, r.To))
	}
	if len(others) > 0 {
		list = append(list, enumerate(others))
	}
	if len(c.Unpublished) > 0 {
		list = append(list, "new and not published: "+enumerate(c.Unpublished))
	}
	return list
}

// risks returns a change for each column that readers gain or lose. listed says that the new layer lists its columns, so
// that somebody chose to publish the new ones.
func (c *ColumnChanges) risks(listed bool) (changes []fieldChange) {
	if c == nil {
		return nil
	}
	add := func(rule, format string, args ...any) {
		changes = append(changes, fieldChange{field: "properties", rule: rule, detail: fmt.Sprintf(format, args...)})
	}
	published := changeUnlistedColumn
	if listed {
		published = "properties"
	}
	for _, name := range c.Added {
		add(published, "publishes the column %s", name)
	}
	for _, r := range c.Retyped {
		add(changePropertyType, "property %s changes from %s to %s", r.Name, r.From, r.To)
	}
	for _, r := range c.Renamed {
		add(changePropertyRemoved, "property %s is renamed to %s", r.From, r.To)
	}
	for _, name := range c.Removed {
		add(changePropertyRemoved, "property %s is removed", name)
	}
	return changes
}

// columnChanges compares the columns of a layer as far as the configuration knows them, and returns them in words too. A
// layer without a list publishes all columns: AddData names those of a file of the repository, and others are unknown.
func (p DataPair) columnChanges() (changes []fieldChange, words string) {
	old, next := p.Before.Properties, p.After.Properties
	rule := "properties"
	switch {
	case len(old) > 0 && len(next) > 0:
		return listChanges(old, next)
	case len(next) > 0:
		words = "publishes only " + theColumns(propertyNames(next))
		if !p.committed() {
			rule = changePropertyRemoved
		}
	case len(old) > 0:
		words = p.NewSource.everyColumn()
		if !p.committed() {
			rule = changeUnlistedColumn
		}
	case !p.committed() && !p.sameTable():
		return nil, p.NewSource.everyColumn() // the other table or source has a risk of its own
	default:
		return nil, ""
	}
	return []fieldChange{{field: "properties", rule: rule, detail: words}}, words
}

func (s *DataSource) everyColumn() string {
	if s != nil && (s.committed() || s.Type == TypeGeoJSON) {
		return "publishes every column of the file"
	}
	return "publishes every column of the table"
}

// listChanges compares properties by name. A name in another case is another property, because clients see it like that.
func listChanges(old, next []Property) (changes []fieldChange, words string) {
	if slices.EqualFunc(old, next, sameProperty) {
		return nil, ""
	}
	columns := DiffColumns(old, next)
	changes = columns.risks(true)
	if len(changes) > 0 {
		return changes, strings.Join(columns.clauses(), "; ")
	}
	sorted := func(list []Property) []Property {
		return slices.SortedFunc(slices.Values(list), func(a, b Property) int { return strings.Compare(a.Name, b.Name) })
	}
	if slices.EqualFunc(sorted(old), sorted(next), sameProperty) {
		return []fieldChange{{field: "properties", rule: changePropertyOrder}}, ""
	}
	if slices.EqualFunc(sorted(old), sorted(next), sameButLabels) {
		return []fieldChange{{field: "properties", rule: changeLabel}}, ""
	}
	return []fieldChange{{field: "properties", rule: "properties"}}, ""
}

func propertyNames(list []Property) []string {
	names := make([]string, len(list))
	for i, p := range list {
		names[i] = p.Name
	}
	return names
}

func theColumns(names []string) string {
	if len(names) == 1 {
		return "the column " + names[0]
	}
	return "the columns " + enumerate(names)
}

// maxEnumerated limits the names in one sentence of a plan.
const maxEnumerated = 100

func enumerate(texts []string) string { return quantity.List(texts, maxEnumerated) }
