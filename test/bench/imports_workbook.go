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

// workbooks measures the import of one large sheet, and of many small ones.
func workbooks(ctx context.Context, b *bench) error {
	return errors.Join(importWorkbook(ctx, b), importSheets(ctx, b))
}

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

// importSheets measures `honua validate` with a layer for each of 40 sheets, in turns with ogr2ogr, which only reads them.
// Each sheet has texts of its own, which the workbook stores together.
func importSheets(ctx context.Context, b *bench) error {
	const sheets = 40
	const rows = 2500
	var book workbook.Book
	var layers []string
	for i := range sheets {
		name := fmt.Sprint("sheet", i)
		book.Sheets = append(book.Sheets, workbook.Sheet{Name: name, Rows: parcelRows(i*rows, rows)})
		layers = append(layers, fmt.Sprintf(`{"id": %q, "title": %[1]q, "datasource": "areas", "table": %[1]q}`, name))
	}
	spec, err := saveWorkbook(filepath.Join(b.scratch, "sheets"), book)
	if err != nil {
		return err
	}
	repository, err := writeRepositoryWith(spec, layers)
	if err != nil {
		return err
	}
	var times, ratios []float64
	for range b.rounds {
		begun := time.Now()
		_, err := validate(ctx, b, repository)
		took := milliseconds(time.Since(begun))
		begun = time.Now()
		if err := errors.Join(err, convertWithGDAL(ctx, "memory", spec.Files[0].Path, "-f", "Memory")); err != nil {
			return err
		}
		times = append(times, took)
		ratios = append(ratios, took/milliseconds(time.Since(begun)))
	}
	b.add("import/excel-40-sheets", "ms", goal{}, times...)
	b.add("import/excel-40-sheets/beside-ogr2ogr", "times", atMost(1), ratios...)
	return nil
}

// cpuOfValidate returns the milliseconds of CPU time that `honua validate` needs to import a file.
func cpuOfValidate(ctx context.Context, b *bench, spec dataset.Spec) (float64, error) {
	repository, err := writeRepositoryFor(spec)
	if err != nil {
		return 0, err
	}
	return validate(ctx, b, repository)
}

// validate runs `honua validate`, and returns its milliseconds of CPU time.
func validate(ctx context.Context, b *bench, repository string) (float64, error) {
	command := exec.CommandContext(ctx, b.program, "validate", repository, "-e", "production")
	if out, err := command.CombinedOutput(); err != nil {
		return 0, fmt.Errorf("honua validate: %w: %s", err, out)
	}
	return milliseconds(command.ProcessState.UserTime() + command.ProcessState.SystemTime()), nil
}

func writeWorkbook(folder string, count int) (dataset.Spec, error) {
	return saveWorkbook(folder, workbook.Of(parcelRows(0, count)...))
}

// parcelRows returns a header, and points with the usual kinds of cells. They are numbered from `first`.
func parcelRows(first, count int) [][]any {
	random := rand.New(rand.NewPCG(1, 2+uint64(first)))
	rows := [][]any{{"parcel", "street", "postcode", "value", "area", "surveyed", "lon", "lat"}}
	for i := range count {
		rows = append(rows, []any{
			fmt.Sprintf("P-%07d", first+i), fmt.Sprint("Street ", random.IntN(900)), workbook.Formatted{Value: float64(random.IntN(1e5)), Format: "00000"},
			random.IntN(1e6), float64(random.IntN(1e6)) / 100, workbook.Formatted{Value: float64(40_000 + random.IntN(5000)), Format: "yyyy-mm-dd"},
			7 + random.Float64(), 51 + random.Float64(),
		})
	}
	return rows
}

func saveWorkbook(folder string, book workbook.Book) (dataset.Spec, error) {
	content := book.Bytes()
	file := model.DataFile{Path: filepath.Join(folder, "points.xlsx"), SHA256: fmt.Sprintf("%x", sha256.Sum256(content)), Size: int64(len(content))}
	source := model.DataSource{Type: fileformat.Excel, Dialect: model.NewestDialect, Files: []model.DataFile{file}}
	return dataset.SpecOf(source, &model.Layer{}), errors.Join(os.MkdirAll(folder, 0o700), os.WriteFile(file.Path, content, 0o600))
}
