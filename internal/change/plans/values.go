package plans

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

// maxListed is how many properties a Value names on each side.
const maxListed = 20

// Value is a value that a plan changes.
type Value struct {
	Kind          Kind
	ID            string
	Field         string
	Before, After string // as text. They can contain secrets.
	// Layers are the ids of the layers that use a changed data source. Their features change though their own entries do
	// not.
	Layers []string
}

// Values returns the values of the changes in a plan that Diff made of two models. Changes without a value of their own,
// such as those of files, are left out.
func Values(plan Plan, before, after *model.Model) []Value {
	before = model.OrEmpty(before)
	after = model.OrEmpty(after)
	was := indexModel(before)
	is := indexModel(after)
	var values []Value
	for _, change := range plan.Modified {
		old := was.fieldsOf(change.Item)
		next := is.fieldsOf(change.Item)
		var layers []string
		if change.Kind == KindDataSource {
			layers = is.layersBySource[model.Fold(change.ID)]
		}
		for _, field := range change.Fields {
			if field == "properties" && change.Kind == KindLayer {
				old[field], next[field] = changedProperties(was.properties(change.ID), is.properties(change.ID))
			}
			if old[field] != next[field] {
				values = append(values, Value{Kind: change.Kind, ID: change.ID, Field: field, Before: old[field], After: next[field], Layers: layers})
			}
		}
	}
	// A setting that a file adds or leaves out has a default value on the other side.
	old := before.Settings.Values()
	next := after.Settings.Values()
	for _, item := range slices.Concat(plan.Added, plan.Removed) {
		from := valueText(old[item.ID])
		to := valueText(next[item.ID])
		if item.Kind == KindSetting && from != to {
			values = append(values, Value{Kind: item.Kind, ID: item.ID, Field: changeValue, Before: from, After: to})
		}
	}
	return values
}

// modelIndex finds the objects of a model by their folded ids.
type modelIndex struct {
	model          *model.Model
	services       map[string]*model.Service
	layers         map[string]*model.Layer
	sources        map[string]*model.DataSource
	layersBySource map[string][]string
}

func indexModel(m *model.Model) modelIndex {
	x := modelIndex{
		model: m, services: byID(m.Services, serviceID), layers: model.LayersByID(m), sources: model.SourcesByID(m),
		layersBySource: map[string][]string{},
	}
	for _, service := range m.Services {
		for _, layer := range service.Layers {
			source := model.Fold(layer.DataSource)
			x.layersBySource[source] = append(x.layersBySource[source], layer.ID)
		}
	}
	return x
}

// properties returns the columns that a layer lists.
func (x modelIndex) properties(layer string) []model.Property {
	if l := x.layers[model.Fold(layer)]; l != nil {
		return l.Properties
	}
	return nil
}

// fieldsOf returns the values of an object by the names that a plan has for its fields.
func (x modelIndex) fieldsOf(item Item) map[string]string {
	fields := map[string]string{}
	extras := func(extra map[string]json.RawMessage) {
		for name, value := range extra {
			fields[name] = plainText(value)
		}
	}
	switch item.Kind {
	case KindLayer:
		l, found := x.layers[model.Fold(item.ID)]
		if !found {
			break
		}
		first, last := l.ZoomRange()
		fields["minZoom"] = strconv.Itoa(first)
		fields["maxZoom"] = strconv.Itoa(last)
		extras(model.UnknownProperties(l))
		infoValues(fields, l.Info)
		if l.Time != nil {
			fields["time"] = l.Time.String()
		}
		if l.CRS != nil {
			fields["crs"] = crsText(l.CRS)
		}
		maps.Copy(fields, map[string]string{
			"id": l.ID, "service": l.Service, "title": l.Title, "description": l.Description, "datasource": l.DataSource, "table": l.Table,
			"geometryColumn": l.GeometryColumn, "geometryType": l.GeometryType, "srid": strconv.Itoa(l.SRID), "idColumn": l.IDColumn,
			"filter": l.Filter, "rowSecurity": l.RowSecurity, "bbox": strings.Trim(fmt.Sprint(l.BBox), "[]"),
			"license": l.Terms.License.String(), "attribution": l.Terms.Attribution,
		})
	case KindService:
		if s, found := x.services[model.Fold(item.ID)]; found {
			extras(s.Extra)
			infoValues(fields, s.Info)
			fields["id"] = s.ID
			fields["title"] = s.Title
			fields["description"] = s.Description
			fields["license"] = s.Terms.License.String()
			fields["attribution"] = s.Terms.Attribution
		}
	case KindDataSource:
		if s, found := x.sources[model.Fold(item.ID)]; found {
			extras(s.Extra)
			fields["id"] = s.ID
			fields["type"] = s.Type
			fields["connectionString"] = s.ConnectionString
			fields["description"] = s.Description
			for _, option := range parser.FileOptionsOf(&s.Options) {
				fields[option.Name] = *option.Value
			}
		}
	case KindSetting:
		fields[changeValue] = valueText(x.model.Settings.Values()[item.ID])
	case KindFile:
		extras(x.model.Extra[item.ID])
	}
	return fields
}

// plainText formats a JSON object or array as readable text, such as "title: Open data, contact: (name: GIS office)". Any other
// value is returned as JSON, so that 1 and "1" look different.
func plainText(value json.RawMessage) string {
	decoder := json.NewDecoder(bytes.NewReader(value))
	decoder.UseNumber()
	var decoded any
	_ = decoder.Decode(&decoded) // the parser has checked it
	var text strings.Builder
	if !writeMembers(&text, decoded) {
		return string(value)
	}
	return text.String()
}

// writeMembers writes the key-value pairs of a decoded JSON object, or the elements of an array, to text. It returns
// false if value is empty, or is neither an object nor an array.
func writeMembers(text *strings.Builder, value any) bool {
	object, _ := value.(map[string]any)
	members, _ := value.([]any)
	names := slices.Sorted(maps.Keys(object))
	for _, name := range names {
		members = append(members, object[name])
	}
	for i, member := range members {
		if i > 0 {
			text.WriteString(", ")
		}
		if object != nil {
			text.WriteString(names[i] + ": ")
		}
		switch member.(type) {
		case map[string]any, []any:
			text.WriteByte('(')
			writeMembers(text, member)
			text.WriteByte(')')
		case nil:
			text.WriteString("none")
		default:
			fmt.Fprint(text, member)
		}
	}
	return len(members) > 0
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
func changedProperties(before, after []model.Property) (old, next string) {
	only := func(list, other []model.Property) string {
		var names []string
		for _, p := range list {
			if !slices.ContainsFunc(other, func(q model.Property) bool { return sameProperty(p, q) }) {
				names = append(names, p.Name+" ("+typeText(p)+")")
			}
		}
		return strings.Join(quantity.Truncate(names, maxListed), ", ")
	}
	return only(before, after), only(after, before)
}

func typeText(p model.Property) string {
	text := p.Type
	if form := cmp.Or(p.Epoch, p.Format); form != "" {
		text += " from " + form
	}
	if p.TimeZone != "" {
		text += " in " + p.TimeZone
	}
	return text
}
