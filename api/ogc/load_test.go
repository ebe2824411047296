package ogc

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// generation returns a model whose features, schema, titles and file all contain the number n.
func generation(n int) *model.Model {
	column := fmt.Sprintf("column%d", n)
	return &model.Model{
		Environment: "production", Settings: model.DefaultSettings(),
		DataSources: []model.DataSource{{ID: "towns", Type: "GeoJSON", ConnectionString: fmt.Sprintf("gen%d.geojson", n)}},
		Services: []model.Service{{ID: "s", Layers: []model.Layer{{
			ID: "towns", Title: fmt.Sprintf("generation %d", n), DataSource: "towns", Service: "s",
			Properties: []model.Property{{Name: column, Type: "string"}},
		}}}},
	}
}

// Each response comes from exactly one activated digest, the one that its header names, even while catalogs are swapped
// (I6): 100 clients and 200 deployments, without a failed or mixed response.
func TestResponsesAreOfOneDigestUnderSwaps(t *testing.T) {
	const (
		generations = 4
		swaps       = 200
		clients     = 100
	)
	b := newBench(t, nil)
	for n := range generations {
		column := fmt.Sprintf("column%d", n)
		b.write(fmt.Sprintf("gen%d.geojson", n), strings.ReplaceAll(towns(30, fmt.Sprintf("gen%d", n)), `"mark"`, fmt.Sprintf("%q", column)))
	}
	b.activate("0", generation(0))
	stop := make(chan struct{})
	var group sync.WaitGroup
	answered := make(chan struct{})
	failed := make(chan struct{})
	var once sync.Once
	for client := range clients {
		group.Go(func() {
			for turn := client; ; turn++ {
				path := []string{"/ogc/collections/towns/items?limit=20", "/ogc/collections/towns", "/ogc/collections",
					"/ogc/collections/towns/queryables", "/ogc/collections/towns/items/7"}[turn%5]
				recorder := httptest.NewRecorder()
				b.handler.ServeHTTP(recorder, httptest.NewRequest(http.MethodGet, path, nil))
				if err := ofOneDigest(recorder); err != nil {
					t.Errorf("%s: %v", path, err)
					once.Do(func() { close(failed) })
					return
				}
				select {
				case answered <- struct{}{}:
				case <-stop:
					return
				}
			}
		})
	}
	for n := range swaps {
		// Each swap happens between requests that are answered and others that are still under way.
		for range 10 {
			select {
			case <-answered:
			case <-failed:
			case <-time.After(wait.Limit):
				close(stop)
				t.Fatal("no request is answered")
			}
		}
		b.activate(fmt.Sprint(n%generations), generation(n%generations))
	}
	close(stop)
	wait.Done(t, group.Wait)
}

func ofOneDigest(got *httptest.ResponseRecorder) error {
	digest := got.Header().Get("Honua-Digest")
	if got.Code != http.StatusOK || digest == "" {
		return fmt.Errorf("status %d, digest %q", got.Code, digest)
	}
	var answer struct {
		Title       string
		Collections []struct{ Title string }
		Features    []struct{ Properties map[string]string }
		Properties  map[string]any // of one feature or of the schema of queryables
	}
	if err := json.Unmarshal(got.Body.Bytes(), &answer); err != nil {
		return err
	}
	if answer.Properties != nil && answer.Properties["column"+digest] == nil {
		return fmt.Errorf("digest %s has %v", digest, answer.Properties)
	}
	if len(answer.Features) > 0 && len(answer.Features) != 20 {
		return fmt.Errorf("%d features", len(answer.Features))
	}
	for _, f := range answer.Features {
		if len(f.Properties) != 1 || f.Properties["column"+digest] != "gen"+digest {
			return fmt.Errorf("digest %s shows %v", digest, f.Properties)
		}
	}
	for _, c := range answer.Collections {
		answer.Title = c.Title
	}
	if answer.Title != "" && answer.Title != "generation "+digest {
		return fmt.Errorf("digest %s has title %q", digest, answer.Title)
	}
	return nil
}

