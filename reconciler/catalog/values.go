package catalog

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// maxListed is how many properties a Value names on each side.
const maxListed = 20

// Value is a value that a plan changes.
type Value struct {
	Kind          Kind
	ID            string
	Field         string
	Before, After string // as text; of an unknown property, its JSON. They can contain secrets.
	// Layers are the ids of the layers that use a changed data source. Their features change though their own entries do
	// not.
	Layers []string
}

// Values returns the values of the changes in a plan that Diff made of two models. Changes without a value of their own,
// such as those of files, are left out.
func Values(plan Plan, before, after *Model) []Value {
	before, after = orEmpty(before), orEmpty(after)
	var values []Value
	for _, change := range plan.Modified {
		old, next := fieldsOf(before, change.Item), fieldsOf(after, change.Item)
		var layers []string
		if change.Kind == KindDataSource {
			layers = after.layersOf(change.ID)
		}
		for _, field := range change.Fields {
			if field == "properties" {
				old[field], next[field] = changedProperties(before, after, change.ID)
			}
			if old[field] != next[field] {
				values = append(values, Value{Kind: change.Kind, ID: change.ID, Field: field, Before: old[field], After: next[field], Layers: layers})
			}
		}
	}
	// A setting that a file adds or leaves out has a default value on the other side.
	old, next := before.Settings.values(), after.Settings.values()
	for _, item := range slices.Concat(plan.Added, plan.Removed) {
		if was, is := valueText(old[item.ID]), valueText(next[item.ID]); item.Kind == KindSetting && was != is {
			values = append(values, Value{Kind: item.Kind, ID: item.ID, Field: changeValue, Before: was, After: is})
		}
	}
	return values
}

// layersOf returns the ids of the layers that use a data source.
func (m *Model) layersOf(source string) (ids []string) {
	for _, service := range m.Services {
		for _, layer := range service.Layers {
			if fold(layer.DataSource) == fold(source) {
				ids = append(ids, layer.ID)
			}
		}
	}
	return ids
}

// fieldsOf returns the values of an object by the names that a plan has for its fields.
func fieldsOf(m *Model, item Item) map[string]string {
	fields := map[string]string{}
	extras := func(extra map[string]json.RawMessage) {
		for name, value := range extra {
			fields[name] = string(value)
		}
	}
	switch item.Kind {
	case KindLayer:
		l, found := m.Layer(item.ID)
		if !found {
			break
		}
		extras(l.Extra)
		for name, value := range map[string]string{
			"id": l.ID, "service": l.Service, "title": l.Title, "description": l.Description, "datasource": l.DataSource, "table": l.Table,
			"geometryColumn": l.GeometryColumn, "geometryType": l.GeometryType, "srid": strconv.Itoa(l.SRID), "idColumn": l.IDColumn,
			"filter": l.Filter, "bbox": strings.Trim(fmt.Sprint(l.BBox), "[]"),
			"license": l.Terms.License.String(), "attribution": l.Terms.Attribution,
		} {
			fields[name] = value
		}
	case KindService:
		if i := slices.IndexFunc(m.Services, func(s Service) bool { return fold(s.ID) == fold(item.ID) }); i >= 0 {
			s := m.Services[i]
			extras(s.Extra)
			fields["id"], fields["title"], fields["description"] = s.ID, s.Title, s.Description
			fields["license"], fields["attribution"] = s.Terms.License.String(), s.Terms.Attribution
		}
	case KindDataSource:
		if s, found := m.DataSource(item.ID); found {
			extras(s.Extra)
			fields["id"], fields["type"], fields["connectionString"], fields["description"] = s.ID, s.Type, s.ConnectionString, s.Description
			for _, option := range s.Options.all() {
				fields[option.name] = *option.value
			}
		}
	case KindSetting:
		fields[changeValue] = valueText(m.Settings.values()[item.ID])
	case KindFile:
		extras(m.Extra[item.ID])
	}
	return fields
}

// valueText writes the value of a setting as JSON; "" if there is none.
func valueText(value any) string {
	if value == nil {
		return ""
	}
	text, err := json.Marshal(value)
	if err != nil {
		return ""
	}
	return string(text)
}

// changedProperties names the properties of a layer that differ, with their types.
func changedProperties(before, after *Model, id string) (old, next string) {
	a, _ := before.Layer(id)
	b, _ := after.Layer(id)
	only := func(list, other []Property) string {
		var names []string
		for _, p := range list {
			if !slices.ContainsFunc(other, func(q Property) bool { return sameProperty(p, q) }) {
				names = append(names, p.Name+" ("+p.Type+")")
			}
		}
		if n := len(names); n > maxListed {
			names = append(names[:maxListed], fmt.Sprintf("and %d more", n-maxListed))
		}
		return strings.Join(names, ", ")
	}
	return only(a.Properties, b.Properties), only(b.Properties, a.Properties)
}
