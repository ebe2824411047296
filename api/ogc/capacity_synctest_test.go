package ogc

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/network/admission"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

func withoutSpool(h *Handler) *Handler {
	h.spool.Memory = admission.NewQuota(0)
	h.spool.Disk = admission.NewQuota(0)
	return h
}

// borders is a source with three features of 120 KB each.
type borders struct {
	scripted
	working atomic.Int32
	// hang, if it is not nil, is the error with which every request ends when its context does.
	hang error
}

func border() []byte {
	return []byte(`{"type":"Feature","id":7,"geometry":{"type":"LineString","coordinates":[` + strings.Repeat("[1,2],", 20_000) + `[3,4]]},"properties":{"name":"Ridge"}}`)
}

func (b *borders) Open(context.Context, registry.Spec) (registry.Source, error) { return b, nil }

func (b *borders) Query(ctx context.Context, _ *model.Layer, q geo.Query, emit func([]byte) error) (geo.Page, error) {
	b.working.Add(1)
	defer b.working.Add(-1)
	if b.hang != nil {
		<-ctx.Done()
		return geo.Page{}, b.hang
	}
	feature := border()
	if q.SkipGeometry {
		feature = rawjson.WithMember(feature, "geometry", []byte("null"))
	}
	for range 3 {
		if err := emit(feature); err != nil {
			return geo.Page{}, err
		}
	}
	return geo.Page{Matched: 3, Returned: 3}, nil
}

func (b *borders) Get(ctx context.Context, l *model.Layer, _ string, _ geo.CRS) ([]byte, error) {
	_, err := b.Query(ctx, l, geo.Query{}, func([]byte) error { return nil })
	return border(), err
}

func (b *borders) Tile(ctx context.Context, l *model.Layer, _ geo.Tile) ([]byte, error) {
	return b.Get(ctx, l, "", geo.CRS{})
}

// crowdHandler serves a source with one slot for each of two clients.
func crowdHandler(t *testing.T, kind string, source *borders) *Handler {
	t.Helper()
	logger := slog.New(slog.DiscardHandler)
	r, err := registry.New(registry.Config{Drivers: map[string]registry.Driver{kind: source}, Logger: logger, LookupEnv: os.LookupEnv, ReadFile: os.ReadFile})
	if err != nil {
		t.Fatal(err)
	}
	m := generation(0)
	m.DataSources[0].Type = kind
	layer := &m.Services[0].Layers[0]
	layer.Description = strings.Repeat("long ", 20_000)
	layer.Properties = []model.Property{{Name: "name", Type: "string"}}
	c, problems := r.Build(t.Context(), registry.BuildInput{Environment: "production", Digest: "d", Model: m})
	if c == nil {
		t.Fatal(problems)
	}
	r.Swap("production", c)
	h, err := New(Config{Registry: r, Environments: []string{"production"}, Logger: logger, Pages: &Pages{}, Scratch: t.TempDir(), FilterTime: time.Hour})
	if err != nil {
		t.Fatal(err)
	}
	h.slots = admission.NewLimiter(admission.Limits{Total: 2, PerClient: 1, PerResource: 1, Timeout: time.Second})
	return h
}

// visitor is a client that reads a successful response only when it is told to.
type visitor struct {
	*httptest.ResponseRecorder
	reads chan struct{}
}

func (v *visitor) Write(part []byte) (int, error) {
	if v.Code == http.StatusOK {
		<-v.reads
	}
	return v.ResponseRecorder.Write(part)
}

func (v *visitor) read() *visitor {
	close(v.reads)
	synctest.Sleep(time.Minute)
	return v
}

func (v *visitor) isBusy() bool {
	return v.Code == http.StatusServiceUnavailable && v.Header().Get("Retry-After") == "2" && strings.Contains(v.Body.String(), "busy")
}

func visit(t *testing.T, h *Handler, client int, path string) *visitor {
	v := &visitor{httptest.NewRecorder(), make(chan struct{})}
	r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/ogc/collections"+path, nil)
	r.RemoteAddr = fmt.Sprintf("192.0.2.%d:1", client)
	go func() {
		defer func() {
			if failure := recover(); failure != nil && r.Context().Err() == nil {
				t.Errorf("%s: %v", path, failure)
			}
		}()
		h.ServeHTTP(v, r)
	}()
	synctest.Wait()
	return v
}

func featurePaths() []string {
	return []string{"/towns/items", "/towns/items/7", "/towns/tiles/WebMercatorQuad/0/0/0"}
}

func TestSlowReadersHoldNeitherSlotNorSource(t *testing.T) {
	for _, path := range append(featurePaths(), "/towns/items?f=html", "/towns/items?f=csv", "?limit=1") {
		synctest.Test(t, func(t *testing.T) {
			source := &borders{}
			h := crowdHandler(t, "Scripted", source)
			slow := []*visitor{visit(t, h, 1, path), visit(t, h, 1, path), visit(t, h, 1, path)}
			quick := visit(t, h, 1, path).read()
			if quick.Code != http.StatusOK || source.working.Load() != 0 {
				t.Errorf("%s: status %d, and %d queries wait for their clients", path, quick.Code, source.working.Load())
			}
			for _, v := range slow {
				if !bytes.Equal(v.read().Body.Bytes(), quick.Body.Bytes()) {
					t.Errorf("%s: a slow reader got %d bytes, a quick one %d", path, v.Body.Len(), quick.Body.Len())
				}
			}
		})
	}
}

