package ogc

import (
	"bytes"
	"context"
	"encoding/json"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/model"
)

const townPage = "/ogc/collections/towns?f=html"

// buttons returns the paths of the portal's buttons for the GeoPackage and the GeoParquet file.
func (b *bench) buttons() (paths []string) {
	b.t.Helper()
	for _, match := range regexp.MustCompile(`href="([^"]*)">Download as GeoPa`).FindAllSubmatch(b.get(townPage).body, -1) {
		paths = append(paths, string(match[1]))
	}
	if len(paths) != 2 {
		b.t.Fatalf("the buttons are %q", paths)
	}
	return paths
}

// withKey turns an exact link into one that redirects every client.
func withKey(path string) string { return strings.Replace(path, "/exact-", "/key-", 1) }

func changeTowns(change func(*model.Layer)) func(*model.Model) {
	return func(m *model.Model) { change(&m.Services[0].Layers[0]) }
}

// I31: a client that sends no If-Range still cannot resume in another edition.
func TestPortalDownloadsResumeOnlyTheSameFile(t *testing.T) {
	b := fileBench(t, nil)
	other := fileBench(t, nil)
	b.publish(towns(20, "a"))
	other.publish(towns(20, "a"))
	old := b.buttons()
	for _, path := range old {
		rest := other.get(path, "Range", "bytes=10-").expect(t, http.StatusPartialContent, cacheable)
		if !bytes.Equal(rest.body, b.get(path).body[10:]) {
			t.Errorf("%s continues differently on another node", path)
		}
	}
	b.publish(towns(20, "b"))
	for i, current := range b.buttons() {
		b.get(old[i], "Range", "bytes=10-").expect(t, http.StatusGone, "no-store").shows(t, current)
		b.get(old[i], "Range", "bytes=10-", "Accept", "text/html").expect(t, http.StatusGone, "no-store")
		b.get(old[i], "Accept", "*/*").expect(t, http.StatusGone, "no-store").shows(t, current)
		b.get(withKey(old[i])+"?exact", "Accept", "*/*").expect(t, http.StatusGone, "no-store").shows(t, current)
		b.get(withKey(current)+"?exact", "Range", "bytes=10-").expect(t, http.StatusPartialContent, cacheable)
		for want, redirected := range map[string]response{
			current:          b.get(old[i], "Accept", "text/html,*/*"),
			withKey(current): b.get(withKey(old[i])),
		} {
			last := redirected.expect(t, http.StatusOK, cacheable).Request
			if last.URL.RequestURI() != want {
				t.Fatalf("a bookmark leads to %s, want %s", last.URL, want)
			}
			response{Response: last.Response}.expect(t, http.StatusTemporaryRedirect, "no-store")
		}
	}
}

func TestKeyChangesExactlyWithTheBytes(t *testing.T) {
	alias := map[string]json.RawMessage{"alias": json.RawMessage(`"Town"`)}
	b := fileBench(t, nil)
	b.publishAt(towns(3, "a"), time.Unix(1e9, 0))
	paths := b.buttons()
	files := [][]byte{b.get(paths[0]).body, b.get(paths[1]).body}
	etag := b.get(townItems + "?f=gpkg").Header.Get("Etag")
	expect := func(name string, want ...bool) {
		for i, path := range b.buttons() {
			changed := !bytes.Equal(b.get(bothFiles[i]).expect(t, http.StatusOK, cacheable).body, files[i])
			if changed != want[i] || changed != (path != paths[i]) {
				t.Errorf("another %s: %s became %s, and the bytes changed: %t", name, paths[i], path, changed)
			}
		}
	}
	for name, change := range map[string]func(*model.Layer){
		"title":              func(l *model.Layer) { l.Title = "Cities" },
		"description":        func(l *model.Layer) { l.Description = "Some" },
		"licence":            func(l *model.Layer) { l.Terms.License.Name = "CC0-1.0" },
		"licence URL":        func(l *model.Layer) { l.Terms.License.URL = "https://example.org" },
		"attribution":        func(l *model.Layer) { l.Terms.Attribution = "The county" },
		"alias":              func(l *model.Layer) { l.Properties[0].Extra = alias },
		"column description": func(l *model.Layer) { l.Properties[0].Description = "Official" },
	} {
		b.publishAt(towns(3, "a"), time.Unix(1e9, 0), changeTowns(change))
		expect(name, true, true)
		b.get(townItems+"?f=gpkg", "If-None-Match", etag).expect(t, http.StatusOK, cacheable)
	}
	b.publishAt(towns(3, "a"), time.Unix(2e9, 0))
	expect("time", true, false)
	b.publishAt(towns(3, "a"), time.Unix(1e9, 0), changeTowns(func(l *model.Layer) { l.MinZoom = 3 }))
	expect("zoom range", false, false)
}

