package main

import (
	"archive/zip"
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/honua-io/honua-gitops/test/compat/released"
)

// diffInput writes two versions of some data into a folder, and returns the arguments of `honua diff` for them. The
// column name changes.
type diffInput func(ctx context.Context, dir string, size int) (args []string, err error)

// diffRun is a command line of `honua diff` in a folder.
type diffRun struct {
	program, dir string
	args         []string
}

// diffScaling compares the CPU time of `honua diff`:
//   - for a plain JSON file, and for the same points as GeoJSON;
//   - in this build, and in the last release;
//   - for an input, and for one with ten times as many columns, vertices, tables and so on.
func diffScaling(ctx context.Context, b *bench) error {
	defer os.RemoveAll(b.scratch)
	prepare := func(name string, input diffInput, size int) (diffRun, error) {
		dir := filepath.Join(b.scratch, fmt.Sprint(name, size))
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return diffRun{}, err
		}
		args, err := input(ctx, dir, size)
		return diffRun{b.program, dir, args}, err
	}
	features, featuresErr := prepare("geojson", pointsAsGeoJSON, b.rows/5)
	records, recordsErr := prepare("records", pointsAsRecords, b.rows/5)
	release, releaseErr := prepareRelease(released.Newest)
	if err := errors.Join(featuresErr, recordsErr, releaseErr); err != nil {
		return err
	}
	previous := func(run diffRun) diffRun { return diffRun{filepath.Join(release, "honua"), run.dir, run.args} }
	err := errors.Join(
		measureRatio(ctx, b, "records/beside-geojson", 1.5, records, features),
		measureRatio(ctx, b, "geojson/beside-"+lastRelease, noWorse, features, previous(features)),
		measureRatio(ctx, b, "records/beside-"+lastRelease, noWorse, records, previous(records)),
	)
	for _, dimension := range []struct {
		name  string
		input diffInput
		size  int
	}{
		{"columns", manyColumns, 2000}, {"vertices", staircase, 20_000}, {"tables", manyTables, 20}, {"files", manyFiles, 50},
		{"lists", manyLists, 100}, {"shapefiles", manyShapefiles, 100},
	} {
		small, smallErr := prepare(dimension.name, dimension.input, dimension.size)
		large, largeErr := prepare(dimension.name, dimension.input, 10*dimension.size)
		if err := errors.Join(smallErr, largeErr); err != nil {
			return err
		}
		err = errors.Join(err, measureRatio(ctx, b, dimension.name+"/tenfold", 12, large, small))
	}
	return err
}

// measureRatio runs two commands in turns, and reports the CPU time of the first as a multiple of the second's.
func measureRatio(ctx context.Context, b *bench, name string, limit float64, first, second diffRun) error {
	var times, ratios []float64
	for range b.rounds {
		numerator, firstErr := first.cpu(ctx)
		denominator, secondErr := second.cpu(ctx)
		if err := errors.Join(firstErr, secondErr); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		times = append(times, numerator)
		ratios = append(ratios, numerator/denominator)
	}
	b.add("diff-scaling/"+name, "times", atMost(limit), ratios...)
	b.add("diff-scaling/"+name+"/cpu", "ms", goal{}, times...)
	return nil
}

var changedName = regexp.MustCompile(`(changes in|mostly) name`)

// cpu returns the milliseconds that the command and its children take.
func (r diffRun) cpu(ctx context.Context) (float64, error) {
	command := exec.CommandContext(ctx, r.program, append([]string{"diff"}, r.args...)...)
	command.Dir = r.dir
	output, err := command.CombinedOutput()
	if err != nil || !changedName.Match(output) {
		return 0, errors.Join(err, fmt.Errorf("honua diff does not report the changed name: %.300s", output))
	}
	return milliseconds(command.ProcessState.UserTime() + command.ProcessState.SystemTime()), nil
}

// writePair writes old.EXTENSION and new.EXTENSION, and returns their names.
func writePair(dir, extension string, content func(isNew bool) string) ([]string, error) {
	names := []string{"old" + extension, "new" + extension}
	return names, errors.Join(
		os.WriteFile(filepath.Join(dir, names[0]), []byte(content(false)), 0o600),
		os.WriteFile(filepath.Join(dir, names[1]), []byte(content(true)), 0o600),
	)
}

// points formats a name, a number, a longitude and a latitude for each point. In the new version, one of each hundred
// has another name, one is removed and one is moved.
func points(template string, count int, isNew bool) string {
	var items []string
	for i := range count {
		name := fmt.Sprint("Stop ", i)
		lon := 7 + float64(i%997)/1000
		lat := 51 + float64(i)/1e6
		switch {
		case isNew && i%100 == 1:
			name += " West"
		case isNew && i%100 == 2:
			continue
		case isNew && i%100 == 3:
			lon += 0.0002
		}
		items = append(items, fmt.Sprintf(template, name, i%40, lon, lat))
	}
	return strings.Join(items, ",\n")
}

func pointCollection(count int, isNew bool) string {
	const feature = `{"type":"Feature","properties":{"name":%q,"seats":%d},"geometry":{"type":"Point","coordinates":[%.6f,%.6f]}}`
	return `{"type":"FeatureCollection","features":[` + points(feature, count, isNew) + "]}"
}

func pointsAsGeoJSON(_ context.Context, dir string, count int) ([]string, error) {
	return writePair(dir, ".geojson", func(isNew bool) string { return pointCollection(count, isNew) })
}

// pointsAsRecords wraps the list in an object, which costs a search of the whole file.
func pointsAsRecords(_ context.Context, dir string, count int) ([]string, error) {
	return writePair(dir, ".json", func(isNew bool) string {
		return `{"stops":[` + points(`{"name":%q,"seats":%d,"lon":%.6f,"lat":%.6f}`, count, isNew) + "]}"
	})
}

