package ogc

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/parquet-go/parquet-go"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datasetinfo"
	"github.com/honua-io/honua-gitops/internal/serving/edition/filecache"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

const townFiles = "/ogc/collections/towns/files/"

var bothFiles = []string{townFiles + "towns.gpkg", townFiles + "towns.parquet"}

// fileBench returns a test server that also serves the portal, and the GeoPackage and GeoParquet files of editions.
func fileBench(t *testing.T, change func(*Config)) *bench {
	t.Helper()
	folder := t.TempDir()
	cache := filecache.New(filecache.Config{Directory: folder})
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = cache.Run(ctx) })
	b := newBench(t, func(c *Config) {
		c.Files = cache
		c.Pages = &Pages{}
		if change != nil {
			change(c)
		}
	})
	t.Cleanup(func() {
		stop()
		wait.Done(t, running.Wait)
	})
	b.editionFolder = folder
	return b
}

func (b *bench) editionFiles() []string {
	b.t.Helper()
	paths, err := filepath.Glob(filepath.Join(b.editionFolder, "*"))
	if err != nil {
		b.t.Fatal(err)
	}
	return paths
}

// countBuilds returns a Config option that increments `builds` each time the server builds a file. It hooks into
// FreeBytes, which every build calls first.
func countBuilds(builds *atomic.Int64) func(*Config) {
	return func(c *Config) {
		c.FreeBytes = func() int64 {
			builds.Add(1)
			return 1 << 40
		}
	}
}

