package aspect_test

import (
	"reflect"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/aspect"
)

func TestEveryFieldIsClassified(t *testing.T) {
	for _, model := range []reflect.Type{reflect.TypeFor[model.Layer](), reflect.TypeFor[model.DataSource]()} {
		for _, problem := range aspect.Unclassified(model) {
			t.Errorf("internal/model/aspect/table.go: %s", problem)
		}
	}
}

func TestUnclassifiedFieldIsReported(t *testing.T) {
	type Layer struct{ ID, Title, Style string }
	want := []string{"Layer.Style needs row 3 of its table"}
	if diff := cmp.Diff(want, aspect.Unclassified(reflect.TypeFor[Layer]())); diff != "" {
		t.Error(diff)
	}
}

func TestConnectionStringChangesTheDatabaseOnlyIfItNamesAnother(t *testing.T) {
	const (
		postgres = model.TypePostgreSQL
		sqlite   = model.TypeSQLite
	)
	const moved = aspect.Connection | aspect.Database
	for _, test := range []struct {
		kind, before, after string
		want                aspect.Set
	}{
		{postgres, "Host=a;Database=gis", "Host=a;Database=gis", aspect.None},
		{postgres, "Host=a;Database=gis", "Host=a;Database=gis;Maximum Pool Size=20", aspect.Connection},
		{postgres, "Host=a;Database=gis;Password=x", "Database=gis;Host=b,c;Port=5433;Password=y", aspect.Connection},
		{postgres, "postgres://u:x@a/gis", "postgres://u:y@b:5433/gis?connect_timeout=3", aspect.Connection},
		{postgres, "Host=a;Database=gis", "Host=a;Database=gis;Connection Lifetime=60", aspect.Connection},
		{postgres, "Host=a;Database=gis;Password='x;1'", `Host=a;Database=gis;Password="y;2"`, aspect.Connection},
		{postgres, "Host=a;Database=gis;Username=u", "host=a dbname=gis user=u channel_binding=require", aspect.Connection},
		{postgres, "Host=a;Database=gis;Username=u", "Host=a;Database=gis;Username=v", moved},
		{postgres, "postgres://a/gis", "postgres://a/gis?role=staff", moved},
		{postgres, "${A}", "${B}", moved},
		{postgres, "Host=a;Database=gis", "Host=a;Database=staff", moved},
		{postgres, "Host=a;Database=gis", "Host=a;Database=gis;Search Path=staff", moved},
		{postgres, "${A}", "${B}", moved},
		{sqlite, "pools.db", "timeouts.db", moved},
	} {
		before := model.DataSource{Type: test.kind, ConnectionString: test.before}
		after := model.DataSource{Type: test.kind, ConnectionString: test.after}
		if got := aspect.Changed(&before, &after); got != test.want {
			t.Errorf("from %q to %q: got %b, want %b", test.before, test.after, got, test.want)
		}
	}
}

func TestListsChangeByLengthAndByElement(t *testing.T) {
	name := model.Property{Name: "name", Type: "string"}
	for description, test := range map[string]struct {
		before, after model.Layer
		want          aspect.Set
	}{
		"empty and nil":  {model.Layer{BBox: []float64{}, Checks: []model.Check{}}, model.Layer{}, aspect.None},
		"a first column": {model.Layer{}, model.Layer{Properties: []model.Property{name}}, aspect.Columns},
		"a removed check": {
			model.Layer{Checks: []model.Check{{Every: "a > 1"}, {Every: "b > 1"}}},
			model.Layer{Checks: []model.Check{{Every: "a > 1"}}},
			aspect.Checks,
		},
	} {
		if got := aspect.Changed(&test.before, &test.after); got != test.want {
			t.Errorf("%s: got %b, want %b", description, got, test.want)
		}
	}
}

func TestAddedOrRemovedLayerChangesEverything(t *testing.T) {
	layer := &model.Layer{}
	if aspect.Changed(nil, layer) != aspect.All || aspect.Changed(layer, nil) != aspect.All {
		t.Error("a missing side is not reported as a change of all aspects")
	}
}

func TestOnlyLeavesTheOriginalUnchanged(t *testing.T) {
	at := model.Position{File: "metadata.json", Line: 3}
	layer := model.Layer{ID: "wells", Title: "Wells", Pos: at, Checks: []model.Check{{Every: "depth > 0", Pos: at}}}
	want := model.Layer{Title: "Wells", Checks: []model.Check{{Every: "depth > 0"}}}
	if diff := cmp.Diff(want, aspect.Only(layer, aspect.Labels|aspect.Checks)); diff != "" {
		t.Error(diff)
	}
	if layer.Checks[0].Pos != at {
		t.Error("the original lost the position of its check")
	}
}
