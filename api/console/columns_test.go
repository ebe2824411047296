package console

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/honua-io/honua-gitops/api/admin"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// wellsModel has the given layers. They are called wells unless they have an id, and all read one source.
func wellsModel(source model.DataSource, layers ...model.Layer) *model.Model {
	source.ID = "source"
	service := model.Service{ID: "gis"}
	for _, layer := range layers {
		if layer.ID == "" {
			layer.ID = "wells"
		}
		layer.Service = service.ID
		layer.DataSource = source.ID
		service.Layers = append(service.Layers, layer)
	}
	return &model.Model{Environment: "production", Services: []model.Service{service}, DataSources: []model.DataSource{source}}
}

func wellsFile() model.DataSource {
	return model.DataSource{Type: model.TypeGeoJSON, ConnectionString: "wells.geojson"}
}

// listing returns a layer that publishes some text columns.
func listing(names ...string) (layer model.Layer) {
	for _, name := range names {
		layer.Properties = append(layer.Properties, model.Property{Name: name, Type: "string"})
	}
	return layer
}

// writeWells writes a file with a feature for each list of properties, and returns its folder.
func writeWells(t *testing.T, properties ...string) string {
	t.Helper()
	var features []string
	for i, p := range properties {
		features = append(features, fmt.Sprintf(`{"type":"Feature","id":%d,"geometry":null,"properties":{%s}}`, i+1, p))
	}
	folder := t.TempDir()
	text := `{"type":"FeatureCollection","features":[` + strings.Join(features, ",") + `]}`
	if err := os.WriteFile(filepath.Join(folder, "wells.geojson"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return folder
}

// columnsSite serves one model from a registry, and previews that of a builder. It returns the path of the columns.
func columnsSite(t *testing.T, serving *registry.Registry, served *model.Model, b *builder) (*site, string) {
	t.Helper()
	now, problems := serving.Build(t.Context(), registry.BuildInput{Environment: "production", Digest: "now", Model: served})
	if now == nil {
		t.Fatal(problems)
	}
	serving.Swap("production", now)
	s := newSite(t, func(c *Config) {
		c.Preview = b
		c.PreviewRole = admin.Approver
		c.Catalogs = serving
	})
	return s, "/ui/preview/" + s.cluster.Create("production", "wells") + "/columns/"
}

func (s *site) gained(path string) (found gainedColumns) {
	s.t.Helper()
	status, answer, _ := s.ask("GET", path, "", "Authorization", ada)
	if err := json.Unmarshal([]byte(answer), &found); err != nil || status != http.StatusOK {
		s.t.Fatalf("%s: %d %s", path, status, answer)
	}
	return found
}

func TestColumnsAreThoseThatTheAudienceGains(t *testing.T) {
	const (
		wells  = `"name":"Mill","owner":"Town"`
		longer = `"name":"Mill","owner":"Town","key":"K1"`
	)
	type layers = []model.Layer
	with := func(layer model.Layer, change func(*model.Layer)) model.Layer {
		change(&layer)
		return layer
	}
	named := listing("name")
	private := with(named, func(l *model.Layer) { l.Private = true })
	filtered := with(named, func(l *model.Layer) { l.Filter = "owner = 'Town'" })
	for name, test := range map[string]struct {
		before, after layers
		nextEdition   string
		want          string
	}{
		"no change":                {layers{named}, layers{named}, wells, ""},
		"a listed column":          {layers{named}, layers{listing("name", "owner")}, wells, "owner"},
		"a hidden column":          {layers{listing("name", "owner")}, layers{named}, wells, ""},
		"the list is dropped":      {layers{named}, layers{{}}, wells, "owner"},
		"a new layer":              {nil, layers{named}, wells, "name, id as ids"},
		"a new private layer":      {nil, layers{private}, wells, "for gis: name, id as ids"},
		"a layer becomes public":   {layers{private}, layers{named}, wells, "name, id as ids"},
		"a layer becomes private":  {layers{named}, layers{private}, wells, ""},
		"a removed layer":          {layers{named}, nil, wells, ""},
		"a narrower filter":        {layers{named}, layers{filtered}, wells, ""},
		"a wider filter":           {layers{filtered}, layers{listing("name", "owner")}, wells, "name in more rows, owner, id as ids in more rows"},
		"a hidden column as ids":   {layers{named}, layers{with(named, func(l *model.Layer) { l.IDColumn = "owner" })}, wells, "owner as ids"},
		"the same unlisted ones":   {layers{{}}, layers{{}}, wells, ""},
		"a file brings a column":   {layers{{}}, layers{{}}, longer, "key"},
		"it does so in two layers": {layers{{}, {ID: "twin"}}, layers{{}, {ID: "twin"}}, longer, "key"},
		"the list keeps it hidden": {layers{named}, layers{named}, longer, ""},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBuilderOf(t, writeWells(t, test.nextEdition))
			b.model = wellsModel(wellsFile(), test.after...)
			s, path := columnsSite(t, newBuilderOf(t, writeWells(t, wells)).registry, wellsModel(wellsFile(), test.before...), b)
			found := s.gained(path + "wells")
			var columns []string
			for _, c := range found.Columns {
				if c.IsID {
					c.Name += " as ids"
				}
				if c.MoreRows {
					c.Name += " in more rows"
				}
				columns = append(columns, c.Name)
			}
			got := strings.Join(columns, ", ")
			if found.Audience != "" {
				got = "for " + found.Audience + ": " + got
			}
			if got != test.want {
				t.Errorf("got %q, want %q", got, test.want)
			}
		})
	}
}

