package rows

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/aspect"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/internal/syntax/pinned"
)

// cluster simulates a cluster with one database layer. Its record survives a change of the leader.
type cluster struct {
	t        *testing.T
	database *database
	model    *model.Model
	record   fsm.LayerRows

	watcher *Watcher
	served  *registry.Catalog
}

func newCluster(t *testing.T, d *database, layer model.Layer) *cluster {
	c := &cluster{t: t, database: d, model: modelOf(layer), record: fsm.LayerRows{Layer: layer.ID}}
	c.model.DataSources[0].ConnectionString = "Host=db;Database=gis;Password=a"
	c.elect()
	return c
}

// elect starts a new leader.
func (c *cluster) elect() {
	c.watcher, _ = newLeader(c.t, c.database)
	c.deploy(func(*model.Layer, *model.DataSource) {})
}

// deploy activates a changed model. The watcher does not see it before the next run.
func (c *cluster) deploy(change func(*model.Layer, *model.DataSource)) {
	layer := c.model.Services[0].Layers[0]
	source := c.model.DataSources[0]
	change(&layer, &source)
	c.model = modelOf(layer)
	c.model.Services[0].Layers[0].DataSource = source.ID
	c.model.DataSources[0] = source
	in := registry.BuildInput{Environment: "production", Digest: fmt.Sprint(layer, source), Model: c.model}
	c.served, _ = c.watcher.config.Registry.Build(c.t.Context(), in)
	c.t.Cleanup(c.served.Release)
}

// wantFindings makes scheduled runs, and compares the findings after the last one.
func (c *cluster) wantFindings(step string, runs int, want string) {
	c.t.Helper()
	for range runs {
		l := c.watcher.follow(c.served)[c.record.Layer]
		c.record = c.watcher.update(c.t.Context(), c.served.Layers()[0], l, c.record, true)
	}
	var codes []string
	for _, f := range c.record.Findings {
		codes = append(codes, f.Code)
	}
	if got := strings.Join(codes, " "); got != want {
		c.t.Fatalf("%s: found %q, want %q", step, got, want)
	}
}

// newClusterWithFindings returns a cluster whose layer has lost its rows. If legacy is set,
// its record has the digest that 0.6.0 stored, which also covers the connection string.
func newClusterWithFindings(t *testing.T, legacy bool) *cluster {
	c := newCluster(t, &database{rows: 10, columns: "name"}, model.Layer{ID: "wells"})
	c.wantFindings("the baseline", 1, "")
	*c.database = database{columns: "name phone"}
	c.wantFindings("a broken load", 2, "layer_empty")
	if legacy {
		c.record.Definition = maps.Collect(planning.LayerFingerprints(c.model))["wells"].Definition
	}
	return c
}

func connect(connection string) func(*model.Layer, *model.DataSource) {
	return func(_ *model.Layer, s *model.DataSource) { s.ConnectionString = connection }
}

func TestFindingsSurviveChangesOfTheDataSource(t *testing.T) {
	for name, change := range map[string]func(*model.Layer, *model.DataSource){
		"a pool size":       connect("Host=db;Database=gis;Password=a;Maximum Pool Size=20"),
		"a lifetime":        connect("Host=db;Database=gis;Password=a;Connection Lifetime=60"),
		"a quoted password": connect(`Host=db;Database=gis;Password="b;c"`),
		"a host":            connect("Host=standby;Database=gis;Password=a"),
		"a placeholder":     connect("Host=db;Database=gis;Password=${PATH}"),
		"a URL":             connect("postgres://db/gis"),
		"an id":             func(_ *model.Layer, s *model.DataSource) { s.ID = "gis" },
		"a description":     func(_ *model.Layer, s *model.DataSource) { s.Description = "The town's database" },
		"a check": func(l *model.Layer, _ *model.DataSource) {
			l.Checks = []model.Check{{Count: &model.CountRange{Max: new(99)}}}
		},
	} {
		for _, legacy := range []bool{false, true} {
			synctest.Test(t, func(t *testing.T) {
				c := newClusterWithFindings(t, legacy)
				c.deploy(change)
				c.wantFindings(name, 1, "layer_empty")
				c.elect()
				c.wantFindings(name+" and a new leader", 1, "layer_empty")
			})
		}
	}
}

func TestChangeOfTheLayerAcceptsItsRows(t *testing.T) {
	for name, change := range map[string]func(*model.Layer, *model.DataSource){
		"a title":  func(l *model.Layer, _ *model.DataSource) { l.Title = "Wells" },
		"a table":  func(l *model.Layer, _ *model.DataSource) { l.Table = "wells_new" },
		"a bbox":   func(l *model.Layer, _ *model.DataSource) { l.BBox = []float64{1, 2, 3, 4} },
		"the type": func(l *model.Layer, _ *model.DataSource) { l.GeometryType = "Point" },
	} {
		for _, legacy := range []bool{false, true} {
			synctest.Test(t, func(t *testing.T) {
				c := newClusterWithFindings(t, legacy)
				c.deploy(change)
				c.wantFindings(name, 3, "")
			})
		}
	}
}