func TestSlotsAreForLocalSources(t *testing.T) {
	for kind, working := range map[string]int32{"Scripted": 2, model.TypePostgreSQL: 3} {
		for _, path := range featurePaths() {
			synctest.Test(t, func(t *testing.T) {
				source := &borders{hang: context.Canceled}
				h := crowdHandler(t, kind, source)
				// Requests for one tile would share a query.
				atZoom := func(zoom string) string { return strings.Replace(path, "Quad/0", "Quad/"+zoom, 1) }
				visit(t, h, 1, path)
				same := visit(t, h, 1, atZoom("1")).read()
				other := visit(t, h, 2, atZoom("2")).read()
				document := visit(t, h, 3, "?limit=1").read()
				if limited := working == 2; source.working.Load() != working || same.isBusy() != limited || document.isBusy() != limited || other.isBusy() {
					t.Errorf("%s %s: %d queries; statuses %d, %d, %d", kind, path, source.working.Load(), same.Code, other.Code, document.Code)
				}
			})
		}
	}
}

func TestSlowLiveDownloadsBlockNoOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source := &borders{hang: context.Canceled}
		h := crowdHandler(t, model.TypePostgreSQL, source)
		for client := range 10 {
			visit(t, h, client, "/towns/items?f=csv")
		}
		if got := source.working.Load(); got != 2 {
			t.Errorf("%d downloads read one table", got)
		}
		for i, limiter := range []*admission.Limiter{h.downloads, h.downloads, h.liveDownloads} {
			if _, err := limiter.Acquire(t.Context(), "villages"); err != nil {
				t.Errorf("download %d of another layer: %v", i, err)
			}
		}
	})
}

// I33: building a spatial index takes no turns, so the slots must bound it.
func TestLiveDownloadIsFinishedInASlot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := crowdHandler(t, model.TypePostgreSQL, &borders{})
		if v := visit(t, h, 1, "/towns/items?f=gpkg").read(); v.Code != http.StatusOK {
			t.Errorf("with a slot: status %d", v.Code)
		}
		h.downloads = admission.NewLimiter(admission.Limits{Timeout: time.Second})
		if v := visit(t, h, 1, "/towns/items?f=gpkg").read(); !v.isBusy() {
			t.Errorf("without a slot: status %d", v.Code)
		}
	})
}

// Zooming in does not help a request that spent its time waiting for a connection.
func TestBusyDatabaseIsNoBadRequest(t *testing.T) {
	for cause, want := range map[error]int{registry.ErrBusy: http.StatusServiceUnavailable, geo.ErrUnavailable: http.StatusBadRequest} {
		for _, path := range []string{"/towns/items?sortby=name", "/towns/tiles/WebMercatorQuad/0/0/0"} {
			synctest.Test(t, func(t *testing.T) {
				v := visit(t, crowdHandler(t, model.TypePostgreSQL, &borders{hang: cause}), 1, path)
				time.Sleep(time.Hour)
				if v.read().Code != want {
					t.Errorf("%s: status %d, want %d", path, v.Code, want)
				}
			})
		}
	}
}

func TestResponsesWithoutASpool(t *testing.T) {
	for _, path := range featurePaths() {
		synctest.Test(t, func(t *testing.T) {
			h := withoutSpool(crowdHandler(t, model.TypePostgreSQL, &borders{}))
			h.spool.Memory = admission.NewQuota(2) // the first response begins in the spool
			first := visit(t, h, 1, path)
			second := visit(t, h, 2, path)
			third := visit(t, h, 3, path).read()
			page := visit(t, h, 3, "?f=html").read()
			if !third.isBusy() || !page.isBusy() {
				t.Errorf("%s: statuses %d and %d", path, third.Code, page.Code)
			}
			for i, v := range []*visitor{first.read(), second.read(), visit(t, h, 3, path).read()} {
				if body := v.Body.Bytes(); !json.Valid(body) || !bytes.Contains(body, bytes.TrimSuffix(border(), []byte("}"))) {
					t.Errorf("%s: response %d has status %d and %d bytes", path, i, v.Code, len(body))
				}
			}
		})
	}
}

func TestUnreadDocumentsAndDownloadsAreBounded(t *testing.T) {
	for path, shared := range map[string]bool{"?limit=1": false, "/towns/items?f=csv": false, "/towns": true} {
		synctest.Test(t, func(t *testing.T) {
			h := crowdHandler(t, "Scripted", &borders{})
			h.sentDocuments = admission.NewQuota(150_000)
			h.sentDownloads = admission.NewQuota(400_000)
			first := visit(t, h, 1, path)
			same := visit(t, h, 1, path).read()
			other := visit(t, h, 2, path).read()
			first.read()
			if later := visit(t, h, 1, path).read(); same.isBusy() == shared || other.Code != http.StatusOK || later.Code != http.StatusOK {
				t.Errorf("%s: the same client gets %d, another %d, and the first later %d", path, same.Code, other.Code, later.Code)
			}
		})
	}
}

func TestPagesDecodeFewDocumentsAndNoGeometries(t *testing.T) {
	for _, path := range []string{"/towns/items?f=html", "/towns/items/7?f=html"} {
		synctest.Test(t, func(t *testing.T) {
			h := crowdHandler(t, "Scripted", &borders{})
			h.decoded.TryAcquire(maxDocumentBytes - 10_000)
			if v := visit(t, h, 1, path).read(); v.Code != http.StatusOK || !strings.Contains(v.Body.String(), "Ridge") {
				t.Errorf("%s: %d %s", path, v.Code, v.Body)
			}
			if !h.decoded.TryAcquire(10_000) || !visit(t, h, 1, path).read().isBusy() {
				t.Errorf("%s is made while others take all memory", path)
			}
		})
	}
}
