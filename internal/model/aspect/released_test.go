package aspect_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/aspect"
	"github.com/honua-io/honua-gitops/internal/model/datasetinfo"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// readGolden returns the lines of a file that 0.6.0 wrote. It is never recorded again.
func readGolden(t *testing.T, name string) []string {
	t.Helper()
	content, err := os.ReadFile("testdata/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return strings.Split(strings.TrimSpace(string(content)), "\n")
}

// A change of each field of 0.6.0 has the effects that it had in that release.
func TestFieldsKeepTheirReleasedEffects(t *testing.T) {
	for _, want := range readGolden(t, "effects.golden") {
		subject, _, _ := strings.Cut(want, ":")
		kind, path, _ := strings.Cut(subject, " ")
		if got := subject + ":" + effectsOf(t, kind, path); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

// Clusters and their clients store these digests. If one changed, an upgrade would reset gates, change times,
// restrictions or ETags.
func TestStoredDigestsKeepTheirReleasedValues(t *testing.T) {
	if diff := cmp.Diff(readGolden(t, "digests.golden"), storedDigests(t)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func storedDigests(t *testing.T) (lines []string) {
	for _, kind := range []string{"table", "file", "files"} {
		model := sample(kind)
		for _, c := range componentsOf(model) {
			lines = append(lines, kind+" component "+c)
		}
		fingerprint := fingerprintOf(model)
		lines = append(lines, fmt.Sprint(kind, " fingerprint ", fingerprint.Definition, " ", fingerprint.Full))
		revision, _ := serve(t, model, model)
		lines = append(lines, kind+" revision "+revision)
	}
	for _, connection := range []string{
		"${DB}",
		"Host=db;Database=gis;Username=honua;Password=${PASSWORD}",
		"database=gis; HOST=db; Maximum Pool Size=20; SSL Mode=Require; Connection Lifetime=60",
		`Host=db;Database=gis;Password="a;b"`,
		"host=db dbname=gis password=x",
		"postgres://honua:x@db:5433/gis?search_path=staff&pool_max_conns=4",
	} {
		m := sample("table")
		m.DataSources[0].ConnectionString = connection
		for _, restriction := range m.RestrictionsIn(model.Dialect(6)) {
			lines = append(lines, connection+" restriction "+restriction)
		}
	}
	return lines
}

// sample returns a model with one layer, in which each field of 0.6.0 that fits the kind of source is set.
func sample(kind string) *model.Model {
	at := model.Position{File: "metadata.json", Line: 1, Column: 1}
	extra := func() map[string]json.RawMessage { return map[string]json.RawMessage{"custom": []byte("1")} }
	layer := model.Layer{
		ID: "wells", Title: "Wells", Description: "Of the town", Service: "town", DataSource: "source",
		Terms: model.Terms{License: model.License{Name: "CC0-1.0", URL: "https://example.com"}, Attribution: "The town"},
		Table: "wells", GeometryColumn: "geom", GeometryType: "Point", SRID: 4326, IDColumn: "code", Filter: "depth > 1",
		Properties: []model.Property{{Name: "name", Type: "string", Extra: extra()}},
		Checks: []model.Check{{
			Every: "depth > 0", Unique: []string{"name"}, Count: &model.CountRange{Min: new(1), Max: new(9)},
			Message: "Plausible", Severity: model.Warning, Pos: at,
		}},
		BBox: []float64{1, 2, 3, 4}, Extra: extra(), Pos: at, Field: "layers[0]", Private: true, AccessFile: "metadata.json",
	}
	source := model.DataSource{ID: "source", Description: "A source", Overrides: at, Extra: extra(), Pos: at, Field: "dataSources[0]"}
	if kind == "table" {
		source.Type = model.TypePostgreSQL
		source.ConnectionString = "Host=db;Database=gis"
	} else {
		source.Type = model.TypeCSV
		source.Path = "/wells.csv"
		source.Data = model.DataFile{Path: "wells.csv", SHA256: "ab", Size: 2}
		source.Files = []model.DataFile{source.Data}
		source.Dialect = model.Dialect(6)
		source.Options = model.FileOptions{X: "x", Y: "y", Delimiter: ";", Encoding: "gbk"}
	}
	if kind == "files" {
		source.Options.FileColumn = "file"
	}
	return &model.Model{
		Environment: "production", DataSources: []model.DataSource{source},
		Services: []model.Service{{ID: "town", Layers: []model.Layer{layer}}},
	}
}

// effectsOf changes one field of a sample, such as Layer.Title, and lists what notices it.
func effectsOf(t *testing.T, kind, path string) (effects string) {
	before := sample(kind)
	after := sample(kind)
	layer := &after.Services[0].Layers[0]
	source := &after.DataSources[0]
	value := reflect.ValueOf(struct {
		Layer      *model.Layer
		DataSource *model.DataSource
	}{layer, source})
	for name := range strings.SplitSeq(path, ".") {
		value = element(value).FieldByName(name)
	}
	alter(element(value))
	if path == "Layer.DataSource" {
		source.ID = layer.DataSource
	}
	layer.DataSource = source.ID

	pair := plans.DataPair{
		Before: &before.Services[0].Layers[0], OldSource: &before.DataSources[0], Old: before.DataSources[0].Data,
		After: layer, NewSource: source, New: source.Data,
	}
	oldRevision, oldReprobed := serve(t, before, before)
	revision, reprobed := serve(t, before, after)
	noticed := map[string]bool{
		"compared":    len(plans.ChangedLayers(before, after)) > 0,
		"counted":     !pair.SameRows(),
		"replaced":    !pair.SameGeometries(),
		"probed":      reprobed && !oldReprobed,
		"revision":    revision != oldRevision,
		"fingerprint": fingerprintOf(before) != fingerprintOf(after),
		"gate":        !slices.Equal(componentsOf(before), componentsOf(after)),
	}
	for _, effect := range slices.Sorted(maps.Keys(noticed)) {
		if noticed[effect] {
			effects += " " + effect
		}
	}
	return effects
}

// element follows pointers, and takes the first element of a list.
func element(v reflect.Value) reflect.Value {
	switch v.Kind() {
	case reflect.Pointer:
		return element(v.Elem())
	case reflect.Slice:
		return element(v.Index(0))
	}
	return v
}

func alter(v reflect.Value) {
	switch {
	case v.Kind() == reflect.String:
		v.SetString(v.String() + "2")
	case v.Kind() == reflect.Bool:
		v.SetBool(!v.Bool())
	case v.CanInt():
		v.SetInt(v.Int() + 1)
	case v.Type() == reflect.TypeFor[*datasetinfo.Time](): // the parser makes none without a column
		v.Set(reflect.ValueOf(&datasetinfo.Time{Start: "day"}))
	case v.Type() == reflect.TypeFor[datasetinfo.Info]():
		v.Set(reflect.ValueOf(datasetinfo.Info{Contact: &datasetinfo.Contact{Name: "The town"}}))
	case v.IsZero() && v.Type() == reflect.TypeFor[[]int]():
		v.Set(reflect.ValueOf([]int{4258}))
	case v.IsZero() && v.Kind() == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
	default:
		v.SetZero()
	}
}

func fingerprintOf(model *model.Model) planning.LayerFingerprint {
	return maps.Collect(planning.LayerFingerprints(model))[model.Services[0].Layers[0].ID]
}

func componentsOf(m *model.Model) (list []string) {
	for _, c := range (planning.Version{Model: m, Dialect: model.Dialect(6)}).Components() {
		list = append(list, strings.TrimSpace(c.Name+" "+c.Definition+" "+c.Data))
	}
	return list
}

// unreachable is a driver whose sources cannot be opened, so that each probe fails.
type unreachable struct{}

func (unreachable) Open(context.Context, registry.Spec) (registry.Source, error) {
	return nil, errors.New("unreachable")
}

// serve returns the revision of the layer of the next model, and whether its deployment would probe it.
func serve(t *testing.T, active, next *model.Model) (revision string, probed bool) {
	t.Helper()
	r, err := registry.New(registry.Config{
		Drivers:   map[string]registry.Driver{next.DataSources[0].Type: unreachable{}},
		LookupEnv: os.LookupEnv, ReadFile: os.ReadFile, Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	in := registry.BuildInput{Environment: "production", Model: next}
	built, problems := r.Build(t.Context(), in)
	if built == nil {
		t.Fatal(problems)
	}
	defer built.Release()

	in.Checks = registry.Strict
	in.OnlyChanged = true
	in.Active = active
	staged, _ := r.Build(t.Context(), in)
	if staged != nil {
		staged.Release()
	}
	return built.Layers()[0].Revision(), staged == nil
}

// A field that the plan does not compare would be deployed without a review.
func TestPlanShowsEachFieldOfALayerThatHasAnAspect(t *testing.T) {
	for field := range reflect.TypeFor[model.Layer]().Fields() {
		before := sample("table")
		after := sample("table")
		layer := &after.Services[0].Layers[0]
		alter(reflect.ValueOf(layer).Elem().FieldByName(field.Name))
		// No edit sets a layer's Import: it follows from the dialect, and the plan counts its effect on the data.
		hasAspect := aspect.Changed(&before.Services[0].Layers[0], layer).Any(aspect.All &^ aspect.Import)
		plan := plans.Diff(before, after)
		shown := len(plan.Added)+len(plan.Modified) > 0
		if shown != hasAspect {
			t.Errorf("Layer.%s: has an aspect: %t, appears in the plan: %t", field.Name, hasAspect, shown)
		}
	}
}
