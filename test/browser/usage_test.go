//go:build system && slow

package browser

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/pages"
)

// leafletFolder is where Debian's package libjs-leaflet has the library.
const leafletFolder = "/usr/share/javascript/leaflet"

// standIns replace MapLibre and OpenLayers, which are not in Debian. Like the libraries, they fetch a tile from the URL that
// a sample gives them.
const standIns = `
const tile = async (template) => {
	const response = await fetch(template.replace(/\{[xyz]\}/g, '0'));
	window.drawn = response.headers.get('Content-Type') === 'application/vnd.mapbox-vector-tile';
};
window.maplibregl = { Map: function ({ container, bounds, style: { sources, layers } }) {
	const points = layers.find((layer) => layer.type === 'circle');
	if (document.getElementById(container) && bounds.length === 4 && points['source-layer'] === 'cities') tile(sources[points.source].tiles[0]);
	this.getSource = (id) => sources[id] && { setTiles: (tiles) => { window.switched = tiles[0] !== sources[id].tiles[0]; } };
} };
window.setInterval = (callback) => { window.tick = callback; };
function Options(options) { Object.assign(this, options); }
window.ol = {
	source: { VectorTile: Options }, layer: { VectorTile: Options }, format: { MVT: Options }, proj: { transformExtent: (box) => box },
	View: Options,
	Map: function ({ layers }) { this.getView = () => ({ fit: (box) => box.length === 4 && tile(layers[0].source.urls[0]) }); },
};`

// sampleSite serves the web samples as pages of another site, with local libraries instead of those of the CDN.
func sampleSite(t *testing.T, samples map[string]string) string {
	leaflet, err := os.ReadFile(filepath.Join(leafletFolder, "leaflet.js"))
	if err != nil {
		t.Fatal(err)
	}
	mux := http.NewServeMux()
	mux.HandleFunc("/cdn/", func(w http.ResponseWriter, r *http.Request) {
		switch filepath.Base(r.URL.Path) {
		case "leaflet.js":
			_, _ = io.WriteString(w, string(leaflet)+"\n;L.Map.addInitHook(function () { this.on('layeradd', () => { window.drawn = Object.keys(this._layers).length > 10; }); });")
		case "maplibre-gl.js", "ol.js":
			_, _ = io.WriteString(w, standIns)
		}
	})
	mux.HandleFunc("/{library}", func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Security-Policy", "script-src 'self' 'unsafe-inline'; style-src 'self' 'unsafe-inline'")
		_, _ = io.WriteString(w, strings.ReplaceAll(samples[r.PathValue("library")], "https://unpkg.com/", "/cdn/"))
	})
	site := httptest.NewServer(mux)
	t.Cleanup(site.Close)
	return site.URL
}

// The samples of "Use this layer" run as they are. The console and the page of the layer show the same ones.
func TestSamplesOfALayerRun(t *testing.T) {
	c := harness.Start(t, harness.Options{Nodes: 1})
	c.Repo.Write("environments/development/appsettings.json", `{"Ogc": {"Access": "public"}, "Cors": {"Enabled": true, "AllowedOrigins": ["*"]}}`)
	c.AwaitServed("development", c.Repo.Commit("Let other sites read the layers"))
	p := openBrowser(t)

	p.open(address(c.Nodes[0]) + "/environments/development/ogc/collections/cities")
	p.shows("Use this layer")
	onPage := evaluate[map[string]string](p, `Object.fromEntries([...document.querySelectorAll('.usage details:not([open])')].map((e) => [e.firstChild.textContent, e.querySelector('pre').textContent]))`)
	p.open(address(c.Nodes[0]) + "/ui/layers/development/cities")
	p.await("the texts", "(() => { const box = document.querySelector('details.use'); if (box) box.open = true; return box; })()")
	p.shows("OpenLayers")
	inConsole := evaluate[map[string]string](p, `Object.fromEntries([...document.querySelectorAll('.use dt')].map((e) => [e.textContent, e.nextElementSibling.querySelector('pre').textContent]))`)
	if len(onPage) != 7 || len(inConsole) != len(onPage) {
		t.Fatalf("the page has %d texts, the console %d", len(onPage), len(inConsole))
	}
	for program, text := range onPage {
		if inConsole[program] != text {
			t.Errorf("%s: the page says %s, and the console %s", program, text, inConsole[program])
		}
	}

	onPage["following"] = strings.TrimSuffix(onPage["MapLibre"], "</script>") + pages.One(t, "text maplibre").Text + "</script>"
	site := sampleSite(t, onPage)
	for _, library := range []string{"MapLibre", "OpenLayers", "Leaflet"} {
		p.open(site + "/" + library)
		p.await("the cities in "+library, "window.drawn")
	}
	for _, script := range []string{onPage["curl"], onPage["GDAL"] + " && ogrinfo -al cities.gpkg"} {
		shell := exec.CommandContext(t.Context(), "sh", "-c", script)
		shell.Dir = t.TempDir()
		if out, err := shell.CombinedOutput(); err != nil || !strings.Contains(string(out), "Tokyo") {
			t.Errorf("%s: %v\n%.500s", script, err, out)
		}
	}

	// With the guide's addition, the MapLibre sample follows a publication.
	p.open(site + "/following")
	p.await("the timer", "Boolean(window.tick)")
	c.Repo.WriteCities("development", "Tōkyō", 300)
	c.AwaitServed("development", c.Repo.Commit("Rename a city"))
	p.await("the new tiles", "(window.tick(), window.switched)")
}
