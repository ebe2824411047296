package main

import (
	"bufio"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"time"

	"github.com/honua-io/honua-gitops/internal/change/compare"
	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/model"
)

const (
	comparedTrees = 1_000_000
	grownTrees    = 100
	// comparisonMB is the memory beyond which the child is ended, and the measurement fails. Mapped indexes do not count.
	comparisonMB = 300
)

// treeExport says how a file of trees is written. A later export has another order, and some trees have grown.
type treeExport struct {
	name            string
	onePoint, later bool
	// noisy means that a later export is rounded, and has other values in one whole column.
	noisy bool
	// shifted means that all trees of a later export are 230 m further north.
	shifted bool
}

// comparison measures the child process that pairs the features of two imported files, and the checks of a layer.
func comparison(ctx context.Context, b *bench) error {
	for _, e := range []treeExport{
		{name: "spread"}, {name: "spread-rounded-rewritten", noisy: true}, {name: "spread-shifted", shifted: true},
		{name: "one-point", onePoint: true}, {name: "one-point-rounded-rewritten", onePoint: true, noisy: true},
	} {
		if err := compareExports(ctx, b, e); err != nil {
			return fmt.Errorf("%s: %w", e.name, err)
		}
	}
	return layerChecks(ctx, b)
}

func compareExports(ctx context.Context, b *bench, e treeExport) error {
	folder := filepath.Join(b.scratch, e.name)
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return err
	}
	defer os.RemoveAll(folder)
	indexes := dataset.NewCache(dataset.Config{Directory: folder, Executable: b.program, Locate: func(file model.DataFile) string { return file.Path }})
	defer indexes.Close()
	var imports time.Duration
	var models [2]*model.Model
	for i := range models {
		e.later = i > 0
		file, err := e.write(filepath.Join(b.scratch, "trees.geojson"))
		if err != nil {
			return err
		}
		source := model.DataSource{ID: "trees", Type: model.TypeGeoJSON, Data: file}
		layer := model.Layer{ID: "trees", DataSource: "trees", GeometryType: "Point"}
		begun := time.Now()
		if err := indexes.Import(ctx, dataset.SpecOf(source, &layer), nil); err != nil {
			return err
		}
		imports += time.Since(begun)
		models[i] = &model.Model{Services: []model.Service{{Layers: []model.Layer{layer}}}, DataSources: []model.DataSource{source}}
	}
	var seconds []float64
	for range b.rounds {
		c := compare.Comparer{Executable: b.program, Indexes: indexes, MaxMemory: comparisonMB * 1e6}
		begun := time.Now()
		change := c.Models(ctx, models[0], models[1], func(string) io.WriterTo { return nil })[0].Change
		seconds = append(seconds, time.Since(begun).Seconds())
		if e.shifted && (len(change.Signs) != 1 || change.Signs[0].Code != model.SignMostMoved) {
			return fmt.Errorf("all trees are shifted, and the signs are %v: %v", change.Signs, change)
		}
		if !e.shifted && (change.Edited != grownTrees || len(change.Signs) > 0) {
			return fmt.Errorf("%d trees grew, and the plan says: %v", grownTrees, change)
		}
	}
	name := fmt.Sprintf("compare/%s/within-%d-MB", e.name, comparisonMB)
	b.addRatio(name, "s", [2]string{"comparison", "both-imports"}, [2][]float64{seconds, {imports.Seconds()}}, atMost(2))
	return nil
}

func (e treeExport) write(path string) (model.DataFile, error) {
	file, err := os.Create(path)
	if err != nil {
		return model.DataFile{}, err
	}
	sum := sha256.New()
	out := bufio.NewWriter(io.MultiWriter(file, sum))
	order := uint64(1)
	digits := 9
	run := 1
	if e.later {
		order = 2
	}
	if e.later && e.noisy {
		digits = 6
		run = 2
	}
	separator := `{"type":"FeatureCollection","features":[`
	for _, n := range rand.New(rand.NewPCG(order, 0)).Perm(comparedTrees) {
		x := 7.000000123
		y := 47.000000456
		height := n % 30
		if !e.onePoint {
			x += float64(n%1000) * 0.00037
			y += float64(n/1000) * 0.00023
		}
		if e.later && e.shifted {
			y += 0.0021
		}
		if e.later && n < grownTrees {
			height++
		}
		fmt.Fprintf(out, `%s{"type":"Feature","geometry":{"type":"Point","coordinates":[%.*f,%.*f]},"properties":{"tag":"T%d","species":"Tilia %d","height":%d,"export":"%d-%x"}}`,
			separator, digits, x, digits, y, n, n%40, height, run, n)
		separator = ",\n"
	}
	fmt.Fprint(out, "]}")
	flushErr := out.Flush()
	size, err := file.Seek(0, io.SeekCurrent)
	return model.DataFile{Path: path, SHA256: hex.EncodeToString(sum.Sum(nil)), Size: size}, errors.Join(flushErr, err, file.Close())
}
