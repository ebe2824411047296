//go:build system && slow

package editions

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/pages"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
)

// table is the content of a file, as an independent reader (Apache Arrow or GDAL) prints it.
type table struct {
	Geo struct {
		Version       string
		PrimaryColumn string `json:"primary_column"`
		Columns       map[string]map[string]any
	}
	Columns []column
}

type column struct {
	Name, Type string
	Optional   bool
	Values     []any
}

func (t table) column(name string) *column {
	if i := slices.IndexFunc(t.Columns, func(c column) bool { return c.Name == name }); i >= 0 {
		return &t.Columns[i]
	}
	return nil
}

// readTable runs a program that prints the content of a file as JSON, and decodes its output.
func readTable(t *testing.T, program string, args ...string) (read table) {
	t.Helper()
	command := exec.CommandContext(t.Context(), program, args...)
	var complaints bytes.Buffer
	command.Stderr = &complaints
	out, err := command.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", command, err, &complaints)
	}
	decoder := json.NewDecoder(bytes.NewReader(out))
	decoder.UseNumber() // integers can have more digits than a float
	if err := decoder.Decode(&read); err != nil {
		t.Fatal(err)
	}
	return read
}

// ownFiles returns the input files that the test always uses, by name. They cover every type of column and geometry,
// and features with integer ids, string ids and no ids.
func ownFiles() map[string]string {
	collection := func(features ...string) string {
		return `{"type":"FeatureCollection","features":[{"type":"Feature",` + strings.Join(features, `},{"type":"Feature",`) + "}]}"
	}
	return map[string]string{
		"values.geojson": collection(
			`"id":7,"geometry":{"type":"Point","coordinates":[139.6917,35.6895]},"properties":{"name":"東京 \"1\"","count":9007199254740993,`+
				`"share":0.1,"open":true,"day":"1850-12-31","at":"2020-01-02T03:04:05.25+01:00","tags":["a"],"long":12345678901234567891}`,
			`"id":3,"geometry":{"type":"Point","coordinates":[-70.5,-33.4]},"properties":{"name":"","count":-1,"share":3,"open":false,"long":1}`,
			`"id":5,"geometry":null,"properties":{}`),
		"shapes.geojson": collection(
			`"id":"a","properties":{"n":1},"geometry":{"type":"LineString","coordinates":[[1,2,30],[3,4,40]]}`,
			`"id":"b","properties":{"n":2},"geometry":{"type":"Polygon","coordinates":[[[0,0],[9,0],[9,9],[0,0]],[[5,1],[6,2],[6,1],[5,1]]]}`,
			`"id":"c","properties":{"n":3},"geometry":{"type":"MultiPoint","coordinates":[[1,2,3],[4,5,6]]}`,
			`"id":"d","properties":{"n":4},"geometry":{"type":"GeometryCollection","geometries":[{"type":"Point","coordinates":[1,2]}]}`),
		"streets.geojson": collection(
			`"id":1,"properties":{"n":1},"geometry":{"type":"LineString","coordinates":[]}`,
			`"id":2,"properties":{"n":2},"geometry":{"type":"LineString","coordinates":[[1,2],[3,4]]}`),
		"districts.geojson": collection(
			`"properties":{"n":1},"geometry":{"type":"Polygon","coordinates":[[[0,0],[9,0],[9,9],[0,0]]]}`,
			`"properties":{"n":1},"geometry":{"type":"MultiPolygon","coordinates":[[[[10,0],[19,0],[19,9],[10,0]]],[[[20,0],[21,0],[21,1],[20,0]]]]}`),
		"stations.csv": "code,name,lon,lat\nk/1,Harbour,8.5,47.5\nk/2,Pier,9,48\n",
	}
}