// manyColumns changes every column of three features.
func manyColumns(_ context.Context, dir string, count int) ([]string, error) {
	names, err := writePair(dir, ".geojson", func(isNew bool) string {
		var features []string
		for i := range 3 {
			var values strings.Builder
			for column := range count {
				fmt.Fprintf(&values, `,"value_%d":"%d %t"`, column, i*column, isNew)
			}
			features = append(features, fmt.Sprintf(
				`{"type":"Feature","properties":{"name":"%d %t"%s},"geometry":{"type":"Point","coordinates":[7.%[1]d,51]}}`, i, isNew, &values))
		}
		return strings.Join(features, "\n")
	})
	return append(names, "-o", "html"), err
}

// staircase reshapes the outline around the cells of a raster, which the page has to simplify.
func staircase(_ context.Context, dir string, vertices int) ([]string, error) {
	names, err := writePair(dir, ".geojson", func(isNew bool) string {
		var ring strings.Builder
		for step := range vertices / 2 {
			x := 7 + float64(step)/1e5
			y := 51 + float64(step)/1e5
			if isNew && step > vertices/4 {
				y += 0.0003
			}
			fmt.Fprintf(&ring, "[%.14f,%.14f],[%.14f,%.14[2]f],", x, y, x+1e-5)
		}
		return fmt.Sprintf(`{"type":"Feature","id":1,"properties":{"name":"%t"},"geometry":{"type":"Polygon","coordinates":[[%s[7,53],[7,51]]]}}`, isNew, &ring)
	})
	return append(names, "-o", "html"), err
}

// manyTables changes every table of a GeoPackage that GDAL writes.
func manyTables(ctx context.Context, dir string, count int) ([]string, error) {
	sources, err := pointsAsGeoJSON(ctx, dir, 500)
	if err != nil {
		return nil, err
	}
	var names []string
	for _, source := range sources {
		var layers strings.Builder
		for i := range count {
			fmt.Fprintf(&layers, `<OGRVRTLayer name="stops%d"><SrcDataSource relativeToVRT="1">%s</SrcDataSource><SrcLayer>%s</SrcLayer></OGRVRTLayer>`,
				i, source, strings.TrimSuffix(source, ".geojson"))
		}
		stem := filepath.Join(dir, source)
		if err := os.WriteFile(stem+".vrt", []byte("<OGRVRTDataSource>"+layers.String()+"</OGRVRTDataSource>"), 0o600); err != nil {
			return nil, err
		}
		if err := convertWithGDAL(ctx, stem+".gpkg", stem+".vrt"); err != nil {
			return nil, err
		}
		names = append(names, source+".gpkg")
	}
	return names, nil
}

// manyLists writes an old and a new JSON file, each with `count` lists of records. Every list differs between the two.
func manyLists(_ context.Context, dir string, count int) ([]string, error) {
	return writePair(dir, ".json", func(isNew bool) string {
		records := points(`{"name":%q,"seats":%d,"lon":%.6f,"lat":%.6f}`, 50, isNew)
		var lists []string
		for i := range count {
			lists = append(lists, fmt.Sprintf(`"line%d":[%s]`, i, records))
		}
		return "{" + strings.Join(lists, ",") + "}"
	})
}

// manyShapefiles writes two versions of a zip archive with `count` Shapefiles, all of which change. They are copies of
// one Shapefile that GDAL writes.
func manyShapefiles(ctx context.Context, dir string, count int) ([]string, error) {
	sources, err := pointsAsGeoJSON(ctx, dir, 50)
	if err != nil {
		return nil, err
	}
	var names []string
	for _, source := range sources {
		stem := filepath.Join(dir, strings.TrimSuffix(source, ".geojson"))
		if output, err := exec.CommandContext(ctx, "ogr2ogr", stem+".shp", stem+".geojson").CombinedOutput(); err != nil {
			return nil, fmt.Errorf("ogr2ogr: %w: %s", err, output)
		}
		if err := packCopies(stem, count); err != nil {
			return nil, err
		}
		names = append(names, stem+".zip")
	}
	return names, nil
}

// packCopies writes STEM.zip with copies of the Shapefile STEM.shp.
func packCopies(stem string, count int) error {
	var packed bytes.Buffer
	archive := zip.NewWriter(&packed)
	for _, extension := range []string{".shp", ".shx", ".dbf", ".prj"} {
		content, err := os.ReadFile(stem + extension)
		if err != nil {
			return err
		}
		for i := range count {
			member, err := archive.Create(fmt.Sprint("line", i, extension))
			if err != nil {
				return err
			}
			if _, err := member.Write(content); err != nil {
				return err
			}
		}
	}
	if err := archive.Close(); err != nil {
		return err
	}
	return os.WriteFile(stem+".zip", packed.Bytes(), 0o600)
}

// manyFiles changes every file of a repository. They are small, so that they are also judged together.
func manyFiles(ctx context.Context, dir string, count int) ([]string, error) {
	for _, isNew := range []bool{false, true} {
		for i := range count {
			if err := os.WriteFile(filepath.Join(dir, fmt.Sprint(i, ".geojson")), []byte(pointCollection(2, isNew)), 0o600); err != nil {
				return nil, err
			}
		}
		for _, args := range []string{"init -q", "add -A", "-c user.name=bench -c user.email=bench@example.org commit -qm Export"} {
			command := exec.CommandContext(ctx, "git", strings.Fields(args)...)
			command.Dir = dir
			if output, err := command.CombinedOutput(); err != nil {
				return nil, fmt.Errorf("git %s: %w: %s", args, err, output)
			}
		}
	}
	return []string{"--from", "HEAD~1"}, nil
}