// readable returns a file's content as searchable text. For a Parquet file, it appends the decompressed rows.
func readable(t *testing.T, path string, content []byte) string {
	t.Helper()
	if !strings.HasSuffix(path, ".parquet") {
		return string(content)
	}
	reader := parquet.NewReader(bytes.NewReader(content))
	text := string(content)
	for rows := make([]parquet.Row, 1); ; {
		n, err := reader.ReadRows(rows)
		text += fmt.Sprintln(rows[:n])
		if errors.Is(err, io.EOF) {
			return text
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

func TestFileOfAnEditionIsAnOrdinaryFile(t *testing.T) {
	b := fileBench(t, nil)
	b.publish(towns(100, "a"))
	for _, path := range bothFiles {
		got := b.get(path).expect(t, http.StatusOK, cacheable)
		whole := got.body
		sum := sha256.Sum256(got.body)
		etag := fmt.Sprintf(`"%x"`, sum)
		fixed := fmt.Sprintf("%s%x/%s", townFiles, sum, filepath.Base(path))
		for _, at := range []string{path, fixed} {
			head := b.do(http.MethodHead, at).expect(t, http.StatusOK, cacheable)
			for name, want := range map[string]string{
				"Etag": etag, "Content-Length": fmt.Sprint(len(whole)), "Accept-Ranges": "bytes", "Vary": "",
				"Repr-Digest":         "sha-256=:" + base64.StdEncoding.EncodeToString(sum[:]) + ":",
				"Content-Location":    b.server.URL + fixed,
				"Content-Disposition": "attachment; filename=" + filepath.Base(path),
			} {
				if head.Header.Get(name) != want || got.Header.Get(name) != want {
					t.Errorf("%s: %s is %q and %q, want %q", at, name, head.Header.Get(name), got.Header.Get(name), want)
				}
			}
			b.get(at, "If-None-Match", etag).expect(t, http.StatusNotModified, cacheable)
			part := b.get(at, "Range", "bytes=10-19", "If-Range", etag).expect(t, http.StatusPartialContent, cacheable)
			tail := b.get(at, "Range", "bytes=-8").expect(t, http.StatusPartialContent, cacheable)
			if !bytes.Equal(part.body, whole[10:20]) || !bytes.Equal(tail.body, whole[len(whole)-8:]) {
				t.Errorf("%s: the ranges are %q and %q", at, part.body, tail.body)
			}
			b.get(at, "Range", "bytes=0-1,5-6").expect(t, http.StatusPartialContent, cacheable).shows(t, "Content-Range: bytes 5-6/")
			b.get(at, "Range", "pages=1").expect(t, http.StatusOK, cacheable)
			for _, wrong := range []string{"bytes=9-1", "bytes=a-b", "bytes=99999999-"} {
				refused := b.get(at, "Range", wrong).expect(t, http.StatusRequestedRangeNotSatisfiable, "no-store")
				refused.shows(t, "bytes=0-1023")
				if refused.Header.Get("Repr-Digest")+refused.Header.Get("Content-Disposition") != "" {
					t.Errorf("%s: the error has %v", wrong, refused.Header)
				}
			}
		}
	}
}

// I31: a resumed download never gets a byte range from a different edition.
func TestRangesDoNotMixEditions(t *testing.T) {
	b := fileBench(t, nil)
	for _, path := range bothFiles {
		b.publishAt(towns(100, "a"), time.Unix(1e9, 0))
		old := b.get(path).Header
		fixed := strings.TrimPrefix(old.Get("Content-Location"), b.server.URL)
		b.publishAt(towns(100, "b"), time.Unix(1e9, 0))
		b.get(fixed, "Range", "bytes=10-").expect(t, http.StatusGone, "no-store").shows(t, b.get(path).Header.Get("Content-Location"))
		b.get(path, "Range", "bytes=10-", "If-Match", old.Get("Etag")).expect(t, http.StatusPreconditionFailed, "no-store")
		for _, validator := range []string{old.Get("Etag"), old.Get("Last-Modified")} {
			b.get(path, "Range", "bytes=10-", "If-Range", validator).expect(t, http.StatusOK, cacheable)
		}
		b.get(path, "If-Modified-Since", old.Get("Last-Modified")).expect(t, http.StatusOK, cacheable)
	}
}

func TestFilesObeyIfUnmodifiedSince(t *testing.T) {
	const (
		condition = "If-Unmodified-Since"
		earlier   = "Sun, 09 Sep 2001 01:46:39 GMT"
	)
	b := fileBench(t, nil)
	b.publishAt(towns(3, "a"), time.Unix(1e9, 5e8))
	path := bothFiles[0]
	current := b.get(path).Header
	b.get(path, condition, earlier, "Range", "bytes=10-").expect(t, http.StatusPreconditionFailed, "no-store")
	b.get(path, condition, current.Get("Last-Modified")).expect(t, http.StatusOK, cacheable)
	b.get(path, condition, "yesterday").expect(t, http.StatusOK, cacheable)
	b.get(path, condition, earlier, "If-Match", current.Get("Etag")).expect(t, http.StatusOK, cacheable)
}

// publishAt is like publish, but also sets the time at which the layer was last updated.
func (b *bench) publishAt(content string, updated time.Time, changes ...func(*model.Model)) {
	b.t.Helper()
	m := b.committedTowns(content)
	for _, change := range changes {
		change(m)
	}
	built, problems := b.registry.Build(b.t.Context(), registry.BuildInput{Environment: "production", Digest: "digest", Model: m})
	if built == nil {
		b.t.Fatal(problems)
	}
	built.SetUpdated(map[string]time.Time{"towns": updated})
	b.registry.Swap("production", built)
}

// Two nodes must serve byte-identical files. That must hold even though the first node has cached files from before the
// layer's description changed, and the second node is asked by a browser that prefers French.
func TestNodesMakeTheSameBytes(t *testing.T) {
	updated := time.Date(2026, 3, 4, 5, 6, 7, 0, time.UTC)
	translated := func(m *model.Model) {
		layer := &m.Services[0].Layers[0]
		layer.Description = "Revised"
		layer.Info.Translations = []datasetinfo.Translation{{Language: "fr", Title: "Villes", Description: "Toutes"}}
	}
	one := fileBench(t, nil)
	other := fileBench(t, nil)
	one.publishAt(towns(100, "a"), updated.Add(-time.Hour))
	for _, path := range bothFiles {
		one.get(path)
	}
	one.publishAt(towns(100, "a"), updated, translated)
	other.publishAt(towns(100, "a"), updated, translated)
	for _, path := range bothFiles {
		got := other.get(path, "Accept", "text/html", "Accept-Language", "fr", "Accept-Encoding", "gzip")
		if !bytes.Equal(one.get(path).body, got.expect(t, http.StatusOK, cacheable).body) {
			t.Errorf("%s differs", path)
		}
		if got.Header.Get("Last-Modified") != "Wed, 04 Mar 2026 05:06:07 GMT" || got.Header.Get("Vary") != "" {
			t.Errorf("%s: %v", path, got.Header)
		}
	}
	for _, path := range []string{bothFiles[0], townItems + "?f=gpkg"} {
		one.get(path).shows(t, "2026-03-04T05:06:07.000Z")
	}
}

func TestFilesHaveNoHiddenRowOrColumn(t *testing.T) {
	b := fileBench(t, nil)
	b.publish(towns(20, "classified"), func(m *model.Model) {
		layer := &m.Services[0].Layers[0]
		layer.Properties = layer.Properties[:1]
		layer.Filter = "size <> 170" // filters on a column that is not published
	})
	for _, path := range bothFiles {
		text := readable(t, path, b.get(path).expect(t, http.StatusOK, cacheable).body)
		if !strings.Contains(text, "town 16") || !strings.Contains(text, "town 18") {
			t.Errorf("%s lacks published features", path)
		}
		for _, hidden := range []string{"town 17", "classified", "founded"} {
			if strings.Contains(text, hidden) {
				t.Errorf("%s has %q", path, hidden)
			}
		}
	}
}

func TestFilesOfAPrivateLayerReachNoStranger(t *testing.T) {
	b := fileBench(t, func(c *Config) { c.Identify = identifyByService })
	b.publish(towns(20, "a"))
	public := b.get(bothFiles[0]).Header
	paths := []string{bothFiles[0], b.buttons()[0], townFiles + "key-00/towns.gpkg"}
	b.publish(towns(20, "a"), func(m *model.Model) { m.Services[0].Layers[0].Private = true }) // the edition stays the same
	for _, path := range append(paths, strings.TrimPrefix(public.Get("Content-Location"), b.server.URL)) {
		for _, method := range []string{http.MethodGet, http.MethodHead} {
			b.do(method, path, "Authorization", "gis-service").expect(t, http.StatusOK, "private, no-store")
			b.do(method, path, "Authorization", "other", "Range", "bytes=0-9").expect(t, http.StatusNotFound, "no-store")
			got := b.do(method, path, "If-None-Match", public.Get("Etag")).expect(t, http.StatusUnauthorized, "no-store")
			if got.Header.Get("Honua-Edition")+got.Header.Get("Repr-Digest") != "" {
				t.Errorf("a stranger gets %v", got.Header)
			}
		}
	}
}

func TestFilesWithoutResponseCachingAreRevalidated(t *testing.T) {
	b := fileBench(t, nil)
	b.publish(towns(3, "a"), func(m *model.Model) { m.Settings.ResponseCaching.Enabled = false })
	b.get(bothFiles[0]).expect(t, http.StatusOK, "no-cache")
}

func TestOnlyARequestForAFileBuildsIt(t *testing.T) {
	var builds atomic.Int64
	b := fileBench(t, countBuilds(&builds))
	b.publish(towns(2000, "a"))
	for _, path := range []string{"", "/api", "/collections", "/collections/towns", "/collections/towns?f=html"} {
		b.get("/ogc" + path)
	}
	b.get(townFiles+"invented/towns.gpkg").expect(t, http.StatusGone, "no-store")
	b.get(townFiles+"other.gpkg").expect(t, http.StatusNotFound, "no-store")
	b.get(townFiles+"towns.csv").expect(t, http.StatusNotFound, "no-store")
	b.get(townFiles+"towns.gpkg?limit=1").expect(t, http.StatusBadRequest, "no-store")
	b.get("/ogc/collections/gone/files/gone.gpkg").expect(t, http.StatusNotFound, "no-store").shows(t, "no editions")
	if builds.Load() != 0 {
		t.Fatalf("%d builds", builds.Load())
	}
	var readers sync.WaitGroup
	for i := range 20 {
		readers.Go(func() {
			if got := b.get(bothFiles[0]); got.StatusCode != http.StatusOK {
				t.Error(got.Status)
			}
			if got := b.get(fmt.Sprintf("%s%064x/towns.gpkg", townFiles, i)); got.StatusCode != http.StatusGone {
				t.Error(got.Status)
			}
		})
	}
	wait.Done(t, readers.Wait)
	if builds.Load() != 1 || len(b.editionFiles()) != 1 {
		t.Errorf("%d builds left %q", builds.Load(), b.editionFiles())
	}
}

func TestFileAboveTheLimitIsRefusedOnce(t *testing.T) {
	var builds atomic.Int64
	b := fileBench(t, func(c *Config) {
		countBuilds(&builds)(c)
		c.DownloadBytes = 5000
	})
	b.publish(towns(3000, "a"))
	for _, path := range bothFiles {
		b.get(path).expect(t, http.StatusBadRequest, "no-store").shows(t, "more than 0 MiB", "ogr2ogr")
		before := builds.Load()
		b.get(path).expect(t, http.StatusBadRequest, "no-store")
		if builds.Load() != before || len(b.editionFiles()) > 0 {
			t.Errorf("%s was built again, or left %q", path, b.editionFiles())
		}
	}
	b.publish(towns(1, "a"))
	b.get(bothFiles[1]).expect(t, http.StatusOK, cacheable)
}

func TestFullDiskRefusesFilesAndServesPages(t *testing.T) {
	for _, room := range []int64{0, 4000} { // too little space to begin a file, and too little to finish it
		b := fileBench(t, func(c *Config) { c.FreeBytes = func() int64 { return diskReserve + room } })
		b.publish(towns(3000, "a"))
		for _, path := range bothFiles {
			b.get(path).expect(t, http.StatusServiceUnavailable, "no-store").shows(t, "no disk space")
		}
		b.get(townItems).expect(t, http.StatusOK, cacheable)
		if left := b.editionFiles(); len(left) > 0 {
			t.Errorf("%q are left", left)
		}
	}
}

func TestFileIsDeletedWhenItsEditionEnds(t *testing.T) {
	b := fileBench(t, nil)
	b.publish(towns(20, "a"))
	b.get(bothFiles[0])
	if info, err := os.Stat(b.editionFiles()[0]); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("%v, %v", info, err)
	}
	b.publish(towns(20, "b"))
	wait.Until(t, "the file is deleted", func() bool { return len(b.editionFiles()) == 0 })
}

func TestErasureAbortsTheTransferOfAnEarlierEdition(t *testing.T) {
	b := fileBench(t, nil)
	b.publish(towns(300, strings.Repeat("a", 50_000))) // more than the buffers of a connection hold
	begin := func() *http.Response {
		got, err := http.Get(b.server.URL + bothFiles[0])
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = got.Body.Close() })
		return got
	}
	erase := func() {
		if err := b.handler.config.Files.Erase(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	finished := begin()
	stalled := begin()
	erase() // as if another layer were erased
	b.publish(towns(3, "b"))
	wait.Until(t, "the file is deleted", func() bool { return len(b.editionFiles()) == 0 })
	if n, err := io.Copy(io.Discard, finished.Body); err != nil || n != finished.ContentLength {
		t.Errorf("a publication ended a transfer after %d bytes: %v", n, err)
	}
	erase()
	if n, err := io.Copy(io.Discard, stalled.Body); err == nil {
		t.Errorf("all %d bytes were sent after the erasure", n)
	}
}

func TestFilesAreLinkedAndExplained(t *testing.T) {
	b := fileBench(t, nil)
	b.publish(towns(3, "a"))
	fileKeyPattern := regexp.MustCompile(`key-[0-9a-f]+`)
	var enclosures []string
	titles := map[string]bool{}
	for _, l := range decode[collection](t, b.get("/ogc/collections/towns")).Links {
		if l.Rel == "enclosure" {
			titles[l.Title] = true
			enclosures = append(enclosures, fileKeyPattern.ReplaceAllString(strings.TrimPrefix(l.Href, b.server.URL+"/ogc/collections/towns/"), "KEY"))
			if got := b.get(strings.TrimPrefix(l.Href, b.server.URL)); got.Header.Get("Content-Type") != l.Type {
				t.Errorf("%+v: %s %v", l, got.Status, got.Header)
			}
		}
	}
	const want = "files/KEY/towns.gpkg files/KEY/towns.parquet items?f=csv items?f=gpkg items?f=geojson-file"
	if got := strings.Join(enclosures, " "); got != want || len(titles) != len(enclosures) {
		t.Errorf("the enclosures are %s, with the titles %v", got, titles)
	}
	page := b.get("/ogc/collections/towns?f=html")
	page.shows(t, "/vsicurl/"+b.server.URL+bothFiles[0],
		"read_parquet('"+b.server.URL+bothFiles[1]+"')", "geopandas.read_parquet")
	if count := strings.Count(string(page.body), "Download as GeoPackage"); count != 1 {
		t.Errorf("the page has %d buttons for a GeoPackage", count)
	}
	if live := b.get("/ogc/collections/gone?f=html"); strings.Contains(string(live.body), "/files/") {
		t.Error("a layer without editions links to files")
	}
	odd := "/ogc/collections/odd%20id%2F%C3%A4"
	b.get(odd).shows(t, odd+"/files/key-", "/odd%20id%2F%C3%A4.gpkg")
	b.get(odd+"/files/odd%20id%2F%C3%A4.gpkg").expect(t, http.StatusOK, cacheable)
	b.get("/v1/ogc/gis-service/collections/towns/files/towns.gpkg").expect(t, http.StatusOK, cacheable)
}

func TestPagesOfOtherSitesMayReadRanges(t *testing.T) {
	b := fileBench(t, nil)
	b.publish(towns(3, "a"), func(m *model.Model) {
		m.Settings.Cors.Enabled = true
		m.Settings.Cors.AllowedOrigins = []string{"https://maps.example"}
	})
	const allowed = "Range, If-Range, If-Match, If-None-Match, If-Unmodified-Since"
	for origin, want := range map[string]string{"https://maps.example": allowed, "https://other.example": ""} {
		got := b.do(http.MethodOptions, bothFiles[1], "Origin", origin, "Access-Control-Request-Method", "GET").Header
		if got.Get("Access-Control-Allow-Headers") != want {
			t.Errorf("%s: %v", origin, got)
		}
		got = b.get(bothFiles[1], "Origin", origin).Header
		if strings.Contains(got.Get("Access-Control-Expose-Headers"), "Content-Range") != (want != "") || got.Get("Vary") != "Origin" {
			t.Errorf("%s: %v", origin, got)
		}
	}
}

// The test's points are scattered over a unit square in random order. Without spatial sorting, the bounding box of each
// Parquet row group would cover the whole square.
func TestRowGroupsHaveNearbyFeatures(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	features := make([]string, 80_000)
	for i := range features {
		const point = `{"type":"Feature","properties":{},"geometry":{"type":"Point","coordinates":[%.4f,%.4f]}}`
		features[i] = fmt.Sprintf(point, random.Float64(), random.Float64())
	}
	b := fileBench(t, nil)
	b.publish(`{"type":"FeatureCollection","features":[` + strings.Join(features, ",") + "]}")
	content := b.get(bothFiles[1]).expect(t, http.StatusOK, cacheable).body
	file, err := parquet.OpenFile(bytes.NewReader(content), int64(len(content)))
	if err != nil {
		t.Fatal(err)
	}
	var area float64
	for _, group := range file.RowGroups() {
		span := func(side string) float64 {
			leaf, _ := file.Schema().Lookup("bbox", side)
			least, greatest, _ := group.ColumnChunks()[leaf.ColumnIndex].(*parquet.FileColumnChunk).Bounds()
			return greatest.Double() - least.Double()
		}
		area += span("xmin") * span("ymin")
	}
	if len(file.RowGroups()) != 4 || file.NumRows() != 80_000 || area < 0.9 || area > 1.5 {
		t.Errorf("%d rows in %d groups cover the square %.2f times", file.NumRows(), len(file.RowGroups()), area)
	}
}