// Apache Arrow must read the same ids, values, types and geometries from a layer's Parquet file as GDAL reads from its
// GeoPackage through /vsicurl/. To test further input files, list them in HONUA_TEST_FILES, one on each line. Each path
// may be followed by flags for `honua layer add`.
func TestArrowAndGDALReadTheSameFeatures(t *testing.T) {
	arrow := filepath.Join(t.TempDir(), "geoparquet")
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-C", "../../lib/geoparquet", "-o", arrow).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	c := harness.Start(t, harness.Options{Nodes: 1, Idle: true})
	c.Repo.Git("rm", "-rq", ".")
	commands := []string{"honua init ."}
	for name, content := range ownFiles() {
		c.Repo.Write("own/"+name, content)
		commands = append(commands, "honua layer add own/"+name+" --id own-"+strings.TrimSuffix(name, filepath.Ext(name)))
	}
	for line := range strings.Lines(os.Getenv("HONUA_TEST_FILES")) {
		path, flags, _ := strings.Cut(strings.TrimSpace(line), " ")
		withSidecars := strings.TrimSuffix(path, filepath.Ext(path)) + ".*"
		commands = append(commands, "cp "+withSidecars+" . && honua layer add "+filepath.Base(path)+" "+flags)
	}
	shell := pages.Shell{Dir: c.Repo.Dir, Env: []string{"PATH=" + harness.Programs(t) + ":" + os.Getenv("PATH")}}
	for _, command := range commands {
		if _, err := shell.Run(t, command); err != nil {
			t.Fatal(err)
		}
	}
	n := c.Nodes[0]
	commit := c.Repo.Commit("Publish the files")
	n.Start()
	c.AwaitServed("development", commit)
	layers, err := n.Collections(t.Context(), "development")
	if err != nil || len(layers) < len(commands)-1 {
		t.Fatal(layers, err)
	}
	database := postgres.ForTest(t)
	if err := database.Run(t.Context(), "postgres", "CREATE DATABASE copies TEMPLATE "+postgres.Template); err != nil {
		t.Fatal(err)
	}
	for _, layer := range layers {
		t.Run(layer, func(t *testing.T) {
			at := "http://" + n.HTTP + "/ogc/collections/" + layer + "/files/" + layer
			got, err := harness.Get(t.Context(), at+".parquet")
			path := filepath.Join(t.TempDir(), "layer.parquet")
			if err != nil || os.WriteFile(path, got.Body, 0o600) != nil {
				t.Fatal(err)
			}
			parquet := readTable(t, arrow, path)
			compareTables(t, parquet, readTable(t, "/usr/bin/python3", "testdata/read_layer.py", "/vsicurl/"+at+".gpkg"))
			checkMetadata(t, parquet)
			checkGeoPackage(t, at+".gpkg", database.URL(postgres.Admin, postgres.AdminPassword, "copies"))
			t.Logf("%d features with %d columns", len(parquet.Columns[0].Values), len(parquet.Columns))
		})
	}
}

// checkGeoPackage has GDAL validate a file, load it into PostGIS and edit it.
func checkGeoPackage(t *testing.T, url, database string) {
	got, err := harness.Get(t.Context(), url)
	path := filepath.Join(t.TempDir(), "layer.gpkg")
	if err != nil || os.WriteFile(path, got.Body, 0o600) != nil {
		t.Fatal(err)
	}
	check := exec.CommandContext(t.Context(), "/usr/bin/python3", "testdata/check_geopackage.py", path, database)
	if out, err := check.CombinedOutput(); err != nil {
		t.Errorf("%v\n%.2000s", err, out)
	}
}

// compareTables compares the columns of two files, whatever the order of their rows.
func compareTables(t *testing.T, parquet, geoPackage table) {
	// Honua writes integer feature ids to the GeoPackage's fid column. Ids of other types go to an extra column after
	// the properties, even if that duplicates a property. The extra column is the sixth from the end, because
	// read_layer.py appends the geometry and four bbox columns.
	fid := geoPackage.Columns[0]
	last := geoPackage.Columns[len(geoPackage.Columns)-6]
	matched := map[string]bool{fid.Name: true, last.Name: last.Name == "id" || last.Name == "id_2"}
	var others []column
	for i, c := range parquet.Columns {
		other := geoPackage.column(c.Name)
		if other == nil && i == 0 {
			other = &fid
		}
		if other == nil || other.Type != c.Type {
			t.Fatalf("the column %s is %s, and in the GeoPackage %.200v", c.Name, c.Type, other)
		}
		matched[other.Name] = true
		others = append(others, column{Name: c.Name, Type: c.Type, Values: other.Values})
	}
	for _, c := range geoPackage.Columns {
		if !matched[c.Name] {
			t.Errorf("only the GeoPackage has the column %s", c.Name)
		}
	}
	rows := rowsAsText(parquet.Columns)
	if diff := cmp.Diff(rowsAsText(others), rows); diff != "" || len(rows) == 0 {
		t.Errorf("%d rows (-GeoPackage +Parquet):\n%.2000s", len(rows), diff)
	}
}

