package rows

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// database has one table for each layer. They are equal, except for the time that a query takes.
type database struct {
	registry.Source
	registry.Profiler

	rows        int
	columns     string
	key         string
	rowSecurity bool
	err         error
	cost        func(layer string) time.Duration
	queries     map[string]int
	busy        time.Duration
	// byConnection has other databases.
	byConnection map[string]*database
}

func (d *database) Open(_ context.Context, spec registry.Spec) (registry.Source, error) {
	return cmp.Or(d.byConnection[spec.ConnectionString], d), nil
}

func (d *database) Close() error { return nil }

func (d *database) Table(context.Context, *model.Layer) (table registry.Table, _ error) {
	table.Key.Name = d.key
	table.RowSecurity = d.rowSecurity
	for name := range strings.FieldsSeq(d.columns) {
		table.Columns = append(table.Columns, model.Property{Name: name, Type: "string"})
	}
	return table, nil
}

func (d *database) HasRows(_ context.Context, layer *model.Layer, _ *cql.Filter) (bool, error) {
	if d.cost != nil {
		d.queries[layer.ID]++
		d.busy += d.cost(layer.ID)
		time.Sleep(d.cost(layer.ID))
	}
	return d.rows > 0, nil
}

func (d *database) CountViolations(context.Context, *model.Layer, registry.RowRule) (registry.RowCounts, error) {
	return registry.RowCounts{Rows: d.rows}, d.err
}

func modelOf(layers ...model.Layer) *model.Model {
	for i := range layers {
		layers[i].DataSource = "db"
	}
	return &model.Model{
		Environment: "production", Services: []model.Service{{ID: "data", Layers: layers}},
		DataSources: []model.DataSource{{ID: "db", Type: model.TypePostgreSQL, ConnectionString: "db"}},
	}
}

// newLeader returns the watcher of a new leader, and the catalog that it serves.
func newLeader(t *testing.T, d *database, layers ...model.Layer) (*Watcher, *registry.Catalog) {
	quiet := slog.New(slog.DiscardHandler)
	r, err := registry.New(registry.Config{
		Drivers: map[string]registry.Driver{model.TypePostgreSQL: d}, LookupEnv: os.LookupEnv, ReadFile: os.ReadFile, Logger: quiet,
	})
	if err != nil {
		t.Fatal(err)
	}
	c, _ := r.Build(t.Context(), registry.BuildInput{Environment: "production", Digest: "d", Model: modelOf(layers...)})
	t.Cleanup(c.Release)
	w := &Watcher{config: Config{Store: fsm.NewStore(fsm.New()), Registry: r, Interval: 5 * time.Minute, ClusterTime: time.Now, Logger: quiet}, early: map[string]map[string]*observation{}}
	w.reset(map[string]*environment{})
	return w, c
}

func TestFindingsNeedTwoScheduledRunsInARow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &database{columns: "name"}
		definition := model.Layer{ID: "wells", Checks: []model.Check{{Unique: []string{"name"}}}}
		w, c := newLeader(t, d, definition)
		record := fsm.LayerRows{Layer: "wells"}
		baseline := func() { record = w.takeBaseline(t.Context(), c.Layers()[0], w.follow(c)["wells"], record) }
		for _, step := range []struct {
			name   string
			change func()
			want   string
		}{
			{"empty from the start", baseline, ""},
			{"still empty", nil, ""},
			{"loaded", func() { d.rows = 10 }, ""},
			{"during a load", func() { d.rows = 0 }, ""},
			{"locked", func() { d.err = registry.ErrLocked }, ""},
			{"empty once, and on request", func() {
				d.err = nil
				w.observe(t.Context(), c.Layers()[0], w.follow(c)["wells"], onRequest)
			}, ""},
			{"empty twice", nil, "layer_empty"},
			{"a new leader", func() { w, c = newLeader(t, d, definition) }, "layer_empty"},
			{"unreachable", func() { d.err = registry.ErrUnreachable }, "layer_empty"},
			{"loaded with another column", func() { *d = database{rows: 10, columns: "phone"} }, ""},
			{"seen again", nil, "check_failed"},
			{"a new baseline", baseline, "check_failed"},
		} {
			if step.change != nil {
				step.change()
			}
			record = w.run(t.Context(), c.Layers()[0], w.follow(c)["wells"], record)
			var codes []string
			for _, f := range record.Findings {
				codes = append(codes, f.Code)
			}
			if got := strings.Join(codes, " "); got != step.want {
				t.Fatalf("%s: found %q, want %q", step.name, got, step.want)
			}
		}
	})
}

func TestConfirmationOverdrawsTheBudgetOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &database{queries: map[string]int{}, cost: func(string) time.Duration { return time.Minute }}
		w, c := newLeader(t, d, model.Layer{ID: "wells"})
		wells := w.follow(c)["wells"]
		record := fsm.LayerRows{Layer: "wells", Definition: wells.definition, HadFeatures: true}
		for range 5 {
			record = w.run(t.Context(), c.Layers()[0], wells, record)
		}
		if len(record.Findings) != 1 || d.queries["wells"] != 2 {
			t.Errorf("%v after %d queries", record.Findings, d.queries["wells"])
		}
	})
}

func TestExpensiveLayerAndRequestsStayWithinTheBudget(t *testing.T) {
	const runs = 200
	for _, count := range []int{60, 600} {
		synctest.Test(t, func(t *testing.T) {
			d := &database{queries: map[string]int{}, cost: func(layer string) time.Duration {
				if layer == "t0" {
					return 20 * time.Second
				}
				return 2 * time.Millisecond
			}}
			var layers []model.Layer
			for i := range count {
				layers = append(layers, model.Layer{ID: fmt.Sprint("t", i)})
			}
			w, c := newLeader(t, d, layers...)
			for range runs {
				for _, why := range []purpose{onRequest, onRequest, onSchedule} {
					for _, layer := range c.Layers() {
						w.observe(t.Context(), layer, w.follow(c)[layer.Definition().ID], why)
					}
				}
				w.repay(5 * time.Minute)
			}
			const (
				twoPercent    = runs * 6 * time.Second
				lastOverdraft = 40 * time.Second
			)
			if d.busy > twoPercent+lastOverdraft || d.queries["t1"] != 2*runs || d.queries["t0"] < runs/10 {
				t.Errorf("%d layers: busy for %v, with %d cheap and %d expensive queries", count, d.busy, d.queries["t1"], d.queries["t0"])
			}
		})
	}
}
