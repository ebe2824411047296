package registry_test

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// faultySource has a damaged geometry and an altered value in the feature 4711.
type faultySource struct{ registry.Source }

func (s faultySource) Open(context.Context, registry.Spec) (registry.Source, error) { return s, nil }

func (faultySource) Close() error { return nil }

func (faultySource) Check(_ context.Context, layer *model.Layer) ([]geo.Finding, error) {
	var damaged registry.Damaged
	var altered registry.Altered
	damaged.Note(slog.New(slog.DiscardHandler), layer, "4711", "no conversion at [4711, 0]")
	altered.Note(slog.New(slog.DiscardHandler), layer, "4711", "name", "not UTF-8")
	return append(damaged.Findings(layer), altered.Findings(layer)...), nil
}

func TestOnlyLocalCommandsQuoteFeatures(t *testing.T) {
	for _, local := range []bool{false, true} {
		r, err := registry.New(registry.Config{
			Drivers: map[string]registry.Driver{model.TypeSQLite: faultySource{}}, QuoteFeatures: local,
			LookupEnv: os.LookupEnv, ReadFile: os.ReadFile, Logger: slog.New(slog.DiscardHandler),
		})
		if err != nil {
			t.Fatal(err)
		}
		_, problems := r.Build(t.Context(), registry.BuildInput{Environment: "test", Checks: registry.Strict, Model: &model.Model{
			DataSources: []model.DataSource{{ID: "a", Type: model.TypeSQLite, ConnectionString: "a.db"}},
			Services:    []model.Service{{Layers: []model.Layer{{ID: "public", DataSource: "a"}}}},
		}})
		if len(problems) != 2 || strings.Contains(fmt.Sprint(problems), "4711") != local {
			t.Errorf("local: %v: %v", local, problems)
		}
	}
}
