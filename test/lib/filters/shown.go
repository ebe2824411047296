package filters

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/geo/instant"
	"github.com/honua-io/honua-gitops/internal/geo/planar"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/test/lib/tiles"
)

// shown is a feature as clients get it.
type shown struct {
	ID         json.RawMessage
	Geometry   json.RawMessage
	Properties map[string]any
	text       []byte
}

// Value implements cql.Feature.
func (s shown) Value(name string) any { return s.Properties[name] }

// HasGeometry implements cql.Feature.
func (shown) HasGeometry() bool { return true }

// Meets implements cql.Feature.
func (shown) Meets(*planar.Area) bool { return false }

// String returns the feature as JSON.
func (s shown) String() string { return string(s.text) }

func (s shown) id() string {
	var text string
	if json.Unmarshal(s.ID, &text) == nil {
		return text
	}
	return string(s.ID)
}

// page returns the features that a filter selects.
func page(t *testing.T, source registry.Source, layer *model.Layer, where *cql.Filter) (geo.Page, []shown) {
	t.Helper()
	return pageOf(t, source, layer, geo.Query{Limit: 1000, Where: where})
}

func pageOf(t *testing.T, source registry.Source, layer *model.Layer, q geo.Query) (geo.Page, []shown) {
	t.Helper()
	var all []shown
	got, err := source.Query(t.Context(), layer, q, func(feature []byte) error {
		one := shown{text: bytes.Clone(feature)}
		decoder := json.NewDecoder(bytes.NewReader(feature))
		decoder.UseNumber()
		err := decoder.Decode(&one)
		all = append(all, one)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return got, all
}

// literal returns a value as it is written in a filter.
func literal(propertyType string, value any) string {
	text := fmt.Sprint(value)
	switch propertyType {
	case "integer", "number", "boolean":
		return text
	case "date":
		return "DATE('" + text + "')"
	case "datetime":
		if at, _, ok := instant.Parse(text); ok {
			text = at.Format(time.RFC3339Nano)
		}
		return "TIMESTAMP('" + text + "')"
	}
	return "'" + strings.NewReplacer("'", "''", `\`, `\\`).Replace(text) + "'"
}

// conditions returns filters about a property and one of its values.
func conditions(p model.Property, value any) []string {
	name := `"` + p.Name + `"`
	written, _ := value.(string)
	_, _, isTime := instant.Parse(written)
	invalidTime := (p.Type == "date" || p.Type == "datetime") && !isTime
	if value == nil || strings.ContainsRune(written, utf8.RuneError) || invalidTime { // no filter can write it
		return []string{name + " IS NULL", name + " IS NOT NULL"}
	}
	text := literal(p.Type, value)
	var all []string
	for _, operator := range []string{"=", "<>", "<", "<=", ">", ">="} {
		all = append(all, name+" "+operator+" "+text)
	}
	all = append(all, name+" IN ("+text+")", name+" NOT IN ("+text+")", "NOT ("+name+" = "+text+") OR "+name+" IS NULL")
	if p.Type == "string" {
		all = append(all, name+" LIKE "+text, name+" NOT LIKE "+text, "CASEI("+name+") = CASEI("+text+")", "CASEI("+name+") <> CASEI("+text+")")
	}
	return all
}

// CheckShown checks that a layer's own filter hides the same features everywhere: on pages, in counts and at their own
// addresses. What features show decides. The filters compare each property with all of its values. It returns the number
// of filters.
func CheckShown(t *testing.T, name string, source registry.Source, layer *model.Layer) int {
	t.Helper()
	selector, ok := source.(registry.Selector)
	describer, describes := source.(registry.Describer)
	if !ok || !describes {
		t.Fatalf("%s: %T cannot select single features", name, source)
	}
	description, err := describer.Describe(t.Context(), layer)
	if err != nil {
		t.Fatal(err)
	}
	_, all := page(t, source, layer, nil)
	tried := map[string]bool{}
	for _, p := range description.Properties {
		if p.Type == "json" {
			continue
		}
		for _, one := range all {
			for _, text := range conditions(p, one.Properties[p.Name]) {
				if tried[text] {
					continue
				}
				tried[text] = true
				where, err := cql.ParseText(text, cql.Schema{Properties: description.Properties, EPSG: geo.WGS84})
				if err != nil {
					t.Errorf("%s: %s: %v", name, text, err)
					continue
				}
				checkOne(t, name+": "+text, source, selector, layer, where, all)
			}
		}
		checkColumns(t, name, source, layer, description.Properties, p)
		for _, value := range []any{nil, all[0].Properties[p.Name]} {
			for _, text := range conditions(p, value)[:2] {
				checkUnlisted(t, name+": unlisted: "+text, source, layer, description.Properties, p, text)
			}
		}
	}
	return len(tried)
}

func checkOne(t *testing.T, name string, source registry.Source, selector registry.Selector, layer *model.Layer, where *cql.Filter, all []shown) {
	t.Helper()
	counted, listed := page(t, source, layer, where)
	if counted.Matched != len(listed) {
		t.Errorf("%s: %d are counted, and %d listed", name, counted.Matched, len(listed))
	}
	for _, one := range all {
		want := where.Holds(one)
		if got := slices.ContainsFunc(listed, func(s shown) bool { return bytes.Equal(s.text, one.text) }); got != want {
			t.Errorf("%s: on the page: %v, not %v: %s", name, got, want, one.text)
		}
		single, err := selector.Select(t.Context(), layer, one.id(), where, geo.CRS{})
		if err != nil && !errors.Is(err, geo.ErrFeatureNotFound) {
			t.Errorf("%s: %v", name, err)
		} else if got := err == nil; got != want || (got && !bytes.Equal(single, one.text)) {
			t.Errorf("%s: at its own address: %v, not %v: %s, not %s", name, got, want, single, one.text)
		}
	}
}

// checkColumns checks that a query for some columns, with or without geometries, returns the same features with only those,
// also if it filters and sorts by another column.
func checkColumns(t *testing.T, name string, source registry.Source, layer *model.Layer, columns []model.Property, used model.Property) {
	t.Helper()
	others := map[string]bool{}
	for _, p := range columns {
		others[p.Name] = p.Name != used.Name
	}
	present := &cql.Filter{Root: &cql.Presence{Property: used.Name, Not: true}, EPSG: geo.WGS84}
	for _, q := range []geo.Query{{Limit: 1000}, {Limit: 3, Where: present, Sort: []geo.Sort{{Property: used.Name, Descending: true}}}} {
		wantPage, want := pageOf(t, source, layer, q)
		for _, q.Columns = range []map[string]bool{{}, {used.Name: true}, others} {
			q.SkipGeometry = q.Columns[used.Name]
			hasSelected := func(got, whole shown) bool {
				if q.SkipGeometry {
					whole.Geometry = []byte("null")
				}
				selected := maps.Clone(whole.Properties)
				maps.DeleteFunc(selected, func(name string, _ any) bool { return !q.Columns[name] })
				return got.id() == whole.id() && bytes.Equal(got.Geometry, whole.Geometry) && maps.EqualFunc(got.Properties, selected, reflect.DeepEqual)
			}
			if gotPage, got := pageOf(t, source, layer, q); !slices.EqualFunc(got, want, hasSelected) || !reflect.DeepEqual(gotPage, wantPage) {
				t.Errorf("%s: %+v returns %+v with %s, not a part of %+v with %s", name, q, gotPage, got, wantPage, want)
			}
		}
	}
}

// checkUnlisted checks that a filter hides the same features if the layer does not list its column, and that nothing shows
// this column then.
func checkUnlisted(t *testing.T, name string, source registry.Source, whole *model.Layer, columns []model.Property, hidden model.Property, filter string) {
	t.Helper()
	layer := *whole
	layer.Filter = filter
	layer.Properties = slices.DeleteFunc(slices.Clone(columns), func(p model.Property) bool { return p.Name == hidden.Name })
	all, ok := source.(interface {
		registry.Describer
		registry.Selector
		registry.Tiler
	})
	if !ok {
		t.Fatalf("%s: %T makes no tiles", name, source)
	}
	description, err := all.Describe(t.Context(), &layer)
	if err != nil || !reflect.DeepEqual(description.Properties, layer.Properties) {
		t.Fatalf("%s: the description is %+v, %v", name, description, err)
	}
	where, err := cql.ParseText(filter, cql.Schema{Properties: description.Filterable, EPSG: geo.WGS84})
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	_, want := page(t, source, whole, where)
	_, got := page(t, source, &layer, where)
	if !slices.EqualFunc(got, want, func(a, b shown) bool { return a.id() == b.id() && len(a.Properties) == len(layer.Properties) }) {
		t.Errorf("%s: %v, not %v", name, got, want)
	}
	_, unfiltered := page(t, source, &layer, nil)
	for _, one := range unfiltered {
		_, err := all.Select(t.Context(), &layer, one.id(), where, geo.CRS{})
		if (err == nil) != slices.ContainsFunc(want, func(s shown) bool { return s.id() == one.id() }) {
			t.Errorf("%s: feature %s at its own address: %v", name, one.id(), err)
		}
	}
	draw := func(layer *model.Layer) []tiles.Feature {
		tile, err := all.Tile(t.Context(), layer, geo.Tile{Name: "t", Limit: geo.TileFeatures, Query: geo.Query{Where: where}})
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		return tiles.Decode(t, tile).Features
	}
	drawn := draw(&layer)
	if want := len(draw(whole)); len(drawn) != want || slices.ContainsFunc(drawn, func(f tiles.Feature) bool { return f.Tags[hidden.Name] != nil }) {
		t.Errorf("%s: the tile has %v, not %d features without the column", name, drawn, want)
	}
}
