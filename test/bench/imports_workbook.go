package main

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
	"github.com/honua-io/honua-gitops/test/lib/workbook"
)

// importWorkbook measures the import of 200,000 rows in turns with ogr2ogr, which only reads them, and with a tenth of them.
func importWorkbook(ctx context.Context, b *bench) error {
	const rows = 200_000
	whole, wholeErr := writeWorkbook(filepath.Join(b.scratch, "whole"), rows)
	tenth, tenthErr := writeWorkbook(filepath.Join(b.scratch, "tenth"), rows/10)
	if err := errors.Join(wholeErr, tenthErr); err != nil {
		return err
	}
	var times, ratios, growths, peaks []float64
	for range b.rounds {
		took, peak, err := importOnce(ctx, b, whole, rows)
		begun := time.Now()
		readErr := convertWithGDAL(ctx, "memory", whole.Files[0].Path, "-f", "Memory")
		ratios = append(ratios, took/milliseconds(time.Since(begun)))
		short, shortErr := cpuOfValidate(ctx, b, tenth)
		long, longErr := cpuOfValidate(ctx, b, whole)
		if err := errors.Join(err, readErr, shortErr, longErr); err != nil {
			return err
		}
		times = append(times, took)
		growths = append(growths, long/short)
		peaks = append(peaks, peak)
	}
	b.add("import/excel", "ms", goal{}, times...)
	b.add("import/excel/beside-ogr2ogr", "times", atMost(1), ratios...)
	b.add("import/excel/cpu-beside-a-tenth", "times", atMost(12), growths...)
	b.add("import/excel/memory", "MB", always(300), peaks...)
	return nil
}

// cpuOfValidate returns the milliseconds of CPU time that `honua validate` needs to import a file.
func cpuOfValidate(ctx context.Context, b *bench, spec dataset.Spec) (float64, error) {
	repository, err := writeRepositoryFor(spec)
	if err != nil {
		return 0, err
	}
	command := exec.CommandContext(ctx, b.program, "validate", repository, "-e", "production")
	if out, err := command.CombinedOutput(); err != nil {
		return 0, fmt.Errorf("honua validate: %w: %s", err, out)
	}
	return milliseconds(command.ProcessState.UserTime() + command.ProcessState.SystemTime()), nil
}

// writeWorkbook writes points with the usual kinds of cells.
func writeWorkbook(folder string, count int) (dataset.Spec, error) {
	random := rand.New(rand.NewPCG(1, 2))
	rows := [][]any{{"parcel", "street", "postcode", "value", "area", "surveyed", "lon", "lat"}}
	for i := range count {
		rows = append(rows, []any{
			fmt.Sprintf("P-%07d", i), fmt.Sprint("Street ", random.IntN(900)), workbook.Formatted{Value: float64(random.IntN(1e5)), Format: "00000"},
			random.IntN(1e6), float64(random.IntN(1e6)) / 100, workbook.Formatted{Value: float64(40_000 + random.IntN(5000)), Format: "yyyy-mm-dd"},
			7 + random.Float64(), 51 + random.Float64(),
		})
	}
	content := workbook.Of(rows...).Bytes()
	file := model.DataFile{Path: filepath.Join(folder, "points.xlsx"), SHA256: fmt.Sprintf("%x", sha256.Sum256(content)), Size: int64(len(content))}
	source := model.DataSource{Type: fileformat.Excel, Dialect: model.NewestDialect, Files: []model.DataFile{file}}
	return dataset.SpecOf(source, &model.Layer{}), errors.Join(os.MkdirAll(folder, 0o700), os.WriteFile(file.Path, content, 0o600))
}