// scripted is a data source that returns as many features as requested, or fails after a given number.
type scripted struct {
	registry.Source
	failAfter int  // -1: never
	file      bool // it stands in for a GeoJSON file, and not for a database
	queries   *int // counts them, unless it is nil
}

var errScripted = fmt.Errorf("%w: connection reset", geo.ErrUnavailable)

func (s scripted) Open(context.Context, registry.Spec) (registry.Source, error) { return s, nil }
func (s scripted) Version(context.Context) (string, error)                      { return "", nil }
func (s scripted) Close() error                                                 { return nil }

func (s scripted) Query(_ context.Context, _ *model.Layer, q geo.Query, emit func([]byte) error) (geo.Page, error) {
	if s.queries != nil {
		*s.queries++
	}
	feature := []byte(`{"type":"Feature","geometry":null,"properties":{"padding":"` + strings.Repeat("x", 400) + `"}}`)
	for i := range q.Limit {
		if i == s.failAfter {
			return geo.Page{}, errScripted
		}
		if err := emit(feature); err != nil {
			return geo.Page{}, err
		}
	}
	return geo.Page{Matched: -1, Returned: q.Limit}, nil
}

func scriptedHandler(t testing.TB, source scripted) *Handler {
	t.Helper()
	logger := slog.New(slog.DiscardHandler)
	r, err := registry.New(registry.Config{
		Drivers: map[string]registry.Driver{"Scripted": source, model.TypeGeoJSON: source}, Logger: logger, LookupEnv: os.LookupEnv, ReadFile: os.ReadFile,
	})
	if err != nil {
		t.Fatal(err)
	}
	model := generation(0)
	if !source.file {
		model.DataSources[0].Type = "Scripted"
	}
	c, problems := r.Build(t.Context(), registry.BuildInput{Environment: "production", Digest: "d", Model: model})
	if c == nil {
		t.Fatal(problems)
	}
	r.Swap("production", c)
	h, err := New(Config{Registry: r, Environments: []string{"production"}, Logger: logger})
	if err != nil {
		t.Fatal(err)
	}
	return h
}

// If the data source fails, the response has an error status. Without room in the spool, the status may have been sent
// already. Then the connection is broken, so that clients do not take half a page for a whole one.
func TestFailureWhileStreaming(t *testing.T) {
	early := httptest.NewServer(scriptedHandler(t, scripted{failAfter: 500}))
	defer early.Close()
	late := httptest.NewServer(withoutSpool(scriptedHandler(t, scripted{failAfter: 500})))
	defer late.Close()
	got, err := http.Get(early.URL + "/ogc/collections/towns/items?limit=1000")
	if err != nil {
		t.Fatal(err)
	}
	body, err := io.ReadAll(got.Body)
	_ = got.Body.Close()
	if got.StatusCode != http.StatusServiceUnavailable || err != nil || strings.Contains(string(body), "reset") {
		t.Errorf("early: %s %v %s", got.Status, err, body)
	}
	// Without compression, because the compressed features would all fit into the server's buffer and nothing would be
	// sent.
	client := &http.Client{Transport: &http.Transport{DisableCompression: true}}
	defer client.CloseIdleConnections()
	got, err = client.Get(late.URL + "/ogc/collections/towns/items?limit=1000")
	if err != nil {
		t.Fatal(err)
	}
	_, err = io.ReadAll(got.Body)
	_ = got.Body.Close()
	if got.StatusCode != http.StatusOK || !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("late: %s %v", got.Status, err)
	}
}

func TestUnknownNumberMatched(t *testing.T) {
	recorder := httptest.NewRecorder()
	scriptedHandler(t, scripted{failAfter: -1}).ServeHTTP(recorder, httptest.NewRequest(http.MethodGet, "/ogc/collections/towns/items", nil))
	var page featurePage
	if err := json.Unmarshal(recorder.Body.Bytes(), &page); err != nil {
		t.Fatal(err)
	}
	next, ok := find(page.Links, "next")
	if page.NumberMatched != nil || !ok || !strings.HasSuffix(next.Href, "offset=10") || recorder.Header().Get("ETag") != "" {
		t.Errorf("matched %v, next %+v, ETag %s", page.NumberMatched, next, recorder.Header().Get("ETag"))
	}
}

