package main

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/model"
)

// importFormat is a format with the way in which ogr2ogr writes it.
type importFormat struct {
	sourceType string
	endings    []string
	options    []string
}

// imports measures each reader in the child process of a node, in turns with ogr2ogr, which makes a GeoPackage of the same file.
// It also compares the CPU time with that of the last release.
func imports(ctx context.Context, b *bench) (err error) {
	for _, format := range []importFormat{
		{model.TypeGeoJSON, []string{".geojson"}, nil},
		{model.TypeCSV, []string{".csv"}, []string{"-lco", "GEOMETRY=AS_WKT"}},
		{model.TypeShapefile, []string{".shp", ".dbf", ".prj", ".shx"}, []string{"-lco", "RESIZE=YES"}},
		{model.TypeGeoPackage, []string{".gpkg"}, nil},
	} {
		err = errors.Join(err, format.measure(ctx, b), os.RemoveAll(b.scratch))
	}
	return err
}

func (f importFormat) measure(ctx context.Context, b *bench) error {
	const sampleCount = 2000
	sample, err := f.write(ctx, filepath.Join(b.scratch, "sample"), sampleCount)
	if err != nil {
		return err
	}
	count := int(int64(b.importMegabytes) * 1e6 * sampleCount / sample.Size())
	whole, err := f.write(ctx, filepath.Join(b.scratch, "whole"), count)
	if err != nil {
		return err
	}
	tenth, err := f.write(ctx, filepath.Join(b.scratch, "tenth"), count/10)
	if err != nil {
		return err
	}
	var times, ratios, growths, peaks []float64
	for range b.rounds {
		short, _, shortErr := importOnce(ctx, b, tenth, count/10)
		took, peak, err := importOnce(ctx, b, whole, count)
		begun := time.Now()
		target := filepath.Join(b.scratch, "converted.gpkg")
		convertErr := convertWithGDAL(ctx, target, whole.Files[0].Path)
		ratios = append(ratios, took/milliseconds(time.Since(begun)))
		if err := errors.Join(shortErr, err, convertErr, os.Remove(target)); err != nil {
			return err
		}
		times = append(times, took)
		growths = append(growths, took/short)
		peaks = append(peaks, peak)
	}
	name := "import/" + strings.ToLower(f.sourceType)
	b.add(name, "ms", goal{}, times...)
	b.add(name+"/beside-ogr2ogr", "times", atMost(0.5), ratios...)
	b.add(name+"/beside-a-tenth", "times", atMost(12), growths...)
	b.add(name+"/memory", "MB", always(200), peaks...)
	return importBesideRelease(ctx, b, name, whole)
}

// importBesideRelease measures `honua validate` in a repository whose only layer has these files. That command imports them as
// a node does, in each build's own dialect, and its arguments are stable between releases.
func importBesideRelease(ctx context.Context, b *bench, name string, spec dataset.Spec) error {
	repository, err := writeRepositoryFor(spec)
	if err != nil {
		return err
	}
	return cpuBesideRelease(ctx, b, name, "validate", repository, "-e", "production")
}

// writeRepositoryFor makes the folder of some files a repository with one layer.
func writeRepositoryFor(spec dataset.Spec) (repository string, err error) {
	return writeRepositoryWith(spec, []string{`{"id": "areas", "title": "Areas", "datasource": "areas"}`})
}

// writeRepositoryWith is writeRepositoryFor with some layers of the data source "areas", in JSON.
func writeRepositoryWith(spec dataset.Spec, layers []string) (repository string, err error) {
	file := spec.Files[0].Path
	repository = filepath.Dir(file)
	environment := filepath.Join(repository, "environments", "production")
	metadata := fmt.Sprintf(`{"datasources": [{"id": "areas", "type": %q, "path": "/%s"}],
"services": [{"id": "land", "title": "Land", "layers": [%s]}]}`,
		spec.Type, filepath.Base(file), strings.Join(layers, ", "))
	if err := os.MkdirAll(environment, 0o700); err != nil {
		return "", err
	}
	return repository, os.WriteFile(filepath.Join(environment, "metadata.json"), []byte(metadata), 0o600)
}

// importOnce returns the milliseconds until the index is open, and the megabytes of the child at its peak.
func importOnce(ctx context.Context, b *bench, spec dataset.Spec, count int) (took, peak float64, err error) {
	folder := filepath.Join(b.scratch, "index")
	defer os.RemoveAll(folder)
	cache := dataset.NewCache(dataset.Config{Directory: folder, Executable: b.program, Locate: func(f model.DataFile) string { return f.Path }})
	defer cache.Close()
	begun := time.Now()
	looked := time.Time{}
	err = cache.Import(ctx, spec, func(int64) {
		if time.Since(looked) > 20*time.Millisecond {
			peak = max(peak, peakOfChildren())
			looked = time.Now()
		}
	})
	took = milliseconds(time.Since(begun))
	if err != nil {
		return 0, 0, err
	}
	x, err := cache.Open(ctx, spec)
	if err != nil {
		return 0, 0, err
	}
	defer x.Close()
	if x.Len() != count || len(x.Warnings()) > 0 {
		err = fmt.Errorf("%s: %d of %d features, %v", spec.Type, x.Len(), count, x.Warnings())
	}
	return took, peak, err
}

// areasGeoJSON returns a number of areas with twelve corners and five columns, each on one line.
func areasGeoJSON(count int) []byte {
	random := rand.New(rand.NewPCG(1, 2))
	text := []byte(`{"type":"FeatureCollection","features":[ `)
	for i := range count {
		text = fmt.Appendf(text, "\n"+`{"type":"Feature","id":%d,"properties":{"parcel":"P-%07[1]d","street":"Street %d","value":%d,"area":%.2f,"zone":"R%d"},`,
			i+1, random.IntN(900), random.IntN(1e6), random.Float64()*1e4, i%7)
		text = append(text, `"geometry":{"type":"Polygon","coordinates":[[`...)
		x := 7 + random.Float64()
		y := 51 + random.Float64()
		for corner := range 13 {
			sin, cos := math.Sincos(float64(corner%12) * math.Pi / 6)
			text = fmt.Appendf(text, "[%.7f,%.7f],", x+cos/5000, y+sin/5000)
		}
		text = append(text[:len(text)-1], "]]}},"...)
	}
	return append(text[:len(text)-1], "]}"...)
}

// write makes the files for a number of areas.
func (f importFormat) write(ctx context.Context, folder string, count int) (dataset.Spec, error) {
	stem := filepath.Join(folder, "areas")
	err := errors.Join(os.MkdirAll(folder, 0o700), os.WriteFile(stem+".geojson", areasGeoJSON(count), 0o600))
	if err == nil && f.sourceType != model.TypeGeoJSON {
		err = convertWithGDAL(ctx, stem+f.endings[0], stem+".geojson", f.options...)
	}
	source := model.DataSource{Type: f.sourceType, Dialect: model.NewestDialect}
	for _, ending := range f.endings {
		content, readErr := os.ReadFile(stem + ending)
		err = cmp.Or(err, readErr)
		source.Files = append(source.Files, model.DataFile{Path: stem + ending, SHA256: fmt.Sprintf("%x", sha256.Sum256(content)), Size: int64(len(content))})
	}
	return dataset.SpecOf(source, &model.Layer{}), err
}

func convertWithGDAL(ctx context.Context, to, from string, options ...string) error {
	if out, err := exec.CommandContext(ctx, "ogr2ogr", append(options, to, from)...).CombinedOutput(); err != nil {
		return fmt.Errorf("ogr2ogr: %w: %s", err, out)
	}
	return nil
}
