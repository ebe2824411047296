package ogc

import (
	"context"
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/changelimit"
	"github.com/honua-io/honua-gitops/internal/serving/edition"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

const townItems = "/ogc/collections/towns/items"

// commit stores `content` as if it had been committed to the repository at `path`, and returns a data source that reads it.
func (b *bench) commit(kind, path, content string) model.DataSource {
	b.t.Helper()
	file := model.DataFile{Path: path, SHA256: fmt.Sprintf("%x", sha256.Sum256([]byte(content))), Size: int64(len(content))}
	b.write(file.SHA256, content)
	return model.DataSource{
		ID: "towns", Type: kind, Path: path, Data: file, Files: []model.DataFile{file}, Dialect: model.NewestDialect,
	}
}

// committedTowns returns a model in which the layer "towns" reads a committed file, and so has editions. The model
// allows HTTP caching.
func (b *bench) committedTowns(content string) *model.Model {
	m := townModel()
	m.DataSources[0] = b.commit(model.TypeGeoJSON, "data/towns.geojson", content)
	m.Settings.ResponseCaching = model.CacheSettings{Enabled: true, Public: true, MaxAge: time.Minute}
	return m
}

// publish serves `content` as the layer "towns", as if it were a GeoJSON file committed to the repository.
func (b *bench) publish(content string, changes ...func(*model.Model)) {
	b.t.Helper()
	m := b.committedTowns(content)
	for _, change := range changes {
		change(m)
	}
	b.activate("digest", m)
}

func consistentPaging(m *model.Model) { m.Settings.Ogc.ConsistentPaging = true }

func versionIn(t *testing.T, path string) string {
	t.Helper()
	parsed, err := url.Parse(path)
	if err != nil {
		t.Fatal(err)
	}
	return parsed.Query().Get("page-version")
}

func (r response) expect(t *testing.T, status int, control string) response {
	t.Helper()
	if r.StatusCode != status || r.Header.Get("Cache-Control") != control {
		t.Fatalf("%s: %s with %q, want %d with %q\n%.300s",
			r.Request.URL, r.Status, r.Header.Get("Cache-Control"), status, control, r.body)
	}
	return r
}

const cacheable = "public, max-age=60"

// I31: the paging links of an edition return an error once that edition is replaced. A client that starts again from the first
// page gets links that are pinned to the new edition.
func TestPinnedPagesExpireWithTheirEdition(t *testing.T) {
	for name, test := range map[string]struct {
		query   string
		content func(n int, mark string) string
		setting func(*model.Model)
	}{
		"latest":              {"?limit=3&page-version=latest", towns, func(*model.Model) {}},
		"latest, sorted":      {"?limit=3&page-version=latest&sortby=-size", towns, func(*model.Model) {}},
		"the setting":         {"?limit=3&port=true", towns, consistentPaging},
		"the setting, no ids": {"?limit=3", withoutIDs, consistentPaging},
		"offsets":             {"?limit=3", withoutIDs, func(*model.Model) {}},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t, nil)
			b.publish(test.content(30, "a"), test.setting)
			first := townItems + test.query
			id := b.get(first).expect(t, http.StatusOK, "no-cache").Header.Get("Honua-Edition")
			second := b.linkOfPage(first, "next")
			links := []string{second, b.linkOfPage(second, "next"), b.linkOfPage(second, "prev")}
			for _, path := range links {
				got := b.get(path).expect(t, http.StatusOK, cacheable)
				if id == "" || versionIn(t, path) != id || got.Header.Get("Honua-Edition") != id {
					t.Errorf("%s is not pinned to %q", path, id)
				}
			}

			b.publish(test.content(30, "b"), test.setting)
			for _, path := range append(links, second+"&f=csv") {
				got := b.get(path, "If-None-Match", "*").expect(t, http.StatusBadRequest, "no-store")
				if !strings.Contains(string(got.body), `"rel":"start"`) {
					t.Errorf("%s: %s", path, got.body)
				}
			}
			if want := `"href":"` + b.server.URL + first + `"`; !strings.Contains(string(b.get(second).body), want) {
				t.Errorf("a reader is not sent to %s: %s", first, b.get(second).body)
			}

			b.publish(test.content(30, "a"), test.setting) // a rollback
			b.get(second).expect(t, http.StatusOK, cacheable)
		})
	}
}

