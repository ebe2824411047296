package indexed

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

const cities = `{
  "type": "FeatureCollection",
  "features": [
    {"type": "Feature", "id": 1, "geometry": {"type": "Point", "coordinates": [2.35, 48.86]},
     "properties": {"name": "Paris", "population": 2100000, "capital": true, "founded": "0250-01-01", "area": 105.4}},
    {"type": "Feature", "id": 2, "geometry": {"type": "Point", "coordinates": [179.0, -17.0, 12]},
     "properties": {"name": "Suva \"west\"", "population": 93000, "capital": false, "founded": "1882-05-01", "area": 26}},
    {"type": "Feature", "id": 3, "geometry": {"type": "Point", "coordinates": [-179.5, -16.5]},
     "properties": {"name": "Su\u0076a <&> east", "population": null, "capital": true, "founded": "1900-05-01", "area": 1.5}},
    {"type": "Feature", "id": 4, "geometry": null,
     "properties": {"name": "Nowhere", "population": 0, "capital": false, "founded": null, "area": 0}}
  ]
}`

func testDriver(t *testing.T, files map[string]string) (*Driver, string) {
	t.Helper()
	directory := filepath.Join(t.TempDir(), "data")
	for name, content := range files {
		path := filepath.Join(directory, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	d, err := New(Config{DataDirectory: directory, Logger: slog.New(slog.DiscardHandler), RefreshInterval: time.Nanosecond})
	if err != nil {
		t.Fatal(err)
	}
	return d, directory
}

func open(t *testing.T, d *Driver, connection string) registry.Source {
	t.Helper()
	s, err := d.Open(t.Context(), registry.Spec{ID: "files", Type: "GeoJSON", ConnectionString: connection})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestOpenSpellings(t *testing.T) {
	d, _ := testDriver(t, map[string]string{"cities.geojson": cities, "a/b c.geojson": cities, "a=b.geojson": cities, "datasource=osm/x.geojson": cities})
	for _, connection := range []string{
		"cities.geojson", " cities.geojson ", "./cities.geojson", "File=cities.geojson", "file = cities.geojson;",
		"Data Source=cities.geojson;Mode=ReadOnly", "a=b.geojson", "datasource=osm/x.geojson", `Filename="cities.geojson"`,
		"a/b c.geojson", "a/../cities.geojson",
	} {
		if _, err := d.Open(t.Context(), registry.Spec{ConnectionString: connection}); err != nil {
			t.Errorf("%q: %v", connection, err)
		}
	}
}

// Nothing outside the data directory is read, neither by path nor through links.
func TestOpenNeverLeavesTheDataDirectory(t *testing.T) {
	d, directory := testDriver(t, map[string]string{"cities.geojson": cities, "sub/x.geojson": cities})
	outside := filepath.Join(filepath.Dir(directory), "secret.geojson")
	if err := os.WriteFile(outside, []byte(cities), 0o600); err != nil {
		t.Fatal(err)
	}
	for link, to := range map[string]string{
		"absolute.geojson": outside, "relative.geojson": "../secret.geojson", "up": "..", "sub/up": "../..",
		"inside.geojson": "cities.geojson",
	} {
		if err := os.Symlink(to, filepath.Join(directory, link)); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := d.Open(t.Context(), registry.Spec{ConnectionString: "inside.geojson"}); err != nil {
		t.Errorf("a link inside the directory: %v", err)
	}
	for _, connection := range []string{
		"", "File=", ".", "..", "../secret.geojson", "sub/../../secret.geojson", outside, "File=" + outside,
		"file://" + outside, "absolute.geojson", "relative.geojson", "up/secret.geojson", "sub/up/secret.geojson",
		"missing.geojson", "sub", "cities.geojson/x", "cities.geojson\x00.png",
	} {
		s, err := d.Open(t.Context(), registry.Spec{ConnectionString: connection})
		if err == nil {
			t.Errorf("%q was opened: %v", connection, s)
			continue
		}
		if !errors.Is(err, registry.ErrConnectionString) && !errors.Is(err, geo.ErrUnavailable) {
			t.Errorf("%q: %v wraps no sentinel", connection, err)
		}
	}
}

// Opening a pipe would block.
func TestOpenRefusesPipes(t *testing.T) {
	d, directory := testDriver(t, map[string]string{"cities.geojson": cities})
	if err := syscall.Mkfifo(filepath.Join(directory, "pipe"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := d.Open(t.Context(), registry.Spec{ConnectionString: "pipe"}); err == nil || !strings.Contains(err.Error(), "regular") {
		t.Errorf("err = %v", err)
	}
}

func TestOpenReasons(t *testing.T) {
	d, directory := testDriver(t, map[string]string{"broken.geojson": "{\n  \"type\": oops}", "big.geojson": cities})
	d.config.MaxFileBytes = 100
	for connection, want := range map[string]string{
		"gone.geojson":   `file "gone.geojson": it does not exist`,
		"broken.geojson": `file "broken.geojson": not a GeoJSON FeatureCollection: line 2, column 11`,
		"big.geojson":    "too large",
		"/etc/passwd":    "must be relative",
	} {
		_, err := d.Open(t.Context(), registry.Spec{ConnectionString: connection})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", connection, err, want)
		}
	}
	if err := os.RemoveAll(directory); err != nil {
		t.Fatal(err)
	}
	if _, err := d.Open(t.Context(), registry.Spec{ConnectionString: "x"}); err == nil || !strings.Contains(err.Error(), directory) {
		t.Errorf("err = %v", err)
	}
}

// A changed file is served. If the file breaks or vanishes, the old data are still served, and the
// checks report the problem.
func TestRefresh(t *testing.T) {
	d, directory := testDriver(t, map[string]string{"cities.geojson": cities})
	s := open(t, d, "cities.geojson")
	path := filepath.Join(directory, "cities.geojson")
	layer := &model.Layer{ID: "cities"}
	before, _ := s.Version(t.Context())

	write := func(content string) {
		t.Helper()
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write(strings.Replace(cities, "Paris", "Lutetia", 1))
	if _, err := s.Check(t.Context(), layer); err != nil {
		t.Fatal(err)
	}
	after, _ := s.Version(t.Context())
	if got := collect(t, s, layer, geo.Query{Limit: 1}); after == before || !strings.Contains(got[0], "Lutetia") {
		t.Errorf("version %s to %s, %s", before, after, got)
	}
	write("{broken")
	if got := collect(t, s, layer, geo.Query{Limit: 1}); !strings.Contains(got[0], "Lutetia") {
		t.Errorf("a broken file changed the answer: %s", got)
	}
	for range 2 {
		if _, err := s.Check(t.Context(), layer); !errors.Is(err, geo.ErrUnavailable) {
			t.Errorf("broken: %v", err)
		}
	}
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Check(t.Context(), layer); err == nil || !strings.Contains(err.Error(), "does not exist") {
		t.Errorf("vanished: %v", err)
	}
	if got := collect(t, s, layer, geo.Query{Limit: 1}); len(got) != 1 {
		t.Error("a vanished file is not served on")
	}
	write(cities)
	if _, err := s.Check(t.Context(), layer); err != nil {
		t.Errorf("back: %v", err)
	}
}

func TestConfigValidate(t *testing.T) {
	logger := slog.New(slog.DiscardHandler)
	for name, bad := range map[string]Config{
		"directory": {Logger: logger}, "logger": {DataDirectory: "x"},
		"size":    {DataDirectory: "x", Logger: logger, MaxFileBytes: 1 << 32},
		"refresh": {DataDirectory: "x", Logger: logger, RefreshInterval: -1},
	} {
		if _, err := New(bad); !errors.Is(err, errConfig) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// The extent of a layer and the width of its numbers change with the file.
func TestExtentAndWidths(t *testing.T) {
	d, directory := testDriver(t, map[string]string{"cities.geojson": cities})
	s := open(t, d, "cities.geojson")
	layer := &model.Layer{ID: "cities"}
	look := func() (geo.BBox, *geo.Description) {
		t.Helper()
		box, err := s.(registry.Bounded).Extent(t.Context(), layer)
		description, describeErr := s.(registry.Describer).Describe(t.Context(), layer)
		if err != nil || describeErr != nil || box == nil {
			t.Fatal(box, err, describeErr)
		}
		return *box, description
	}
	box, description := look()
	if want := (geo.BBox{MinX: 2.35, MinY: -17, MaxX: 180.5, MaxY: 48.86, SRID: 4326}); box != want || description.Bits["population"] != 32 {
		t.Errorf("%v, %v bits", box, description.Bits)
	}
	for number, want := range map[string]int{"2147483647": 32, "-2147483649": 53, "5000000000": 53, "9007199254740993": 64, "99999999999999999999": 64} {
		changed := strings.NewReplacer("2.35", "-190", "2100000", number).Replace(cities)
		if err := os.WriteFile(filepath.Join(directory, "cities.geojson"), []byte(changed), 0o600); err != nil {
			t.Fatal(err)
		}
		box, description = look()
		if box.MinX != 170 || description.Bits["population"] != want {
			t.Errorf("%s: %v, %v bits", number, box, description.Bits)
		}
	}
}

const twoTowns = `{"type":"FeatureCollection","features":[
{"type":"Feature","id":1,"geometry":{"type":"Point","coordinates":[7,51]},"properties":{"name":"open"}},
{"type":"Feature","id":2,"geometry":{"type":"Point","coordinates":[8,52]},"properties":{"name":"secret"}}]}`

// A file that came with a commit is served only as long as it is that file.
func TestCommittedFilesAreWhatWasCommitted(t *testing.T) {
	dir := t.TempDir()
	sum := sha256.Sum256([]byte(twoTowns))
	file := model.DataFile{Path: "data/towns.geojson", SHA256: hex.EncodeToString(sum[:]), Size: int64(len(twoTowns))}
	open := func(repository string) (registry.Source, error) {
		t.Helper()
		driver, err := New(Config{DataDirectory: t.TempDir(), RepositoryDirectory: repository, Logger: slog.New(slog.DiscardHandler)})
		if err != nil {
			t.Fatal(err)
		}
		return driver.Open(t.Context(), registry.Spec{Data: file})
	}
	write := func(content string) {
		t.Helper()
		if err := os.WriteFile(filepath.Join(dir, file.SHA256), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write(twoTowns)
	if _, err := open(""); !errors.Is(err, geo.ErrUnavailable) || !strings.Contains(err.Error(), "not available here") {
		t.Errorf("without a folder for such files: %v", err)
	}
	source, err := open(dir)
	if err != nil {
		t.Fatal(err)
	}
	layer := &model.Layer{ID: "towns"}
	where, err := cql.ParseText("name <> 'secret'", cql.Schema{Properties: []model.Property{{Name: "name", Type: "string"}}, EPSG: geo.WGS84})
	if err != nil {
		t.Fatal(err)
	}
	for id, hidden := range map[string]bool{"1": false, "2": true, "3": true} {
		if feature, err := source.(registry.Selector).Select(t.Context(), layer, id, where, geo.CRS{}); errors.Is(err, geo.ErrFeatureNotFound) != hidden {
			t.Errorf("feature %s: %s, %v", id, feature, err)
		}
	}
	write(strings.ReplaceAll(twoTowns, "secret", "public"))
	if _, err := open(dir); !errors.Is(err, geo.ErrUnavailable) || !strings.Contains(err.Error(), "was changed") {
		t.Errorf("a file that was changed: %v", err)
	}
}

// Half a file from a commit is named by its path there, not by its name on the node's disk.
func TestCommittedFileThatIsNoGeoJSON(t *testing.T) {
	dir := t.TempDir()
	half := twoTowns[:40]
	file := model.DataFile{Path: "data/towns.geojson", SHA256: fmt.Sprintf("%x", sha256.Sum256([]byte(half))), Size: int64(len(half))}
	if err := os.WriteFile(filepath.Join(dir, file.SHA256), []byte(half), 0o600); err != nil {
		t.Fatal(err)
	}
	driver, err := New(Config{DataDirectory: t.TempDir(), RepositoryDirectory: dir, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	_, err = driver.Open(t.Context(), registry.Spec{Data: file})
	if want := "data/towns.geojson: data source unavailable: not a GeoJSON FeatureCollection"; err == nil || !strings.HasPrefix(err.Error(), want) {
		t.Errorf("%v, want %s", err, want)
	}
}

func TestSettingsAndNamesOfFiles(t *testing.T) {
	if _, err := New(Config{DataDirectory: "data", Logger: slog.New(slog.DiscardHandler), MaxFileBytes: -1}); !errors.Is(err, errConfig) {
		t.Errorf("a negative size: %v", err)
	}
	d, _ := testDriver(t, nil)
	for connection, want := range map[string]string{"File=": "it names no file", "towns.geojson\x00.png": "the path holds a NUL byte"} {
		if _, err := d.Open(t.Context(), registry.Spec{ConnectionString: connection}); err == nil || !strings.HasSuffix(err.Error(), want) {
			t.Errorf("%q: %v", connection, err)
		}
	}
}
