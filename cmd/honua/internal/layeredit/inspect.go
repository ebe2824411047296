package layeredit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
	"github.com/honua-io/honua-gitops/reconciler/registry"
	"github.com/honua-io/honua-gitops/reconciler/registry/postgis"
)

// inspection is what the data of a layer say.
type inspection struct {
	registry.Discovery

	options map[string]string // of the data source, as far as they were detected
	keys    []string          // the columns that would be better ids than the features have, the best first
}

// inspect reads the data of a layer, and completes its definition.
func (e *Editor) inspect(ctx context.Context, source catalog.DataSource, layer catalog.Layer) (inspection, error) {
	switch {
	case source.Type == catalog.TypePostgreSQL:
		found, err := inspectTable(ctx, source, layer)
		return inspection{Discovery: found}, err
	case source.Data.Path == "":
		return inspection{}, fmt.Errorf("the data source %q is a file on the nodes; only files of the repository and tables of PostgreSQL can be read from here", source.ID)
	}
	x, err := e.indexes.Open(ctx, dataset.SpecOf(source, &layer))
	if err != nil {
		return inspection{}, err
	}
	defer x.Close()
	found := inspection{options: x.Detected()}
	layer.Table, layer.SRID = cmp.Or(layer.Table, found.options["table"]), cmp.Or(layer.SRID, x.SRID())
	layer.GeometryType = cmp.Or(layer.GeometryType, x.GeometryType())
	found.Discovery = registry.Discovery{Layer: layer, Columns: slices.Clone(x.Columns()), Count: x.Len(), Extent: x.Extent(), Findings: x.Check(&layer)}
	for i, column := range found.Columns {
		if column.Type == "json" && (source.Type == catalog.TypeCSV || source.Type == catalog.TypeShapefile) { // the files of a pattern differ
			found.Columns[i].Type = "string"
		}
	}
	if layer.IDColumn == "" && len(layer.Properties) == 0 {
		found.keys = keyColumns(x)
	}
	return found, nil
}

// inspectTable asks a database through a registry, which fills in the secrets and keeps them out of errors.
func inspectTable(ctx context.Context, source catalog.DataSource, layer catalog.Layer) (registry.Discovery, error) {
	quiet := slog.New(slog.DiscardHandler)
	driver, err := postgis.New(postgis.Config{Logger: quiet})
	if err != nil {
		return registry.Discovery{}, err
	}
	sources, err := registry.New(registry.Config{Drivers: map[string]registry.Driver{source.Type: driver}, LookupEnv: os.LookupEnv, ReadFile: os.ReadFile, Logger: quiet})
	if err != nil {
		return registry.Discovery{}, err
	}
	model := &catalog.Model{DataSources: []catalog.DataSource{source}, Services: []catalog.Service{{Layers: []catalog.Layer{layer}}}}
	built, problems := sources.Build(ctx, registry.BuildInput{Model: model})
	if built == nil {
		return registry.Discovery{}, errors.New(firstError(problems).Message)
	}
	defer built.Release()
	return built.Layers()[0].Discover(ctx)
}

// refusal returns the first finding for which a node would refuse the layer, or nil.
func (i *inspection) refusal() error {
	for _, f := range i.Findings {
		if f.Warning {
			continue
		}
		if flag := map[string]string{"srid": "--srid", "table": "--table", "idColumn": "--id-column", "geometryColumn": "--geometry-column"}[f.Field]; flag != "" {
			f.Field += " (" + flag + ")"
		}
		return fmt.Errorf("%s: %s", cmp.Or(f.Field, "its data"), f.Message)
	}
	return nil
}

// column returns the column that a flag names.
func (i *inspection) column(name string) (catalog.Property, error) {
	all := names(i.Columns)
	if at := slices.Index(all, name); at >= 0 {
		return i.Columns[at], nil
	}
	return catalog.Property{}, fmt.Errorf("--column: there is no column %q%s", name, catalog.Suggest(name, all))
}

// listable returns the columns that one list can have: JSON also allows empty names, and names that differ only in case.
func (i *inspection) listable() []catalog.Property {
	seen := map[string]bool{}
	return slices.DeleteFunc(slices.Clone(i.Columns), func(p catalog.Property) bool {
		repeated := seen[strings.ToLower(p.Name)]
		seen[strings.ToLower(p.Name)] = true
		return repeated || !catalog.ValidColumn(p.Name)
	})
}

func names(columns []catalog.Property) []string {
	list := make([]string, len(columns))
	for i, column := range columns {
		list[i] = column.Name
	}
	return list
}

func (i *inspection) result(file string) Result {
	r := Result{
		ID: i.Layer.ID, File: file, Features: i.Count, Estimated: i.Estimated, GeometryType: i.Layer.GeometryType, IDColumn: i.Layer.IDColumn,
		Columns: names(i.Layer.Properties), Warnings: []string{},
	}
	r.Unlisted = slices.DeleteFunc(names(i.Columns), func(name string) bool { return slices.Contains(r.Columns, name) })
	if box := i.Extent; box != nil {
		r.Extent = []float64{box.MinX, box.MinY, box.MaxX, box.MaxY}
	}
	for _, f := range i.Findings {
		r.Warnings = append(r.Warnings, f.Message)
	}
	if len(r.Columns) == 0 {
		r.Warnings = append(r.Warnings, "there is no column to list, so every column that is added later will be published")
	}
	if slices.Contains(r.Unlisted, r.IDColumn) {
		r.Warnings = append(r.Warnings, fmt.Sprintf("the values of %q are published as the ids", r.IDColumn))
	}
	return r
}