func TestBaselineOfTheEarlierFormatCarriesOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newClusterWithFindings(t, true)
		c.elect()
		c.wantFindings("the new format", 1, "layer_empty")
		c.deploy(connect("Host=standby;Database=gis"))
		c.elect()
		c.wantFindings("a leader that never saw the earlier connection", 1, "layer_empty")
	})
}

func TestLayerThatStartsEmptyIsWatchedOnceItIsFilled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, &database{columns: "name"}, model.Layer{ID: "wells"})
		c.wantFindings("empty from the start", 3, "")
		c.database.rows = 10
		c.wantFindings("filled", 1, "")
		c.database.rows = 0
		c.wantFindings("emptied", 2, "layer_empty")
	})
}

func TestNewColumnIsNoFinding(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, &database{rows: 10, columns: "name"}, model.Layer{ID: "wells"})
		c.wantFindings("at first", 1, "")
		c.database.columns = "name phone"
		c.wantFindings("after a migration", 2, "")
	})
}

func TestRecordedKeyLastsUntilTheTableOrIDColumnChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, &database{key: "id"}, model.Layer{ID: "wells", Table: "wells"})
		want := func(key string, change func(*model.Layer)) {
			t.Helper()
			c.deploy(func(l *model.Layer, _ *model.DataSource) { change(l) })
			c.record = withKey(t.Context(), fsm.New(), "production", c.served.Layers()[0], c.record)
			if c.record.Key != key {
				t.Errorf("the key is %q, want %q", c.record.Key, key)
			}
		}
		want("id", func(*model.Layer) {})
		c.database.key = "national_id"
		want("id", func(l *model.Layer) { l.Title = "Wells" })
		want("national_id", func(l *model.Layer) { l.Table = "wells_new" })
		want("", func(l *model.Layer) { l.IDColumn = "code" })
	})
}

func TestStaleTableIsAFindingThatHoldsNoDeployment(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		check := model.Check{Fresh: &model.Freshness{Within: time.Hour, Column: "at"}, Severity: model.Warning}
		layer := model.Layer{ID: "wells", Properties: []model.Property{{Name: "at", Type: "datetime"}}, Checks: []model.Check{check}}
		c := newCluster(t, &database{}, layer)
		c.wantFindings("no recent row", 3, "stale")
		if failures := c.watcher.checkChanges(t.Context(), nil, c.model, nil, time.Minute); len(failures) > 0 {
			t.Error(failures)
		}
		c.deploy(func(l *model.Layer, _ *model.DataSource) { l.Title = "Wells" })
		c.wantFindings("a new baseline", 1, "stale")
		c.database.rows = 1
		c.wantFindings("a recent row", 1, "")
	})
}

// files is a source whose data have a version.
type files struct {
	registry.Source

	version string
}

func (f *files) Open(context.Context, registry.Spec) (registry.Source, error) { return f, nil }
func (f *files) Close() error                                                 { return nil }
func (f *files) Version(context.Context) (string, error)                      { return f.version, nil }

func TestOnlyNewFilesMoveTheTimeOfTheData(t *testing.T) {
	source := &files{version: "a"}
	r, err := registry.New(registry.Config{
		Drivers: map[string]registry.Driver{model.TypeGeoJSON: source}, LookupEnv: os.LookupEnv, ReadFile: os.ReadFile, Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	m := modelOf(model.Layer{ID: "wells"})
	m.DataSources[0].Type = model.TypeGeoJSON
	var record fsm.LayerRows
	for _, step := range []struct {
		version       string
		updated, want int64
	}{{"a", 1000, 1000}, {"a", 2000, 1000}, {"b", 3000, 3000}, {"c", 900_000, 5000}} {
		source.version = step.version
		c, _ := r.Build(t.Context(), registry.BuildInput{Environment: "production", Model: m})
		c.SetUpdated(map[string]time.Time{"wells": time.UnixMilli(step.updated)})
		record = withDataTime(t.Context(), c.Layers()[0], record, time.UnixMilli(5000))
		c.Release()
		if record.DataChangedAt != step.want {
			t.Errorf("%+v: the data changed at %d", step, record.DataChangedAt)
		}
	}
}

func TestFindingsSurviveAnUpgradeOfTheUnicodeTables(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, &database{rows: 10, columns: "name"}, model.Layer{ID: "wells", Title: "Wells \u20c1"})
		c.wantFindings("the baseline", 1, "")
		*c.database = database{columns: "name phone"}
		c.wantFindings("a broken load", 2, "layer_empty")

		source := planning.DigestWith(pinned.Unicode15, aspect.Only(c.model.DataSources[0], accepting))
		earlier := planning.DigestWith(pinned.Unicode15, aspect.Only(c.model.Services[0].Layers[0], accepting), source)
		if earlier == c.record.Definition {
			t.Fatal("0.12 stored the same digest")
		}
		c.record.Definition = earlier
		c.elect()
		c.wantFindings("after the upgrade", 1, "layer_empty")
	})
}
