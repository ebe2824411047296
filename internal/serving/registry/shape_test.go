package registry

import (
	"context"
	"os"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
)

// migratedTable is a database whose tables all have the same columns, of which the first is the primary key.
type migratedTable struct {
	fakeSource
	Profiler

	columns []string
}

func (m *migratedTable) Open(context.Context, Spec) (Source, error) { return m, nil }

// Close leaves it open, because each version opens the same one.
func (m *migratedTable) Close() error { return nil }

func (m *migratedTable) Table(context.Context, *model.Layer) (Table, error) {
	table := Table{Key: model.Property{Name: m.columns[0]}}
	for _, name := range m.columns[1:] {
		table.Columns = append(table.Columns, model.Property{Name: name})
	}
	return table, nil
}

// I40. The layer first reads the table homes with the columns "id name". A migration then makes them "ssn name email".
func TestLayerKeepsItsFirstShapeUnlessTheClusterHasRecordedOne(t *testing.T) {
	recorded := map[string][]string{"public.homes": {"street"}, "public.other": {"depth"}}
	for name, test := range map[string]struct {
		// table is that of the layer's next version.
		table    string
		recorded FixedShape
		want     string
	}{
		"the same table":          {"homes", FixedShape{}, "id: name"},
		"another spelling":        {"public.homes", FixedShape{}, "ssn: name"},
		"another table":           {"houses", FixedShape{}, "ssn: name email"},
		"a recorded key":          {"homes", FixedShape{Table: "homes", Column: "code"}, "code: name"},
		"the key of another":      {"homes", FixedShape{Table: "other", Column: "code"}, "id: name"},
		"recorded columns":        {"homes", FixedShape{Columns: recorded}, "id: street"},
		"those of a second table": {"other", FixedShape{Columns: recorded}, "ssn: depth"},
		"a record of no columns":  {"homes", FixedShape{Columns: map[string][]string{"public.homes": nil}}, "id: "},
	} {
		database := &migratedTable{driver: &fakeDriver{}, columns: []string{"id", "name"}}
		r, err := New(Config{
			Drivers:   map[string]Driver{model.TypePostgreSQL: database},
			LookupEnv: os.LookupEnv, ReadFile: os.ReadFile, Logger: discard(),
		})
		if err != nil {
			t.Fatal(err)
		}
		serve := func(digest, table string) *Layer {
			m := testModel(model.DataSource{ID: "homes", Type: model.TypePostgreSQL, ConnectionString: "Host=db"})
			m.Services[0].Layers[0].Table = table
			catalog := mustBuild(t, r, digest, Structural, m)
			r.Swap("production", catalog)
			if _, err := ask(t, catalog, "homes"); err != nil {
				t.Fatal(err)
			}
			layer, _ := catalog.Layer("homes")
			return layer
		}
		serve("first", "homes")
		database.columns = []string{"ssn", "name", "email"}
		r.SetFixedShapes(map[string]map[string]FixedShape{"production": {"homes": test.recorded}})
		layer := serve("next", test.table)
		if got := layer.shaped().IDColumn + ": " + strings.Join(layer.FixedColumns(), " "); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
		mustClose(t, r)
	}
}