func TestColumnsDescribeOnlyVisibleValues(t *testing.T) {
	b := newBuilderOf(t, writeWells(t,
		`"status":"open","remarks":"call +41 44 555 01 00","owner":"secret","kind":"dug"`,
		`"status":"open","remarks":"keys@example.org","kind":"dug"`,
		`"status":"open","remarks":" ","kind":"dug"`,
		`"status":"open"`,
		`"status":"closed","remarks":"secret@example.org","kind":"secret"`,
	))
	before := listing("status")
	after := listing("status", "remarks", "kind")
	before.Filter = "status = 'open'"
	after.Filter = before.Filter
	b.model = wellsModel(wellsFile(), after)
	s, path := columnsSite(t, b.registry, wellsModel(wellsFile(), before), b)

	const want = `{"columns":[{"name":"remarks","values":2,"distinct":2,"examples":["call +41 44 555 01 00","keys@example.org"],` +
		`"emails":{"count":1,"examples":["keys@example.org"]},"phones":{"count":1,"examples":["call +41 44 555 01 00"]}},` +
		`{"name":"kind","values":3,"distinct":1,"examples":["dug"]}],"rows":4}`
	if _, answer, _ := s.ask("GET", path+"wells", "", "Authorization", ada); answer != want {
		t.Errorf("got  %s\nwant %s", answer, want)
	}
	for _, test := range []struct {
		who, layer string
		status     int
	}{
		{lou, "wells", http.StatusForbidden},
		{"", "wells", http.StatusUnauthorized},
		{ada, "roads", http.StatusConflict}, // its data source is not open
		{ada, "lakes", http.StatusNotFound},
	} {
		status, answer, _ := s.ask("GET", path+test.layer+"?read=true", "", "Authorization", test.who)
		if status != test.status || strings.Contains(answer, "remarks") {
			t.Errorf("%s asks for %s: %d %s", test.who, test.layer, status, answer)
		}
	}
}

// table is a database whose layers all get the same row, or an error.
type table struct {
	registry.Source
	opened atomic.Bool
	rows   int
	err    error
}

func (d *table) Open(context.Context, registry.Spec) (registry.Source, error) {
	d.opened.Store(true)
	return d, nil
}

func (d *table) Query(_ context.Context, _ *model.Layer, _ geo.Query, emit func([]byte) error) (geo.Page, error) {
	for range d.rows {
		if err := emit([]byte(`{"id": 1, "properties": {"name": "Mill", "tags": {"mail": "mill@example.org"}}}`)); err != nil {
			return geo.Page{}, err
		}
	}
	return geo.Page{}, d.err
}

func (*table) Close() error { return nil }

// tableSite previews a layer on a table, whose served version publishes only the column name.
func tableSite(t *testing.T, d *table, next model.Layer) (*site, string) {
	t.Helper()
	r, err := registry.New(registry.Config{
		Drivers: map[string]registry.Driver{model.TypePostgreSQL: d}, Logger: slog.New(slog.DiscardHandler),
		LookupEnv: os.LookupEnv, ReadFile: os.ReadFile,
	})
	if err != nil {
		t.Fatal(err)
	}
	source := model.DataSource{Type: model.TypePostgreSQL, ConnectionString: "Host=db"}
	served := listing("name")
	served.Table = "wells"
	next.Table = "wells"
	return columnsSite(t, r, wellsModel(source, served), &builder{registry: r, model: wellsModel(source, next)})
}

func TestColumnsReadATableOnlyOnRequest(t *testing.T) {
	d := &table{rows: 2}
	s, path := tableSite(t, d, listing("name", "tags"))
	if found := s.gained(path + "wells"); found.Unread != "wells in source (PostgreSQL)" || len(found.Columns) > 0 || d.opened.Load() {
		t.Errorf("without a request: %+v, opened: %t", found, d.opened.Load())
	}
	examples := []string{`{"mail":"mill@example.org"}`}
	want := gainedColumns{Rows: 2, Columns: []gainedColumn{{Name: "tags", Values: 2, Distinct: 1, Examples: examples, Emails: matches{2, examples}}}}
	if diff := cmp.Diff(want, s.gained(path+"wells?read=true")); diff != "" {
		t.Error(diff)
	}

	s, path = tableSite(t, d, listing("name"))
	if found := s.gained(path + "wells"); found.Unread != "" {
		t.Errorf("a table of which nobody gains anything is offered: %+v", found)
	}
}

func TestFailedScanGivesNoFigures(t *testing.T) {
	s, path := tableSite(t, &table{rows: 2, err: geo.ErrUnavailable}, listing("name", "tags"))
	status, answer, _ := s.ask("GET", path+"wells?read=true", "", "Authorization", ada)
	if status != http.StatusServiceUnavailable || strings.Contains(answer, "tags") {
		t.Errorf("%d %s", status, answer)
	}
}

func TestScanThatRunsOutOfTimeSaysSo(t *testing.T) {
	const rows = 1000
	s, _ := tableSite(t, &table{rows: rows}, listing("name"))
	served, release, _ := s.handler.config.Catalogs.Current("production")
	defer release()
	gained := gainedColumns{Columns: []gainedColumn{{Name: "name"}}}
	err := gained.scan(t.Context(), served.Layers()[0], time.Time{})
	if err != nil || !gained.Partial || gained.Rows == 0 || gained.Rows == rows || gained.Columns[0].Values != gained.Rows {
		t.Errorf("%+v: %v", gained, err)
	}
}
