package ogc

import (
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/model"
)

// withoutIDs returns towns that are paged by position.
func withoutIDs(n int, mark string) string {
	return regexp.MustCompile(`"id":\d+,`).ReplaceAllString(towns(n, mark), "")
}

// linkOfPage returns the path of a link of a page of features.
func (b *bench) linkOfPage(path, rel string) string {
	b.t.Helper()
	found, ok := find(decode[featurePage](b.t, b.get(path)).Links, rel)
	if !ok {
		b.t.Fatalf("%s has no link %s", path, rel)
	}
	return strings.TrimPrefix(found.Href, b.server.URL)
}

func (b *bench) tileURL(layer string) string {
	b.t.Helper()
	document := decode[struct{ Tiles []string }](b.t, b.get("/ogc/collections/"+layer+"/tiles/WebMercatorQuad?f=tilejson"))
	return strings.NewReplacer(b.server.URL, "", "{z}/{y}/{x}", "0/0/0").Replace(document.Tiles[0])
}

func TestPagesByPositionDoNotMixVersions(t *testing.T) {
	const first = "/ogc/collections/towns/items?limit=3&port=true"
	for name, change := range map[string]func(*bench, *model.Layer){
		"file":   func(b *bench, _ *model.Layer) { b.write("towns.geojson", withoutIDs(30, "other")) },
		"filter": func(_ *bench, layer *model.Layer) { layer.Filter = "size > 20" },
	} {
		b := pageBench(t)
		model := townModel()
		b.write("towns.geojson", withoutIDs(30, "a"))
		third := b.linkOfPage(b.linkOfPage(first, "next"), "next")
		second := b.linkOfPage(third, "prev")

		model.Services[0].Layers[0].Title = "Another title"
		b.activate("digest-2", model)
		if got := decode[featurePage](t, b.get(third)).ids(); got != "13 15 17" || b.linkOfPage(second, "prev") != first {
			t.Errorf("after a deployment that keeps the features, %s has %s", third, got)
		}

		model = townModel()
		change(b, &model.Services[0].Layers[0])
		b.activate("digest-3", model)
		for _, path := range []string{second, third} {
			got := b.get(path)
			if got.StatusCode != http.StatusBadRequest || !strings.Contains(string(got.body), `"href":"`+b.server.URL+first+`","rel":"start"`) {
				t.Errorf("another %s: %s: %s %s", name, path, got.Status, got.body)
			}
		}
		b.get(third+"&f=html").shows(t, "earlier state of the collection", "All features")
		if got := b.get(first + "&offset=3"); got.StatusCode != http.StatusOK {
			t.Errorf("another %s: a plain offset: %s", name, got.Status)
		}
	}
}

func TestTileURLsHaveAVersion(t *testing.T) {
	b := townBench(t, nil)
	old := b.tileURL("towns")
	b.write("towns.geojson", towns(100, "rewritten"))
	if !strings.Contains(old, "/0/0/0?v=") || b.tileURL("towns") == old {
		t.Errorf("%s, and with other data %s", old, b.tileURL("towns"))
	}
	for _, path := range []string{old, "/ogc/collections/towns/tiles/WebMercatorQuad/0/0/0?v=anything"} {
		if got := b.get(path); got.StatusCode != http.StatusOK || !strings.Contains(string(got.body), "rewritten") {
			t.Errorf("%s is not the active version: %s", path, got.Status)
		}
	}
}

func TestPropertyNamedLikeTheTileVersion(t *testing.T) {
	b := townBench(t, nil)
	model := townModel()
	b.write("towns.geojson", strings.ReplaceAll(towns(9, "a"), `"mark"`, `"v"`))
	model.Services[0].Layers[0].Properties[1].Name = "v"
	b.activate("digest-2", model)
	if got := decode[featurePage](t, b.get("/ogc/collections/towns/items?v=0123456789abcdef")).ids(); got != "" {
		t.Errorf("a value that looks like a version selects %s", got)
	}
	const tile = "/ogc/collections/towns/tiles/WebMercatorQuad/0/0/0"
	for path, want := range map[string]int{b.tileURL("towns"): http.StatusOK, tile + "?v=a": http.StatusOK, tile + "?v=b": http.StatusNoContent} {
		if got := b.get(path); got.StatusCode != want {
			t.Errorf("%s: %s", path, got.Status)
		}
	}
}

func TestOnlyTheNodesOwnVersionIsCacheable(t *testing.T) {
	b := townBench(t, nil)
	m := townModel()
	foreign := b.tileURL("towns")
	m.Settings.ResponseCaching = model.CacheSettings{Enabled: true, Public: true, MaxAge: time.Hour}
	b.activate("digest-2", m)
	own := b.tileURL("towns")
	b.write("towns.geojson", towns(100, "changed without a deployment"))
	const (
		tileset   = "/ogc/collections/towns/tiles/WebMercatorQuad"
		cacheable = "public, max-age=3600"
	)
	items := strings.NewReplacer("tiles/WebMercatorQuad/0/0/0", "items").Replace
	for path, want := range map[string]string{
		own: cacheable, own + "?port=true": cacheable, tileset + "/0/0/0": cacheable, items(own): cacheable,
		foreign: "no-store", tileset + "/0/0/0?v=anything": "no-store", items(foreign): "no-store",
		tileset: "no-cache", tileset + "?f=tilejson": "no-cache",
	} {
		if got := b.get(path); got.StatusCode != http.StatusOK || got.Header.Get("Cache-Control") != want {
			t.Errorf("%s: %s with %q, want %q", path, got.Status, got.Header.Get("Cache-Control"), want)
		}
	}
	_, version, _ := strings.Cut(b.tileURL("towns"), "?")
	if got := b.get(tileset); !strings.Contains(string(got.body), "{tileCol}?"+version) {
		t.Errorf("the tileset lacks %s: %s", version, got.body)
	}
}

func TestETagsFollowTheLayerAndNotTheDeployment(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*model.Model)
		want   int
	}{
		"another layer": {func(m *model.Model) {
			other := m.Services[0].Layers[0]
			other.ID = "other"
			m.Services[0].Layers[0].Pos.Line += 9
			m.Services[0].Layers = slices.Insert(m.Services[0].Layers, 0, other)
		}, http.StatusNotModified},
		"filter":     {func(m *model.Model) { m.Services[0].Layers[0].Filter = "size > 20" }, http.StatusOK},
		"properties": {func(m *model.Model) { m.Services[0].Layers[0].Properties = m.Services[0].Layers[0].Properties[:1] }, http.StatusOK},
		"page size":  {func(m *model.Model) { m.Settings.Ogc.DefaultLimit = 3 }, http.StatusOK},
	} {
		for _, path := range []string{"/ogc/collections/towns/tiles/WebMercatorQuad/0/0/0", "/ogc/collections/towns/items"} {
			b := townBench(t, nil)
			model := townModel()
			etag := b.get(path).Header.Get("Etag")
			test.change(model)
			b.activate("digest-2", model)
			if got := b.get(path, "If-None-Match", etag); got.StatusCode != test.want {
				t.Errorf("%s: %s: %s", name, path, got.Status)
			}
		}
	}
}
