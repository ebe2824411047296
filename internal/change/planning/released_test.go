package planning

import (
	"fmt"
	"hash/crc32"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/aspect"
)

// fieldsAfterTheRelease lists the fields of the model that the latest release lacks, such as "Layer.Title". The
// versions that it stored leave them zero.
func fieldsAfterTheRelease() []string {
	return []string{"FileOptions.Range", "Layer.Withheld", "Layer.RowSecurity", "Layer.Secured"}
}

// fieldsAfter12 lists the fields of the model that 0.12.0 lacks.
func fieldsAfter12() []string {
	return append(fieldsAfterTheRelease(),
		"Layer.FixedColumns", "Layer.ExplicitTimes", "Layer.OnlyMulti", "Property.Format", "Property.TimeZone",
		"FileOptions.HiddenRows", "OgcSettings.PinnedByDefault",
	)
}

// Gates, rollback targets, holds and captures store digests, which cover the Go names of the model's fields, their
// order, and the String methods of their types. 2893526f (0.12.0) and 79c46eeb (0.13.0) each wrote one golden file,
// which is never recorded again.
func TestDigestsOfAFullModelKeepTheirReleasedValues(t *testing.T) {
	latest := func() *model.Model { return modelWithout(fieldsAfterTheRelease()) }
	for golden, got := range map[string]string{
		"digests.golden":   digestsOf(fullModel(), 12),
		"digests13.golden": digestsOf(latest(), 13) + layerChangesOf(latest(), 13),
	} {
		want, err := os.ReadFile("testdata/" + golden)
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(string(want), got); diff != "" {
			t.Errorf("%s: stored digests change: do not rename, move or delete a field, and list a new one in "+
				"fieldsAfterTheRelease (-want +got):\n%s", golden, diff)
		}
	}
}

// A digest leaves out a field that is zero, so the golden files would not notice its renaming.
func TestFullModelSetsEveryField(t *testing.T) {
	m := modelWithout(fieldsAfterTheRelease())
	for _, part := range []any{m.About, m.Services, m.DataSources, m.Settings} {
		for _, name := range unsetFields(reflect.ValueOf(part)) {
			if !slices.Contains(fieldsAfterTheRelease(), name) {
				t.Errorf("%s is not set", name)
			}
		}
	}
}

// fullModel returns a model with one layer, in which every field that a digest of 0.12.0 can cover is set.
func fullModel() *model.Model { return modelWithout(fieldsAfter12()) }

// modelWithout returns a model with one layer, in which every field is set, except the omitted ones.
func modelWithout(omitted []string) *model.Model {
	m := &model.Model{}
	for _, part := range []any{&m.About, &m.Services, &m.DataSources, &m.Settings} {
		fill(reflect.ValueOf(part).Elem(), "", omitted)
	}
	m.Services[0].Layers[0].DataSource = m.DataSources[0].ID
	return m
}

// fill derives each value from the name of its field, so that a new field changes no other value.
func fill(v reflect.Value, name string, omitted []string) {
	number := 1 + crc32.ChecksumIEEE([]byte(name))%100
	kind := v.Kind()
	switch {
	case kind == reflect.String:
		v.SetString(name)
	case kind == reflect.Bool:
		v.SetBool(true)
	case v.CanInt():
		v.SetInt(int64(number))
	case v.CanUint():
		v.SetUint(uint64(number))
	case v.CanFloat():
		v.SetFloat(float64(number) + 0.5)
	case kind == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(v.Elem(), name, omitted)
	case kind == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fill(v.Index(0), name, omitted)
	case kind == reflect.Array:
		for i := range v.Len() {
			fill(v.Index(i), fmt.Sprint(name, i), omitted)
		}
	case kind == reflect.Map:
		key := reflect.New(v.Type().Key()).Elem()
		value := reflect.New(v.Type().Elem()).Elem()
		fill(key, name, omitted)
		fill(value, name, omitted)
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(key, value)
	case kind == reflect.Struct:
		for i := range v.NumField() {
			field := v.Type().Field(i)
			if field.IsExported() && !slices.Contains(omitted, v.Type().Name()+"."+field.Name) {
				fill(v.Field(i), field.Name, omitted)
			}
		}
	}
}

// unsetFields names the fields that are zero, in a value and in those inside it.
func unsetFields(v reflect.Value) (names []string) {
	switch v.Kind() {
	case reflect.Pointer:
		return unsetFields(v.Elem())
	case reflect.Slice, reflect.Array, reflect.Map:
		for _, element := range v.Seq2() {
			names = append(names, unsetFields(element)...)
		}
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Field(i).IsZero() {
				names = append(names, v.Type().Name()+"."+v.Type().Field(i).Name)
				continue
			}
			names = append(names, unsetFields(v.Field(i))...)
		}
	}
	return names
}

// digestsOf returns one line for each digest that is computed from a model with one layer.
func digestsOf(m *model.Model, dialect model.Dialect) string {
	var text strings.Builder
	layer := m.Services[0].Layers[0]
	source := m.DataSources[0]
	fmt.Fprintln(&text, "about", Digest(m.About))
	fmt.Fprintln(&text, "settings", Digest(m.Settings))
	fmt.Fprintln(&text, "service", Digest(m.Services[0]))
	fmt.Fprintln(&text, "layer", Digest(layer))
	fmt.Fprintln(&text, "data source", Digest(source))

	// The definitions of captured tables and of watched rows cover selected aspects.
	for _, a := range []struct {
		name string
		set  aspect.Set
	}{
		{"Labels", aspect.Labels}, {"Listing", aspect.Listing}, {"Access", aspect.Access},
		{"SourceName", aspect.SourceName}, {"FilePath", aspect.FilePath}, {"Table", aspect.Table},
		{"Database", aspect.Database}, {"Connection", aspect.Connection}, {"Import", aspect.Import},
		{"Geometry", aspect.Geometry}, {"Shape", aspect.Shape}, {"Filter", aspect.Filter},
		{"Columns", aspect.Columns}, {"Checks", aspect.Checks}, {"Limits", aspect.Limits},
	} {
		fmt.Fprintln(&text, "aspect", a.name, Digest(aspect.Only(layer, a.set)), Digest(aspect.Only(source, a.set)))
	}

	for _, kind := range []string{"files", "table"} {
		if kind == "table" {
			m.DataSources[0].Data = model.DataFile{}
		}
		version := Version{Model: m, Dialect: dialect, Policy: []byte(`{"minimumApprovers":2}`)}
		fmt.Fprintln(&text, kind, "version", version.VisibleDigest())
		for _, c := range version.Components() {
			fmt.Fprintln(&text, kind, "component", strings.TrimSpace(c.Name+" "+c.Definition+" "+c.Data))
		}
		for _, fingerprint := range LayerFingerprints(m) {
			fmt.Fprintln(&text, kind, "fingerprint", fingerprint.Definition, fingerprint.Full)
		}
		fmt.Fprintln(&text, kind, "form", version.parts()[strings.ToLower(layer.ID)].format12Digests(strings.ToLower(layer.ID)))
	}
	return text.String()
}

// layerChangesOf returns the digest of each layer in a model, as a hold would store it after a refused first deployment.
func layerChangesOf(m *model.Model, dialect model.Dialect) string {
	var text strings.Builder
	for _, change := range LayerChanges(Version{}, Version{Model: m, Dialect: dialect}) {
		fmt.Fprintln(&text, "change", change.GetName(), change.GetSources(), change.GetFiles())
	}
	return text.String()
}