func rowsAsText(columns []column) []string {
	rows := make([]string, len(columns[0].Values))
	for _, c := range columns {
		for i, value := range c.Values {
			if c.Type == "number" && isNumber(value) { // Python writes 3.0 where Go writes 3
				value = number(value)
			}
			rows[i] += fmt.Sprintf("%s=%#v ", c.Name, value)
		}
	}
	slices.Sort(rows)
	return rows
}

// isNumber is false for null, and for the strings "+Inf" and "-Inf" in the box of an empty geometry.
func isNumber(value any) bool {
	_, ok := value.(json.Number)
	return ok
}

func number(value any) float64 {
	parsed, _ := value.(json.Number).Float64()
	return parsed
}

// checkMetadata checks that the file's metadata conform to GeoParquet 1.1.0, and agree with the rows of the file.
func checkMetadata(t *testing.T, file table) {
	primary := file.column(file.Geo.PrimaryColumn)
	if file.Geo.Version != "1.1.0" || len(file.Geo.Columns) != 1 || primary == nil || primary.Type != "binary" {
		t.Fatalf("the metadata are %+v", file.Geo)
	}
	names := []string{"", "Point", "LineString", "Polygon", "MultiPoint", "MultiLineString", "MultiPolygon", "GeometryCollection"}
	var types []any
	for _, value := range primary.Values {
		if value == nil {
			continue
		}
		wkb, _ := hex.DecodeString(value.(string))
		code := binary.LittleEndian.Uint32(wkb[1:])
		if name := names[code%1000] + []string{"", " Z"}[code/1000]; !slices.Contains(types, any(name)) {
			types = append(types, name)
		}
	}
	covering := map[string]any{}
	var extent []float64
	for i, side := range []string{"xmin", "ymin", "xmax", "ymax"} {
		covering[side] = []any{"bbox", side}
		c := file.Columns[len(file.Columns)-4+i]
		extreme := math.Inf(1)
		pick := math.Min
		if i >= 2 {
			extreme = math.Inf(-1)
			pick = math.Max
		}
		for _, value := range c.Values {
			if isNumber(value) {
				extreme = pick(extreme, number(value))
			}
		}
		if c.Name != "bbox."+side || c.Optional != primary.Optional {
			t.Errorf("the column of %s is %s, and optional is %t", side, c.Name, c.Optional)
		}
		extent = append(extent, extreme)
	}
	// The metadata must omit crs and edges, which then default to CRS84 and planar.
	want := map[string]any{"encoding": "WKB", "geometry_types": types, "covering": map[string]any{"bbox": covering}}
	// A bbox that crosses the antimeridian is omitted. That is only possible if the features span more than 180° of longitude.
	stated, _ := file.Geo.Columns[primary.Name]["bbox"].([]any)
	if stated != nil || extent[2]-extent[0] <= 180 {
		want["bbox"] = stated
		if !slices.EqualFunc(stated, extent, func(a any, b float64) bool { return number(a) == b }) {
			t.Errorf("the features reach %v, and the metadata state %v", extent, stated)
		}
	}
	inAnyOrder := cmp.FilterPath(
		func(p cmp.Path) bool { return strings.Contains(p.GoString(), "geometry_types") },
		cmpopts.SortSlices(func(a, b any) bool { return fmt.Sprint(a) < fmt.Sprint(b) }))
	if diff := cmp.Diff(want, file.Geo.Columns[primary.Name], inAnyOrder); diff != "" {
		t.Error(diff)
	}
}
