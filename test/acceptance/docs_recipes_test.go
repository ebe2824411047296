package acceptance

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/pages"
)

func publishedStops(t *testing.T) *workingTree {
	t.Helper()
	w := newWorkingTree(t)
	w.write("data/stops.csv", stopsCSV(0))
	w.run("honua layer add data/stops.csv && git add -A && git commit -m Publish")
	return w
}

func TestDocumentedRecipes(t *testing.T) {
	t.Parallel()
	const layerFile = "environments/common/layers/stops.yaml"
	w := publishedStops(t)
	blocks := pages.Marked(t, "recipes")
	rename := blocks[0]
	hide := blocks[1]
	undo := blocks[2]
	arcGIS := blocks[3]

	w.write("data/stops.csv", strings.Replace(stopsCSV(0), ",name,", ",stop_name,", 1))
	w.follow(rename)
	w.run("git commit -am Rename")

	w.run("grep -v stop_name " + layerFile + " > edited && mv edited " + layerFile)
	w.follow(hide)

	w.follow(undo)
	w.run("git diff --exit-code HEAD~2")

	w.write("data/hydrants.geojson", `{"type": "FeatureCollection", "features": [
{"type": "Feature", "id": 1, "geometry": {"type": "Point", "coordinates": [4.3, 51.9]},
 "properties": {"OBJECTID": 1, "ASSET": "H-70", "INSTALL_DATE": 1767225600000}},
{"type": "Feature", "id": 2, "geometry": {"type": "Point", "coordinates": [4.4, 51.8]},
 "properties": {"OBJECTID": 2, "ASSET": "H-12", "INSTALL_DATE": 1167609600000}}]}`)
	w.follow(arcGIS)
	w.run("grep 'INSTALL_DATE.*epoch: milliseconds' environments/common/layers/hydrants.yaml")
}

// The documented script commits only if the download succeeded and changed the data.
func TestDocumentedNightlyLoad(t *testing.T) {
	t.Parallel()
	script := pages.One(t, "text nightly").Text
	if need := missing(script); need != "" {
		t.Skip("the script needs", need)
	}
	source := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/stops.csv" {
			http.NotFound(w, r)
			return
		}
		_, _ = io.WriteString(w, stopsCSV(1))
	}))
	defer source.Close()
	w := publishedStops(t)
	origin := t.TempDir()
	w.run("git init -q --bare " + origin + " && git remote add origin " + origin + " && git push -qu origin HEAD")
	w.write(".git/nightly.sh", script)
	load := "env no_proxy=127.0.0.1 SOURCE_URL=" + source.URL
	w.run("! " + load + "/missing sh .git/nightly.sh")
	w.run(load + "/stops.csv sh .git/nightly.sh")
	w.run(load + "/stops.csv sh .git/nightly.sh")
	if got := w.run("git log --format=%s @{upstream}"); got != "Update the stops\nPublish\n" {
		t.Errorf("the repository has the commits %q", got)
	}
}