func TestPagesAreNotPinnedWithoutConsistentPaging(t *testing.T) {
	b := newBench(t, nil)
	b.publish(towns(30, "a"))
	first := b.get(townItems).expect(t, http.StatusOK, cacheable)
	b.get(townItems, "If-None-Match", first.Header.Get("Etag")).expect(t, http.StatusNotModified, cacheable)
	second := b.linkOfPage(townItems, "next")
	b.publish(towns(30, "b"))
	got := b.get(second).expect(t, http.StatusOK, cacheable)
	if strings.Contains(string(first.body)+string(got.body), "page-version") {
		t.Errorf("a link is pinned: %s", first.body)
	}
	if got.Header.Get("Honua-Edition") == first.Header.Get("Honua-Edition") {
		t.Error("the reader cannot tell that the edition has changed")
	}
}

func TestFirstPageWithPinnedLinkIsRevalidated(t *testing.T) {
	b := newBench(t, nil)
	b.publish(towns(30, "a"))
	unpinned := b.get(townItems).Header.Get("Etag")
	b.publish(towns(30, "a"), consistentPaging)
	pinned := b.get(townItems, "If-None-Match", unpinned).expect(t, http.StatusOK, "no-cache").Header.Get("Etag")
	b.get(townItems, "If-None-Match", pinned).expect(t, http.StatusNotModified, "no-cache")
	for _, path := range []string{townItems + "?limit=50", townItems + "?f=csv"} { // these responses have no pinned link
		whole := b.get(path).expect(t, http.StatusOK, cacheable).Header.Get("Etag")
		b.get(path, "If-None-Match", whole).expect(t, http.StatusNotModified, cacheable)
	}
	b.publish(towns(30, "a"))
	b.get(townItems, "If-None-Match", pinned).expect(t, http.StatusOK, cacheable)
}

func TestConsistentPagingExemptsTablesThatChangeOften(t *testing.T) {
	m := townModel()
	consistentPaging(m)
	for every, want := range map[time.Duration]bool{0: true, 59 * time.Minute: false, time.Hour: true} {
		m.DataSources[0].Capture = &model.Capture{Every: every}
		if got := pinnedLayers(m)["towns"]; got != want {
			t.Errorf("every %v: pinned is %t", every, got)
		}
	}
	m.DataSources[0].Capture = nil
	m.Services[0].Layers[0].ChangeLimits = &changelimit.Limits{Bounds: &changelimit.Bounds{Max: 100}}
	if pinnedLayers(m)["towns"] {
		t.Error("a layer with bounds is pinned")
	}
	b := newBench(t, nil)
	b.publish(towns(30, "a"), consistentPaging, func(m *model.Model) { m.DataSources[0].Capture = &model.Capture{Every: time.Minute} })
	if next := b.linkOfPage(townItems, "next"); versionIn(t, next) != "" {
		t.Errorf("an exempt layer has the link %s", next)
	}
	if next := b.linkOfPage(townItems+"?page-version=latest", "next"); versionIn(t, next) == "" {
		t.Errorf("a reader who asks for a pin gets %s", next)
	}
}

func TestLayerWithoutEditionsRefusesAPin(t *testing.T) {
	b := townBench(t, nil)
	m := townModel()
	consistentPaging(m)
	b.activate("digest-2", m)
	if got := b.get(townItems); got.Header.Get("Honua-Edition") != "" || strings.Contains(string(got.body), "page-version") {
		t.Errorf("%v %s", got.Header, got.body)
	}
	b.get(townItems+"?page-version=latest").expect(t, http.StatusBadRequest, "no-store").shows(t, "no editions")
}

