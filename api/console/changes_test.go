package console

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/api/admin"
	"github.com/honua-io/honua-gitops/internal/change/compare"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// The differences of a layer have its own filter and columns, and the rules of the preview: only those see them who may see
// the preview, and nothing is opened for them.
func TestChangesOfALayer(t *testing.T) {
	folder := t.TempDir()
	for file, depths := range map[string][]int{"now": {10, 20, 30}, "next": {10, 25, 30, 40}} {
		var wells []string
		for i, depth := range depths {
			wells = append(wells, fmt.Sprintf(`{"type":"Feature","id":%d,"geometry":{"type":"Point","coordinates":[%d,47]},"properties":{"depth":%d,"owner":"%s"}}`, i+1, i+1, depth, file))
		}
		if err := os.WriteFile(filepath.Join(folder, file), []byte(`{"type":"FeatureCollection","features":[`+strings.Join(wells, ",")+`]}`), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.WriteFile(filepath.Join(folder, "nameless"), []byte(`{"type":"FeatureCollection","features":[{"type":"Feature"}]}`), 0o600); err != nil {
		t.Fatal(err)
	}
	model := func(wells string) *model.Model {
		layer := model.Layer{ID: "wells", DataSource: "wells", Properties: []model.Property{{Name: "depth", Type: "integer"}}, Filter: "depth < 40"}
		other := model.Layer{ID: "nameless", DataSource: "nameless"}
		return &model.Model{Environment: "production", Services: []model.Service{{ID: "gis", Layers: []model.Layer{layer, other}}}, DataSources: []model.DataSource{
			{ID: "wells", Type: model.TypeGeoJSON, ConnectionString: wells}, {ID: "nameless", Type: model.TypeGeoJSON, ConnectionString: "nameless"},
		}}
	}
	b := newBuilderOf(t, folder)
	now, problems := b.registry.Build(t.Context(), registry.BuildInput{Environment: "production", Digest: "now", Model: model("now")})
	if now == nil {
		t.Fatal(problems)
	}
	b.registry.Swap("production", now)
	b.model = model("next")
	s := newSite(t, func(c *Config) {
		c.Preview = b
		c.PreviewRole = admin.Approver
		c.Catalogs = b.registry
	})
	changes := "/ui/preview/" + s.cluster.Create("production", "wells") + "/changes/"
	for _, test := range []struct {
		who, path string
		status    int
		want      string
	}{
		{ada, "wells", http.StatusOK, `"change":"changed","before":{"type":"Feature","id":2,"geometry":{"type":"Point","coordinates":[2,47]},"properties":{"depth":20}},"columns":["depth"]}],"numbers":{"added":0,"changed":1,"moved":0,"removed":0},"columns":{"depth":1}}`},
		{ada, "wells?bbox=0,40,1.5,50", http.StatusOK, `{"type":"FeatureCollection","features":[],"numbers":{"added":0,"changed":0,"moved":0,"removed":0}`},
		{ada, "wells?bbox=0,40", http.StatusBadRequest, "bbox"},
		{lou, "wells", http.StatusForbidden, "approver"},
		{ada, "roads", http.StatusConflict, "foreign is not open"},
		{ada, "lakes", http.StatusNotFound, "no layer"},
		{ada, "nameless", http.StatusOK, `"features":[]`},
		{ada, "wells?column=owner", http.StatusOK, `"features":[]`},
		{ada, "wells?against=" + s.cluster.Create("production", "the same wells"), http.StatusOK, `"features":[]`},
	} {
		status, answer, _ := s.ask("GET", changes+test.path, "", "Authorization", test.who)
		if status != test.status || !strings.Contains(answer, test.want) {
			t.Errorf("%s: %d %s", test.path, status, answer)
		}
		var found struct{ Features []struct{ ID int } }
		if err := json.Unmarshal([]byte(answer), &found); err != nil || (test.path == "wells" && test.status == http.StatusOK && !slices.Equal(found.Features, []struct{ ID int }{{2}})) {
			t.Errorf("%s: %v, %v", test.path, found, err)
		}
		if strings.Contains(answer, "owner") {
			t.Errorf("a hidden column is in %s", answer)
		}
	}
}

// The version with which a preview is compared needs the role in its own environment.
func TestChangesAgainstAnotherEnvironment(t *testing.T) {
	b := newBuilder(t)
	s := newSite(t, func(c *Config) {
		c.Preview = b
		c.PreviewRole = admin.Viewer
	})
	own := s.cluster.Create("production", "wells")
	foreign := s.cluster.Create("development", "wells")
	for _, path := range []string{"", "/changes/lakes"} {
		for who, refused := range map[string]bool{ada: false, lou: true} {
			_, alone, _ := s.ask("GET", "/ui/preview/"+own+path+"?against="+own, "", "Authorization", who)
			status, answer, _ := s.ask("GET", "/ui/preview/"+own+path+"?against="+foreign, "", "Authorization", who)
			if (answer != alone) != refused || (refused && status < http.StatusBadRequest) {
				t.Errorf("%s at %q: %d %s", who, path, status, answer)
			}
		}
	}
}

func TestCollectionHasAllOfTheDifferences(t *testing.T) {
	got, err := json.Marshal(collectionOf(compare.Differences{
		Rewritten: []string{"fid"}, NameColumn: "name",
		Features: []compare.Difference{{Change: "moved", Feature: []byte(`{"id":1}`), Before: []byte("no JSON")}},
	}))
	if string(got) != `{"type":"FeatureCollection","features":[{"id":1,"change":"moved"}],"rewritten":["fid"],"nameColumn":"name"}` || err != nil {
		t.Errorf("%s, %v", got, err)
	}
}
