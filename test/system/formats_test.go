//go:build system

package system

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/test/lib/seed"
)

var formatSeeds = flag.Uint64("format-seeds", 6, "how many random layers GDAL converts into each format")

type jsonObject = map[string]any

// GDAL writes a random layer in each format, in several systems and encodings. Every reader has to give back the layer.
func TestFormatsGiveTheSameFeatures(t *testing.T) {
	t.Parallel()
	seed.LogCommand(t)
	for seed := range *formatSeeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			dir := t.TempDir()
			want := randomFeatures(seed)
			original := filepath.Join(dir, "original.geojson")
			text, err := json.Marshal(jsonObject{"type": "FeatureCollection", "features": want})
			must(t, errors.Join(err, os.WriteFile(original, text, 0o600)))
			srid := []int{4326, 2249, 32619, 3857, 26986}[seed%5] // 2249 is in feet
			csv := "-lco GEOMETRY=" + map[bool]string{true: "AS_XY", false: "AS_WKT"}[seed%6 == 0] + " -lco SEPARATOR=" + []string{"COMMA", "SEMICOLON", "TAB"}[seed%3]
			for _, format := range []struct{ kind, files, options string }{
				{model.TypeGeoJSON, "a.geojson", ""},
				{model.TypeCSV, "a.csv", csv},
				{model.TypeShapefile, "a.shp a.dbf a.prj a.shx", "-lco ENCODING=UTF-8"}, // without its .cpg
				{model.TypeShapefile, "a.shp.zip", "-lco ENCODING=CP1250"},
				{model.TypeGeoPackage, "a.gpkg", ""},
			} {
				names := strings.Fields(format.files)
				ogr2ogr(t, filepath.Join(dir, names[0]), original, strings.Fields(fmt.Sprint(format.options, " -t_srs EPSG:", srid))...)
				got := importedFeatures(t, dir, format.kind, names, map[string]int{model.TypeCSV: srid}[format.kind])
				if len(got) != len(want) {
					t.Fatalf("%s has %d of %d features", names[0], len(got), len(want))
				}
				for i := range want {
					if !cmp.Equal(want[i], got[i], cmpopts.EquateApprox(0, 1e-7)) {
						t.Fatalf("%s in EPSG:%d, feature %d:\n got %v\nwant %v", names[0], srid, i, got[i], want[i])
					}
				}
			}
		})
	}
}

func ogr2ogr(t *testing.T, to, from string, options ...string) {
	t.Helper()
	if out, err := exec.CommandContext(t.Context(), "ogr2ogr", append(options, to, from)...).CombinedOutput(); err != nil {
		t.Fatalf("ogr2ogr: %v: %s", err, out)
	}
}

func importedFeatures(t *testing.T, dir, kind string, names []string, srid int) (features []jsonObject) {
	t.Helper()
	source := model.DataSource{Type: kind, Dialect: model.NewestDialect}
	for _, name := range names {
		content, err := os.ReadFile(filepath.Join(dir, name))
		must(t, err)
		source.Files = append(source.Files, model.DataFile{Path: name, SHA256: fmt.Sprintf("%x", sha256.Sum256(content)), Size: int64(len(content))})
	}
	cache := dataset.NewCache(dataset.Config{Locate: func(f model.DataFile) string { return filepath.Join(dir, f.Path) }})
	defer cache.Close()
	x, err := cache.Open(t.Context(), dataset.SpecOf(source, &model.Layer{SRID: srid}))
	must(t, err)
	defer x.Close()
	for i := range x.Len() {
		var properties jsonObject
		var geometry any
		must(t, json.Unmarshal(x.Properties(i), &properties))
		if len(x.Geometry(i)) > 0 {
			must(t, json.Unmarshal(x.Geometry(i), &geometry))
		}
		maps.DeleteFunc(properties, func(name string, _ any) bool { return name == "fid" || name == "X" || name == "Y" }) // GDAL adds them
		features = append(features, jsonObject{"type": "Feature", "properties": properties, "geometry": geometry})
	}
	return features
}

// randomFeatures returns points, lines or areas in Massachusetts, as encoding/json would decode them. Odd seeds have heights.
func randomFeatures(seed uint64) (features []jsonObject) {
	random := rand.New(rand.NewPCG(seed, 1))
	kind := seed / 2 % 3
	height := 7.0
	ring := func(x, y, radius, direction float64) (positions []any) {
		corners := 5 + random.IntN(9)
		for i := range corners {
			sin, cos := math.Sincos(direction * 2 * math.Pi * float64(i) / float64(corners))
			if kind != 2 { // GDAL writes the holes of an area that is not level as outer rings
				height = float64(random.IntN(900))
			}
			positions = append(positions, []any{x + radius*cos, y + radius*sin, height}[:2+seed%2])
		}
		return append(positions, positions[0])
	}
	for i := range 40 {
		x := -72 + random.Float64()
		y := 42 + random.Float64()/2
		count := 1 + random.IntN(3)
		if kind == 0 { // a Shapefile cannot mix points and multipoints
			count = 1 + int(seed%2)
		}
		var parts []any
		for radius := 0.1; len(parts) < count; radius /= 4 { // each area is an island in the lake of the previous one
			outer := ring(x, y, radius, 1)
			parts = append(parts, []any{outer[0], outer[1:], []any{outer, ring(x, y, radius/2, -1)}}[kind])
		}
		name := []string{"Point", "LineString", "Polygon"}[kind]
		geometry := jsonObject{"type": name, "coordinates": parts[0]}
		if count > 1 {
			geometry = jsonObject{"type": "Multi" + name, "coordinates": parts}
		}
		words := []string{"Łódź", `"a"`, "b,c;d", "e\tf", "g\nh", `\`, "NA", "<&>"}
		properties := jsonObject{
			"name": words[random.IntN(len(words))] + " " + words[random.IntN(len(words))], "zip": fmt.Sprintf("%05d", random.IntN(20000)),
			"count": float64(random.Int64N(1e12) - 1e11), "größe": float64(random.IntN(1e6))/1e3 - 100,
			"day": time.Unix(random.Int64N(2e9), 0).UTC().Format(time.DateOnly),
		}
		properties[slices.Sorted(maps.Keys(properties))[random.IntN(len(properties))]] = nil
		features = append(features, jsonObject{"type": "Feature", "properties": properties, "geometry": geometry})
		if i%10 == 9 {
			features[i]["geometry"] = nil
		}
	}
	return features
}