func TestNodeThatIsBehindCatchesUp(t *testing.T) {
	var published atomic.Value
	var meanwhile func()
	b := fileBench(t, func(c *Config) {
		c.PublishedEdition = func(context.Context, string, string) string {
			meanwhile()
			return published.Load().(string)
		}
	})
	b.publish(towns(30, "old"))
	next := b.committedTowns(strings.ReplaceAll(towns(30, "new"), `"size"`, `"area"`))
	next.Services[0].Layers[0].Properties[2].Name = "area"
	id := edition.ID(next.DataSources[0], &next.Services[0].Layers[0])
	pinned := townItems + "?sortby=area&page-version=" + id
	const invented = townItems + "?page-version=0123456789abcdef"
	otherFile := "/ogc/collections/towns/files/" + strings.Repeat("0", 64) + "/towns.gpkg"

	meanwhile = func() {}
	published.Store("") // the node does not know that it is behind
	b.get(pinned).expect(t, http.StatusBadRequest, "no-store")
	b.get(otherFile).expect(t, http.StatusGone, "no-store")
	published.Store(b.get(townItems).Header.Get("Honua-Edition")) // the node is behind, but not for this layer
	b.get(invented).expect(t, http.StatusBadRequest, "no-store")
	b.get(otherFile).expect(t, http.StatusGone, "no-store")

	published.Store(id)
	b.get(invented).expect(t, http.StatusBadRequest, "no-store")
	var waiting sync.WaitGroup
	for _, path := range []string{pinned, otherFile} {
		waiting.Go(func() {
			if got := b.get(path); got.StatusCode != http.StatusServiceUnavailable || got.Header.Get("Retry-After") == "" {
				t.Errorf("%s on a node that stays behind: %s", path, got.Status)
			}
		})
	}
	wait.Done(t, waiting.Wait)

	meanwhile = func() { b.activate("next", next) }
	got := b.get(pinned).expect(t, http.StatusOK, cacheable)
	if got.Header.Get("Honua-Edition") != id || got.Header.Get("Honua-Digest") != "next" {
		t.Errorf("after it has caught up: %v", got.Header)
	}
}

// A request can wait for the node to catch up with a newer edition. The version that brings that edition may also make
// the layer private, so access must be checked again after the wait.
func TestAccessIsCheckedAgainAfterCatchingUp(t *testing.T) {
	var activate func()
	b := newBench(t, func(c *Config) {
		c.Identify = identifyByService
		c.PublishedEdition = func(context.Context, string, string) string { activate(); return "" }
	})
	b.publish(towns(3, "public"))
	next := b.committedTowns(towns(3, "secret"))
	next.Services[0].Layers[0].Private = true
	activate = func() { b.activate("next", next) }
	id := edition.ID(next.DataSources[0], &next.Services[0].Layers[0])
	if got := b.get(townItems+"?page-version="+id).expect(t, http.StatusUnauthorized, "no-store"); got.Header.Get("Honua-Edition") != "" {
		t.Errorf("a stranger gets %v", got.Header)
	}
}

func TestResponsesWithFeaturesStateTheirEdition(t *testing.T) {
	b := fileBench(t, nil)
	b.publish(towns(30, "a"), func(m *model.Model) {
		m.Settings.Cors = model.CorsSettings{Enabled: true, AllowedOrigins: []string{"*"}, ExposedHeaders: []string{"X-Own"}}
	})
	id := b.get(townItems).Header.Get("Honua-Edition")
	for _, path := range []string{"/items", "/items/1", "/items?f=csv", "/items?f=gpkg", "/tiles/WebMercatorQuad/0/0/0", "/files/towns.parquet"} {
		got := b.get("/ogc/collections/towns" + path).Header
		if got.Get("Honua-Edition") != id || !strings.HasPrefix(got.Get("Access-Control-Expose-Headers"), "X-Own, Honua-Edition") {
			t.Errorf("%s: %v", path, got)
		}
	}
	if got := b.get(townItems + "?f=html").Header.Get("Honua-Edition"); got != id || len(id) != 16 {
		t.Errorf("the page states %q, and the edition is %q", got, id)
	}
}