// discarding is a ResponseWriter that discards everything.
type discarding struct{ header http.Header }

func (d discarding) Header() http.Header         { return d.header }
func (d discarding) WriteHeader(int)             {}
func (d discarding) Write(p []byte) (int, error) { return len(p), nil }

// The memory for a response does not grow with limit: 10,000 features of 450 bytes take no more than ten.
func TestMemoryDoesNotGrowWithLimit(t *testing.T) {
	h := scriptedHandler(t, scripted{failAfter: -1})
	for _, encoding := range []string{"identity", "gzip"} {
		cost := func(limit int) uint64 {
			request := httptest.NewRequest(http.MethodGet, fmt.Sprintf("/ogc/collections/towns/items?limit=%d", limit), nil)
			request.Header.Set("Accept-Encoding", encoding)
			h.ServeHTTP(discarding{http.Header{}}, request)
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			for range 5 {
				h.ServeHTTP(discarding{http.Header{}}, request)
			}
			runtime.ReadMemStats(&after)
			return (after.TotalAlloc - before.TotalAlloc) / 5
		}
		few := cost(10)
		many := cost(10_000)
		// Under the race detector, pools drop buffers at random, so allow for one more set of them.
		if many > few+2<<20 {
			t.Errorf("%s: %d bytes for 10 features, %d for 10,000", encoding, few, many)
		}
	}
}

// Requests with ever new host names do not fill the memory.
func TestKeptPagesAreBounded(t *testing.T) {
	b := townBench(t, nil)
	for n := range 3 * maxPages {
		request := httptest.NewRequest(http.MethodGet, "/ogc/collections", nil)
		request.Host = fmt.Sprintf("host%d.example", n)
		recorder := httptest.NewRecorder()
		b.handler.ServeHTTP(recorder, request)
		if !strings.Contains(recorder.Body.String(), "http://"+request.Host+"/ogc/collections/towns") {
			t.Fatalf("links of another host for %s", request.Host)
		}
	}
	kept, _ := b.handler.documentCaches.Load("production")
	e := kept.(*documentCache)
	if e.pages.Len() > maxPages || e.pages.Bytes() > maxPageBytes {
		t.Errorf("%d pages, %d bytes", e.pages.Len(), e.pages.Bytes())
	}
}

func BenchmarkHandler(b *testing.B) {
	node := townBench(b, func(c *Config) { c.Observe = nil })
	for name, path := range map[string]string{
		"collections": "/ogc/collections", "items10": "/ogc/collections/towns/items", "items100": "/ogc/collections/towns/items?limit=100",
		"item": "/ogc/collections/towns/items/7",
	} {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			b.RunParallel(func(loop *testing.PB) {
				request := httptest.NewRequest(http.MethodGet, path, nil)
				for loop.Next() {
					node.handler.ServeHTTP(discarding{http.Header{}}, request)
				}
			})
		})
	}
}

// BenchmarkServer includes TCP, HTTP and a client that reads everything and uses the same cores.
func BenchmarkServer(b *testing.B) {
	node := townBench(b, func(c *Config) { c.Observe = nil })
	client := &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 8, DisableCompression: true}}
	for name, path := range map[string]string{"collections": "/ogc/collections", "items10": "/ogc/collections/towns/items"} {
		b.Run(name, func(b *testing.B) {
			b.SetParallelism(4)
			b.RunParallel(func(loop *testing.PB) {
				for loop.Next() {
					got, err := client.Get(node.server.URL + path)
					if err != nil {
						b.Error(err)
						return
					}
					_, _ = io.Copy(io.Discard, got.Body)
					_ = got.Body.Close()
				}
			})
		})
	}
	client.CloseIdleConnections()
}
