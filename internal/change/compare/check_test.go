package compare

import (
	"context"
	"log/slog"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// databases have one table each, and remember which of them were opened.
type databases struct {
	registry.Source
	opened []string
}

func (d *databases) Open(_ context.Context, spec registry.Spec) (registry.Source, error) {
	d.opened = append(d.opened, spec.ConnectionString)
	return d, nil
}

func (*databases) Close() error { return nil }

func (*databases) Check(_ context.Context, layer *model.Layer) ([]geo.Finding, error) {
	if layer.Table == "roads" {
		return nil, nil
	}
	return []geo.Finding{{Field: "table", Code: geo.CodeTable, Message: "there is no table " + layer.Table}}, nil
}

// A missing table is a warning if its database is in use. No other database is opened for a plan.
func TestTablesAreLookedUpOnlyInDatabasesInUse(t *testing.T) {
	modelOf := func(host, table string) *model.Model {
		return &model.Model{
			Environment: "production", Services: []model.Service{{Layers: []model.Layer{{ID: "ways", DataSource: "pg", Table: table}}}},
			DataSources: []model.DataSource{{ID: "pg", Type: model.TypePostgreSQL, ConnectionString: host}, {ID: "spare", Type: model.TypePostgreSQL, ConnectionString: "unused"}},
		}
	}
	driver := &databases{}
	r, err := registry.New(registry.Config{
		Drivers: map[string]registry.Driver{model.TypePostgreSQL: driver}, Logger: slog.New(slog.DiscardHandler), LookupEnv: os.LookupEnv, ReadFile: os.ReadFile, Parallel: 1,
	})
	if err != nil {
		t.Fatal(err)
	}
	active, problems := r.Build(t.Context(), registry.BuildInput{Environment: "production", Model: modelOf("ours", "roads"), Checks: registry.Strict})
	if active == nil {
		t.Fatal(problems)
	}
	r.Swap("production", active)
	c := Comparer{Registry: r}
	found := c.Models(t.Context(), modelOf("ours", "roads"), modelOf("ours", "raods"), nil)
	if len(found) != 1 || len(found[0].Problems) != 1 || model.HasErrors(found[0].Problems) || !strings.Contains(found[0].Problems[0].Message, "no table raods") {
		t.Errorf("a missing table: %+v", found)
	}
	for _, after := range []*model.Model{modelOf("ours", "roads"), modelOf("foreign", "raods"), modelOf("unused", "raods")} {
		if found := c.Models(t.Context(), modelOf("foreign", "roads"), after, nil); len(found) != 1 || len(found[0].Problems) > 0 {
			t.Errorf("%+v", found)
		}
	}
	if !slices.Equal(driver.opened, []string{"ours"}) {
		t.Errorf("%q were opened", driver.opened)
	}
}
