package plans

import (
	"fmt"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

// columnRisks returns a change for each column that is added, retyped, renamed or removed. `listed` means that the new
// layer lists its properties explicitly, so any added column was published on purpose.
func columnRisks(c *datachange.ColumnChanges, listed bool) (changes []fieldChange) {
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
	old := p.Before.Properties
	next := p.After.Properties
	rule := "properties"
	switch {
	case len(old) > 0 && len(next) > 0:
		return listChanges(old, next)
	case len(next) > 0:
		words = "publishes only " + datachange.NameColumns(model.PropertyNames(next))
		if !p.committed() {
			rule = changePropertyRemoved
		}
	case len(old) > 0:
		words = everyColumn(p.NewSource)
		if !p.committed() {
			rule = changeUnlistedColumn
		}
	case !p.committed() && !p.sameTable():
		return nil, everyColumn(p.NewSource) // the other table or source has a risk of its own
	default:
		return nil, ""
	}
	return []fieldChange{{field: "properties", rule: rule, detail: words}}, words
}

func everyColumn(s *model.DataSource) string {
	if s != nil && (s.Data.SHA256 != "" || s.Type == model.TypeGeoJSON) {
		return "publishes every column of the file"
	}
	return "publishes every column of the table"
}

// listChanges compares properties by name. A name in another case is another property, because clients see it like that.
func listChanges(old, next []model.Property) (changes []fieldChange, words string) {
	if slices.EqualFunc(old, next, sameProperty) {
		return nil, ""
	}
	columns := datachange.DiffColumns(old, next)
	changes = columnRisks(&columns, true)
	if len(changes) > 0 {
		return changes, strings.Join(columns.Clauses(), "; ")
	}
	sorted := func(list []model.Property) []model.Property {
		return slices.SortedFunc(slices.Values(list), func(a, b model.Property) int { return strings.Compare(a.Name, b.Name) })
	}
	if slices.EqualFunc(sorted(old), sorted(next), sameProperty) {
		return []fieldChange{{field: "properties", rule: changePropertyOrder}}, ""
	}
	if slices.EqualFunc(sorted(old), sorted(next), sameButLabels) {
		return []fieldChange{{field: "properties", rule: changeLabel}}, ""
	}
	return []fieldChange{{field: "properties", rule: "properties"}}, ""
}

func enumerate(texts []string) string { return quantity.List(texts, datachange.MaxEnumerated) }
