package author

import (
	"context"
	"fmt"
	"log/slog"
	"os"

	"github.com/honua-io/honua-gitops/internal/change/compare"
	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/indexed"
	"github.com/honua-io/honua-gitops/internal/serving/postgis"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/internal/serving/sqlite"
)

// compareWithData checks every layer against its data, as a node does at staging, and runs its checks. It reads files in a folder, and
// databases that this machine can reach. Without a folder, it only checks the layers whose data are in the repository, and
// returns how many others there are. locate finds the data files of the repository, which are imported into indexes.
func compareWithData(
	ctx context.Context, m *model.Model, folder string, indexes *dataset.Cache, locate func(model.DataFile) string,
) (problems []model.Problem, others int, err error) {
	if folder == "" {
		others = keepCommitted(m)
		folder = os.TempDir() // the drivers want one, and no layer that is left reads it
	}
	quiet := slog.New(slog.DiscardHandler) // the problems contain everything that would be logged
	texts, textErr := indexed.New(indexed.Config{DataDirectory: folder, Indexes: indexes, Logger: quiet})
	packages, packageErr := sqlite.New(sqlite.Config{DataDirectory: folder, Logger: quiet})
	tables, tableErr := sqlite.NewSQLite(sqlite.Config{DataDirectory: folder, Logger: quiet})
	databases, databaseErr := postgis.New(postgis.Config{Logger: quiet})
	for _, err := range []error{textErr, packageErr, tableErr, databaseErr} {
		if err != nil {
			return nil, 0, err
		}
	}
	sources, err := registry.New(registry.Config{
		Drivers: map[string]registry.Driver{
			model.TypeGeoJSON: texts, model.TypeGeoPackage: packages, model.TypeSQLite: tables, model.TypePostgreSQL: databases,
		},
		Importer: texts, LookupEnv: os.LookupEnv, ReadFile: os.ReadFile, Logger: quiet, QuoteFeatures: true,
	})
	if err != nil {
		return nil, 0, err
	}
	built, found := sources.Build(ctx, registry.BuildInput{Environment: m.Environment, Model: m, Checks: registry.Strict})
	if built != nil {
		found = append(found, compare.ValidateTables(ctx, built)...)
		built.Release()
	}
	failed := (&compare.Comparer{Indexes: indexes}).Check(ctx, m, contentsOf(locate))
	return append(found, failed...), others, nil
}

// keepCommitted removes the layers whose data are not in the repository, and returns how many they were.
func keepCommitted(m *model.Model) (removed int) {
	for s := range m.Services {
		var kept []model.Layer
		for l, layer := range m.Services[s].Layers {
			if source, ok := m.DataSource(layer.DataSource); !ok || source.Data.SHA256 == "" {
				removed++
				continue
			}
			if layer.Field == "" { // problems name the place in the whole file
				layer.Field = fmt.Sprintf("services[%d].layers[%d]", s, l)
			}
			kept = append(kept, layer)
		}
		m.Services[s].Layers = kept
	}
	return removed
}
