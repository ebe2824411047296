package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/honua-io/honua-gitops/internal/change/compare"
	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/model"
)

// layerChecks measures five checks on a million features, in turns with the import of their file.
func layerChecks(ctx context.Context, b *bench) error {
	file, err := treeExport{}.write(filepath.Join(b.scratch, "trees.geojson"))
	if err != nil {
		return err
	}
	defer func() { _ = os.Remove(file.Path) }() // the folder is removed after the run anyway
	source := model.DataSource{ID: "trees", Type: model.TypeGeoJSON, Data: file, Dialect: model.NewestDialect}
	layer := model.Layer{ID: "trees", DataSource: "trees", GeometryType: "Point", Checks: []model.Check{
		{Every: "tag IS NOT NULL AND species LIKE 'Tilia%'"},
		{Every: "height BETWEEN 0 AND 40"},
		{Every: "S_INTERSECTS(geometry, BBOX(6, 46, 8, 48))"},
		{Unique: []string{"tag"}},
		{Count: &model.CountRange{Min: new(comparedTrees)}},
	}}
	model := &model.Model{Services: []model.Service{{Layers: []model.Layer{layer}}}, DataSources: []model.DataSource{source}}
	var imports, checks, ratios []float64
	for range b.rounds {
		imported, checked, err := importAndCheck(ctx, b, model)
		if err != nil {
			return err
		}
		imports = append(imports, imported)
		checks = append(checks, checked)
		ratios = append(ratios, checked/imported)
	}
	b.add("checks/import", "s", goal{}, imports...)
	b.add("checks/five", "s", goal{}, checks...)
	b.add("checks/five-to-import", "times", atMost(0.5), ratios...)
	return nil
}

// importAndCheck returns the seconds of both steps for the only layer of a model.
func importAndCheck(ctx context.Context, b *bench, m *model.Model) (imported, checked float64, err error) {
	folder, err := os.MkdirTemp(b.scratch, "indexes-")
	if err != nil {
		return 0, 0, err
	}
	defer os.RemoveAll(folder)
	indexes := dataset.NewCache(dataset.Config{Directory: folder, Executable: b.program, Locate: func(file model.DataFile) string { return file.Path }})
	defer indexes.Close()
	begun := time.Now()
	if err := indexes.Import(ctx, dataset.SpecOf(m.DataSources[0], &m.Services[0].Layers[0]), nil); err != nil {
		return 0, 0, err
	}
	imported = time.Since(begun).Seconds()
	begun = time.Now()
	if problems := (&compare.Comparer{Indexes: indexes}).Check(ctx, m, func(string) io.WriterTo { return nil }); len(problems) > 0 {
		return 0, 0, fmt.Errorf("the checks fail: %v", problems)
	}
	return imported, time.Since(begun).Seconds(), nil
}
