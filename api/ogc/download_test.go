package ogc

import (
	"bytes"
	"compress/gzip"
	"context"
	"database/sql"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

// A CSV file has all selected features in the requested order, not only those of one page.
func TestDownloadAsCSV(t *testing.T) {
	b := townBench(t, nil)
	for query, want := range map[string]int{"f=csv": 100, "f=csv&limit=3": 3, "f=csv&port=true&sortby=-size": 50, "f=csv&filter=size<50": 5, "f=csv&offset=90": 10} {
		got := b.get("/ogc/collections/towns/items?" + query)
		rows, err := csv.NewReader(strings.NewReader(string(got.body))).ReadAll()
		if err != nil || len(rows) != want+1 || got.Header.Get("Content-Type") != typeCSV || got.Header.Get("Content-Disposition") != "attachment; filename=towns.csv" {
			t.Fatalf("%s: %s %v, %d rows, %v", query, got.Status, got.Header, len(rows), err)
		}
		if head := strings.Join(rows[0], " "); head != "id name mark size share port founded uid extra longitude latitude WKT" {
			t.Error(head)
		}
		if strings.Contains(query, "sortby") && rows[1][3] != "980" {
			t.Errorf("%s begins with %v", query, rows[1])
		}
	}
	if got := b.get("/ogc/collections/towns/items?limit=1", "Accept", "text/csv"); got.Header.Get("Content-Type") != typeCSV {
		t.Errorf("%v", got.Header)
	}
	const browser = "text/html,application/xhtml+xml,*/*;q=0.8"
	if got := b.get("/ogc/collections/towns/items?f=csv", "Accept", browser); !strings.HasPrefix(string(got.body), "\ufeffid,") {
		t.Error("Excel would take a browser's download for another encoding")
	}
}

// A layer that is downloaded as a GeoPackage and served again has the same values, types and geometries.
func TestDownloadAsGeoPackage(t *testing.T) {
	s := newSuite(t, geoJSONWorld)
	want := map[string]featurePage{}
	for _, id := range []string{"towns", "places"} {
		want[id] = decode[featurePage](t, s.get("/ogc/collections/"+id+"/items?limit=1000"))
		got := s.get("/ogc/collections/" + id + "/items?f=gpkg")
		if got.StatusCode != http.StatusOK || got.Header.Get("Content-Type") != typeGeoPackage {
			t.Fatalf("%s: %s %s", id, got.Status, got.body)
		}
		s.write(id+".gpkg", string(got.body))
	}
	m := townModel()
	m.DataSources = nil
	layers := m.Services[0].Layers[:0]
	for id, properties := range map[string][]model.Property{
		"towns": townModel().Services[0].Layers[0].Properties, "places": {{Name: "kind", Type: "string"}, {Name: "seen", Type: "datetime"}},
	} {
		m.DataSources = append(m.DataSources, model.DataSource{ID: id, Type: "GeoPackage", ConnectionString: id + ".gpkg"})
		layers = append(layers, model.Layer{ID: id, DataSource: id, Service: "gis-service", Table: id, GeometryColumn: "geom", SRID: 4326, Properties: properties})
	}
	m.Services[0].Layers = layers
	s.activate("digest-2", m)
	for id, before := range want {
		after := decode[featurePage](t, s.get("/ogc/collections/"+id+"/items?limit=1000"))
		for i := range before.Features {
			if id == "places" { // GeoPackage stores only milliseconds
				if seen, _ := after.Features[i].Properties["seen"].(string); seen != "" {
					after.Features[i].Properties["seen"] = strings.Replace(seen, ".000Z", "Z", 1)
				}
			}
		}
		if diff := cmp.Diff(before.Features, after.Features); diff != "" {
			t.Errorf("%s: %s", id, diff)
		}
	}
}

func TestDownloadsAreBounded(t *testing.T) {
	for want, change := range map[string]func(*Config){
		"more than 0 MiB": func(c *Config) { c.DownloadBytes = 1000 }, "within 1ns": func(c *Config) { c.DownloadTime = 1 },
	} {
		scratch := t.TempDir()
		b := townBench(t, func(c *Config) { c.Scratch = filepath.Join(scratch, "new"); change(c) })
		for _, f := range []string{"csv", "gpkg", "geojson-file"} {
			if want != "within 1ns" && f == "gpkg" {
				continue // an empty GeoPackage is larger than the limit already
			}
			got := b.get("/ogc/collections/towns/items?f=" + f)
			if got.StatusCode != http.StatusBadRequest || !strings.Contains(string(got.body), want) || got.Header.Get("Content-Disposition") != "" {
				t.Errorf("%s: %s %s", f, got.Status, got.body)
			}
		}
		if left, err := os.ReadDir(filepath.Join(scratch, "new")); err != nil || len(left) > 0 {
			t.Errorf("%v is left, %v", left, err)
		}
	}
}

// Downloads leave the last room of a disk to the Raft log. That is no fault of the request, so the client may try again.
func TestDownloadsOnADiskWithLittleRoom(t *testing.T) {
	var free atomic.Int64
	b := newBench(t, func(c *Config) { c.FreeBytes = free.Load })
	b.write("towns.geojson", towns(100, strings.Repeat("a", 20_000)))
	b.activate("digest-1", townModel())
	const all = "/ogc/collections/towns/items?f=csv"
	if got := b.get(all); got.StatusCode != http.StatusServiceUnavailable || got.Header.Get("Retry-After") == "" || got.Header.Get("Content-Disposition") != "" {
		t.Errorf("2 MB on a full disk: %s %v", got.Status, got.Header)
	}
	if got := b.get(all + "&limit=3"); got.StatusCode != http.StatusOK {
		t.Errorf("60 KB on a full disk: %s", got.Status)
	}
	free.Store(1 << 40)
	if got := b.get(all); got.StatusCode != http.StatusOK || len(got.body) < 2_000_000 {
		t.Errorf("with room: %s, %d bytes", got.Status, len(got.body))
	}
}

// New deletes the unfinished downloads of an earlier process, and nothing else.
func TestLeftDownloadsAreRemoved(t *testing.T) {
	scratch := t.TempDir()
	for _, name := range []string{downloadName + "1", "other"} {
		if err := os.Mkdir(filepath.Join(scratch, name), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	townBench(t, func(c *Config) { c.Scratch = scratch })
	if left, err := os.ReadDir(scratch); err != nil || len(left) != 1 || left[0].Name() != "other" {
		t.Errorf("%v, %v", left, err)
	}
}

// I31: a download must be a single query, because the data could change between two queries.
func TestDownloadIsOneQuery(t *testing.T) {
	for _, file := range []bool{true, false} {
		queries := 0
		h := scriptedHandler(t, scripted{failAfter: -1, file: file, queries: &queries})
		h.config.Scratch = t.TempDir()
		recorder := httptest.NewRecorder()
		h.ServeHTTP(recorder, httptest.NewRequest(http.MethodGet, "/ogc/collections/towns/items?f=csv&limit=25000", nil))
		if lines := strings.Count(recorder.Body.String(), "\n"); lines != 25_001 || queries != 1 {
			t.Errorf("file %t: %d lines from %d queries", file, lines, queries)
		}
	}
}

// I31: when the data source loses its database snapshot and the download restarts, the file must keep no rows of the failed attempt.
func TestDownloadStartsAgainAfterALostSnapshot(t *testing.T) {
	h := townBench(t, nil).handler
	for losses, wantErr := range map[int]error{maxRestarts: nil, maxRestarts + 1: geo.ErrRestart} {
		attempts := 0
		job := fileJob{format: downloadFormats[0], read: func(_ context.Context, emit func([]byte) error) error {
			attempts++
			if err := emit(fmt.Appendf(nil, `{"id":%d}`, attempts)); err != nil || attempts > losses {
				return err
			}
			return geo.ErrRestart
		}}
		path := filepath.Join(t.TempDir(), "file")
		err := h.writeFile(t.Context(), job, path, 1<<20)
		content, _ := os.ReadFile(path)
		if !errors.Is(err, wantErr) || string(content) != "id,WKT\n3,\n" {
			t.Errorf("%d losses: %q, %v", losses, content, err)
		}
	}
}

func TestTextDownloadsAreCompressed(t *testing.T) {
	b := townBench(t, nil)
	for _, f := range []string{"csv", "geojson-file"} {
		path := "/ogc/collections/towns/items?f=" + f
		plain := b.get(path)
		zipped := b.get(path, "Accept-Encoding", "gzip")
		reader, err := gzip.NewReader(bytes.NewReader(zipped.body))
		if err != nil {
			t.Fatal(f, err)
		}
		unzipped, err := io.ReadAll(reader)
		if err != nil || !bytes.Equal(unzipped, plain.body) || zipped.Header.Get("Content-Encoding") != "gzip" {
			t.Errorf("%s: %d bytes instead of %d, %v, %v", f, len(unzipped), len(plain.body), zipped.Header, err)
		}
	}
	b = townBench(t, func(c *Config) { c.DownloadBytes = 5000 }) // the limit applies to the uncompressed size
	got := b.get("/ogc/collections/towns/items?f=csv", "Accept-Encoding", "gzip")
	if got.StatusCode != http.StatusBadRequest || got.Header.Get("Content-Encoding") != "" {
		t.Errorf("%s %v", got.Status, got.Header)
	}
}

// Features have ids of their own, and some files also have a property of that name. A download has both.
func TestDownloadsKeepIDsAndProperties(t *testing.T) {
	b := townBench(t, nil)
	b.write("towns.geojson", `{"type":"FeatureCollection","features":[
{"type":"Feature","id":11,"properties":{"id":5},"geometry":{"type":"Point","coordinates":[1,2]}},
{"type":"Feature","id":12,"properties":{"id":5},"geometry":{"type":"Point","coordinates":[2,2]}},
{"type":"Feature","id":13,"properties":{"id":null},"geometry":{"type":"Point","coordinates":[3,2]}}]}`)
	m := townModel()
	m.Services[0].Layers[0].Properties = []model.Property{{Name: "id", Type: "integer"}}
	b.activate("digest-2", m)
	if got := b.get("/ogc/collections/towns/items?f=csv"); !strings.HasPrefix(string(got.body), "id_2,id,longitude,latitude,WKT\n11,5,1,2,") {
		t.Errorf("CSV: %s %s", got.Status, got.body)
	}
	got := b.get("/ogc/collections/towns/items?f=gpkg")
	if got.StatusCode != http.StatusOK {
		t.Fatalf("GeoPackage: %s %s", got.Status, got.body)
	}
	file := filepath.Join(t.TempDir(), "towns.gpkg")
	if err := os.WriteFile(file, got.body, 0o600); err != nil {
		t.Fatal(err)
	}
	db, err := sql.Open("sqlite", file)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = db.Close() }()
	var rows string
	if err := db.QueryRowContext(t.Context(), "SELECT group_concat(fid || ':' || coalesce(id, 'null'), ' ') FROM towns").Scan(&rows); err != nil || rows != "11:5 12:5 13:null" {
		t.Errorf("GeoPackage: %s, %v", rows, err)
	}
}

// What can never work is not answered "try again in two seconds".
func TestDownloadsThatCannotWork(t *testing.T) {
	b := townBench(t, nil)
	m := townModel()
	layer := &m.Services[0].Layers[0]
	for i := range 2000 {
		layer.Properties = append(layer.Properties, model.Property{Name: fmt.Sprint("p", i), Type: "string"})
	}
	b.activate("digest-2", m)
	if got := b.get("/ogc/collections/towns/items?f=gpkg"); got.StatusCode != http.StatusBadRequest || got.Header.Get("Retry-After") != "" || !strings.Contains(string(got.body), "f=csv") {
		t.Errorf("too many columns: %s %v %s", got.Status, got.Header, got.body)
	}
}

// Whoever asks only for the headers of a download gets them without a file being made.
func TestHeadersOfADownload(t *testing.T) {
	h := scriptedHandler(t, scripted{failAfter: 0}) // no feature can be read
	recorder := httptest.NewRecorder()
	h.ServeHTTP(recorder, httptest.NewRequest(http.MethodHead, "/ogc/collections/towns/items?f=csv", nil))
	if recorder.Code != http.StatusOK || !strings.Contains(recorder.Header().Get("Content-Disposition"), "towns.csv") || recorder.Body.Len() > 0 {
		t.Errorf("%d %v %s", recorder.Code, recorder.Header(), recorder.Body)
	}
}

// failing is a writer whose disk is full.
type failing struct{}

var errFull = errors.New("no space left on device")

func (failing) Add(context.Context, []byte) error { return errFull }

func (failing) Close(context.Context) error { return nil }

// An error of this node's disk is not one of the data source.
func TestDownloadsThatCannotBeWritten(t *testing.T) {
	job := fileJob{read: func(_ context.Context, emit func([]byte) error) error { return emit([]byte("{}")) }}
	if err := job.fill(t.Context(), failing{}); !errors.Is(err, errWriting) || !errors.Is(err, errFull) {
		t.Error(err)
	}
}

func TestDownloadAsGeoJSON(t *testing.T) {
	b := townBench(t, nil)
	model := townModel()
	model.Settings.Ogc.MaxLimit = 20
	b.activate("digest-2", model)
	type file struct {
		CRS      struct{ Properties struct{ Name string } }
		Features []struct {
			Properties map[string]any
			Geometry   struct{ Coordinates []float64 }
		}
	}
	const crs = "crs=http://www.opengis.net/def/crs/EPSG/0/"
	for _, test := range []struct {
		query, crs                string
		features, columns, firstX int
	}{
		{"", "", 100, 8, -180},
		{"port=false&properties=name", "", 50, 1, -179},
		{"name=nowhere", "", 0, 0, 0},
		{crs + "4326", "", 100, 8, -180},
		{crs + "3857", "urn:ogc:def:crs:EPSG::3857", 100, 8, -20037508},
	} {
		response := b.get("/ogc/collections/towns/items?f=geojson-file&" + test.query)
		if name := response.Header.Get("Content-Disposition"); name != "attachment; filename=towns.geojson" {
			t.Errorf("%s: saved as %q", test.query, name)
		}
		got := decode[file](t, response)
		if len(got.Features) != test.features || got.CRS.Properties.Name != test.crs {
			t.Fatalf("%s: %d features in %+v", test.query, len(got.Features), got.CRS)
		}
		if test.features == 0 {
			continue
		}
		if first := got.Features[0]; len(first.Properties) != test.columns || int(first.Geometry.Coordinates[0]) != test.firstX {
			t.Errorf("%s: the first feature is %+v", test.query, first)
		}
	}
}