func TestNodeCatchesUpWithAKey(t *testing.T) {
	retitled := changeTowns(func(l *model.Layer) { l.Title = "Cities" })
	ahead := fileBench(t, nil)
	ahead.publish(towns(3, "a"), retitled)
	path := ahead.buttons()[0]
	edition := ahead.get(townItems).Header.Get(editionHeader)
	meanwhile := func() {}
	b := fileBench(t, func(c *Config) {
		c.PublishedEdition = func(context.Context, string, string) string {
			meanwhile()
			return edition
		}
	})
	b.publish(towns(3, "earlier"))
	b.get(path, "Range", "bytes=10-").expect(t, http.StatusServiceUnavailable, "no-store")
	b.publish(towns(3, "a"))
	b.get(path, "Range", "bytes=10-").expect(t, http.StatusGone, "no-store") // it may lag only for another layer
	if built := b.editionFiles(); len(built) > 0 {
		t.Errorf("another key built %q", built)
	}
	meanwhile = func() { b.publish(towns(3, "a"), retitled) }
	b.get(path, "Range", "bytes=10-").expect(t, http.StatusPartialContent, cacheable)
}

// Clients store these URLs, so they must not change unless export.Version does. They end in a file name, which wget uses
// for the download.
func TestLinksToFilesArePinned(t *testing.T) {
	b := fileBench(t, nil)
	b.publishAt(towns(3, "a"), time.Unix(1e9, 0), func(m *model.Model) { m.DataSources[0].Dialect = 12 })
	want := []string{
		"/ogc/collections/towns/files/exact-2befa9371e3051c2b7de6ddb/towns.gpkg",
		"/ogc/collections/towns/files/exact-6b5f97b4f067385e5bd43389/towns.parquet",
	}
	if got := b.buttons(); !slices.Equal(got, want) {
		t.Errorf("the buttons are %q", got)
	}
}

func TestEveryDownloadHasTheLayersMetadata(t *testing.T) {
	b := fileBench(t, nil)
	b.publish(towns(3, "a"))
	for _, path := range append([]string{townItems + "?f=gpkg"}, bothFiles...) {
		if !bytes.Contains(b.get(path).expect(t, http.StatusOK, cacheable).body, []byte("TITLE")) {
			t.Errorf("%s has no title", path)
		}
	}
}

func TestLayerPageCitesItsEdition(t *testing.T) {
	b := fileBench(t, nil)
	b.publishAt(towns(3, "a"), time.Unix(1e9, 0), changeTowns(func(l *model.Layer) {
		l.Terms = model.Terms{Attribution: "<b>Maps Ltd.", License: model.License{Name: "CC0-1.0"}}
	}))
	id := b.get(townItems).Header.Get(editionHeader)
	page := b.get(townPage)
	page.shows(t, "<code>"+id+"</code>",
		"Maps Ltd. Towns. Edition "+id+", 2001-09-09. CC0-1.0. "+b.server.URL+"/ogc/collections/towns<")
	if strings.Contains(string(page.body), "<b>Maps") {
		t.Error("the attribution is not escaped")
	}
	if strings.Contains(string(b.get("/ogc/collections/gone?f=html").body), "Edition") {
		t.Error("a layer without editions names one")
	}
}
