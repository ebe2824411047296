//go:build !quickrace && !quicktest

package ogc

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"runtime"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
)

// weighing is a client that measures the memory in use whenever a part of the response arrives.
type weighing struct {
	header http.Header
	parts  int
	peak   uint64
}

func (w *weighing) Header() http.Header { return w.header }

func (w *weighing) WriteHeader(int) {}

func (w *weighing) Write(part []byte) (int, error) {
	w.parts++
	if w.parts <= 4 {
		w.peak = max(w.peak, living())
	}
	return len(part), nil
}

// living returns the memory that is still in use after a garbage collection.
func living() uint64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}

// The memory in use during a request does not grow with the layer.
func TestMemoryDoesNotGrowWithTheLayer(t *testing.T) {
	const (
		few     = 2_000
		many    = 40_000
		allowed = 256 << 10
	)
	held := map[string]int64{}
	for _, count := range []int{few, many} {
		b := newBench(t, func(c *Config) { c.Observe = nil })
		b.write("towns.geojson", towns(count, "a"))
		m := townModel()
		m.Services[0].Layers = m.Services[0].Layers[:1]
		b.activate("digest-1", m)
		b.write("towns.gpkg", string(b.get("/ogc/collections/towns/items?f=gpkg").body))
		for _, kind := range []string{"GeoJSON", "GeoPackage"} {
			if kind == "GeoPackage" {
				m.DataSources[0] = model.DataSource{ID: "towns", Type: kind, ConnectionString: "towns.gpkg"}
				layer := &m.Services[0].Layers[0]
				layer.Table = "towns"
				layer.GeometryColumn = "geom"
				b.activate("digest-2", m)
			}
			for _, query := range []string{
				"", "&offset=900", "&bbox=-180,-90,180,90", "&port=true", "&sortby=-name", "&filter=size%3E=0%20AND%20name%20LIKE%20%27%25o%25%27",
				"&sortby=size&filter=S_INTERSECTS(" + map[string]string{"GeoJSON": "geometry", "GeoPackage": "geom"}[kind] + ",BBOX(-180,-90,180,90))",
			} {
				request := httptest.NewRequest(http.MethodGet, "/ogc/collections/towns/items?limit=1000"+query, nil)
				b.handler.ServeHTTP(discarding{http.Header{}}, request) // the first request makes the documents and buffers that are kept
				before := living()
				answer := &weighing{header: http.Header{}}
				b.handler.ServeHTTP(answer, request)
				if answer.parts < 5 {
					t.Fatalf("%s%s: the answer has %d parts", kind, query, answer.parts)
				}
				more := int64(answer.peak) - int64(before)
				if count == few {
					held[kind+query] = more
				} else if more > held[kind+query]+allowed {
					t.Errorf("%s%s: a request holds %d KiB with %d features, and %d KiB with %d", kind, query, held[kind+query]>>10, few, more>>10, many)
				}
			}
		}
	}
}

// The memory of a download does not grow with the layer: after 40,000 features of 450 bytes it is the same as before.
func TestDownloadsKeepNothingInMemory(t *testing.T) {
	h := scriptedHandler(t, scripted{failAfter: -1})
	h.config.Scratch = t.TempDir()
	for _, f := range []string{"csv", "gpkg"} {
		var before, during runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&before)
		measured := discardingAt{discarding{http.Header{}}, func() {
			runtime.GC()
			runtime.ReadMemStats(&during)
		}}
		h.ServeHTTP(measured, httptest.NewRequest(http.MethodGet, fmt.Sprintf("/ogc/collections/towns/items?limit=40000&f=%s", f), nil))
		if during.HeapAlloc == 0 || during.HeapAlloc > before.HeapAlloc+8<<20 { // 4 MiB are the cache of SQLite
			t.Errorf("%s: %d bytes before, %d while it is sent", f, before.HeapAlloc, during.HeapAlloc)
		}
	}
}

// discardingAt is a client that calls begins when the response begins.
type discardingAt struct {
	discarding

	begins func()
}

func (d discardingAt) WriteHeader(int) { d.begins() }
