package rows

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

func TestOnlyChangedLayersAreCheckedBeforeActivation(t *testing.T) {
	active := model.Layer{ID: "wells", Table: "wells", Checks: []model.Check{{Count: &model.CountRange{Min: new(5)}}}}
	swap := func(l *model.Layer) { l.Table = "wells_new" }
	for name, test := range map[string]struct {
		change   func(*model.Layer)
		database database
		want     string
	}{
		"a title":        {change: func(l *model.Layer) { l.Title = "Wells" }},
		"only narrowing": {change: func(l *model.Layer) { l.Filter = "depth > 3" }},
		"a good table":   {change: swap, database: database{rows: 5}},
		"a short table":  {change: swap, database: database{rows: 4}, want: "fails with 4 rows"},
		"a lasting lock": {change: swap, database: database{rows: 5, err: registry.ErrLocked}, want: "cannot be evaluated"},
		"only a warning": {change: func(l *model.Layer) {
			l.Checks = []model.Check{{Count: l.Checks[0].Count, Severity: model.Warning}}
		}},
	} {
		synctest.Test(t, func(t *testing.T) {
			w, c := newLeader(t, &test.database, active)
			next := active
			test.change(&next)
			got := strings.Join(w.checkChanges(t.Context(), c.Model(), modelOf(next), nil, time.Minute), "; ")
			if (got == "") != (test.want == "") || !strings.Contains(got, test.want) {
				t.Errorf("%s: got %q, want %q", name, got, test.want)
			}
		})
	}
}

// Every table has 4 rows, so a check of wells fails whenever it runs. The layer preview publishes wells_new already.
func TestHidingIsExemptFromChecksLayerByLayer(t *testing.T) {
	atLeast := func(rows int) model.Check { return model.Check{Count: &model.CountRange{Min: &rows}} }
	name := model.Property{Name: "name", Type: "string"}
	code := model.Property{Name: "code", Type: "string"}
	before := func() *model.Model {
		return modelOf(
			model.Layer{
				ID: "wells", Service: "data", Table: "wells", GeometryColumn: "geom", Filter: "code <> 'x'",
				Properties: []model.Property{name, code}, Checks: []model.Check{atLeast(5), atLeast(6)},
			},
			model.Layer{ID: "preview", Service: "data", Table: "wells_new", GeometryColumn: "geom"},
			model.Layer{ID: "other", Service: "data", Table: "other", GeometryColumn: "geom", Filter: "name = 'a'"},
		)
	}
	hide := func(l *model.Layer) { l.Filter += " AND name <> 'x'" }
	others := map[string]func(*model.Service){
		"alone":              func(*model.Service) {},
		"beside a removal":   func(s *model.Service) { s.Layers = s.Layers[:2] },
		"beside a widening":  func(s *model.Service) { s.Layers[2].Filter = "" },
		"beside a narrowing": func(s *model.Service) { hide(&s.Layers[2]) },
	}
	for description, test := range map[string]struct {
		change  func(*model.Layer, *model.DataSource)
		checked bool
	}{
		"fewer rows":    {change: func(l *model.Layer, _ *model.DataSource) { hide(l) }},
		"fewer columns": {change: func(l *model.Layer, _ *model.DataSource) { l.Properties = l.Properties[:1] }},
		"fewer rows and fewer checks": {change: func(l *model.Layer, _ *model.DataSource) {
			hide(l)
			l.Checks = l.Checks[:1]
		}},
		"more rows":      {checked: true, change: func(l *model.Layer, _ *model.DataSource) { l.Filter = "" }},
		"a public table": {checked: true, change: func(l *model.Layer, _ *model.DataSource) { l.Table = "wells_new" }},
		"a new check":    {checked: true, change: func(l *model.Layer, _ *model.DataSource) { l.Checks[1] = atLeast(7) }},
		"fewer rows and a new check": {checked: true, change: func(l *model.Layer, _ *model.DataSource) {
			hide(l)
			l.Checks[1] = atLeast(7)
		}},
		"fewer rows in another CRS": {checked: true, change: func(l *model.Layer, _ *model.DataSource) {
			hide(l)
			l.SRID = 3857
		}},
		"fewer rows and another type": {checked: true, change: func(l *model.Layer, _ *model.DataSource) {
			hide(l)
			l.Properties[0].Type = "integer"
		}},
		"fewer rows of another database": {checked: true, change: func(l *model.Layer, s *model.DataSource) {
			hide(l)
			s.ConnectionString = "other"
		}},
	} {
		for context, changeOthers := range others {
			synctest.Test(t, func(t *testing.T) {
				w, _ := newLeader(t, &database{rows: 4})
				next := before()
				test.change(&next.Services[0].Layers[0], &next.DataSources[0])
				changeOthers(&next.Services[0])
				failures := w.checkChanges(t.Context(), before(), next, nil, time.Minute)
				if checked := len(failures) > 0; checked != test.checked {
					t.Errorf("%s, %s: the failures are %q", description, context, failures)
				}
			})
		}
	}
}

func TestOldFailureHoldsNoChangeOfTheConnection(t *testing.T) {
	layer := model.Layer{ID: "wells", Table: "wells", Checks: []model.Check{{Count: &model.CountRange{Min: new(5)}}}}
	for name, test := range map[string]struct {
		connection string
		rowsBefore int
		held       bool
	}{
		"it failed before":  {"Host=b;Database=gis;Connection Lifetime=9", 4, false},
		"it fails only now": {"Host=b;Database=gis", 5, true},
		"another database":  {"Host=a;Database=staff", 4, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			w, _ := newLeader(t, &database{rows: 4, byConnection: map[string]*database{"Host=a;Database=gis": {rows: test.rowsBefore}}})
			active := modelOf(layer)
			next := modelOf(layer)
			active.DataSources[0].ConnectionString = "Host=a;Database=gis"
			next.DataSources[0].ConnectionString = test.connection
			served, _ := w.config.Registry.Build(t.Context(), registry.BuildInput{Environment: "production", Model: active})
			w.config.Registry.Swap("production", served)
			defer w.config.Registry.Swap("production", nil)
			if failures := w.checkChanges(t.Context(), active, next, nil, time.Minute); (len(failures) > 0) != test.held {
				t.Errorf("%s: the failures are %q", name, failures)
			}
		})
	}
}
