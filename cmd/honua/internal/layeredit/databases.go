package layeredit

import (
	"context"
	"errors"
	"log/slog"
	"os"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/postgis"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// databases keeps connections open between tables. Its registry fills in the secrets, and keeps them out of errors.
type databases struct {
	registry *registry.Registry
	held     []*registry.Catalog
}

func (d *databases) close() {
	for _, c := range d.held {
		c.Release()
	}
	d.held = nil
}

// bind connects a layer with its database. The result is valid until the editor is closed.
func (e *Editor) bind(ctx context.Context, source model.DataSource, layer model.Layer) (*registry.Layer, error) {
	d := &e.databases
	if d.registry == nil {
		quiet := slog.New(slog.DiscardHandler)
		driver, err := postgis.New(postgis.Config{Logger: quiet})
		if err != nil {
			return nil, err
		}
		d.registry, err = registry.New(registry.Config{
			Drivers:   map[string]registry.Driver{model.TypePostgreSQL: driver},
			LookupEnv: os.LookupEnv, ReadFile: os.ReadFile, Logger: quiet, QuoteFeatures: true,
		})
		if err != nil {
			return nil, err
		}
	}
	model := &model.Model{DataSources: []model.DataSource{source}, Services: []model.Service{{Layers: []model.Layer{layer}}}}
	built, problems := d.registry.Build(ctx, registry.BuildInput{Model: model})
	if built == nil {
		return nil, errors.New(firstError(problems).Message)
	}
	d.held = append(d.held, built)
	return built.Layers()[0], nil
}
