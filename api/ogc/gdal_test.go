//go:build system

package ogc

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/honua-io/honua-gitops/internal/model"
)

// mixed is a collection whose first values do not reveal the types of the later ones.
const mixed = `{"type":"FeatureCollection","features":[
 {"type":"Feature","id":1,"geometry":{"type":"Point","coordinates":[1,2]},"properties":
  {"name":"1","count":1,"wide":1,"widest":1,"share":1,"day":null,"at":null,"yes":null,"code":"007","tags":["a","b,c"],"nothing":null}},
 {"type":"Feature","id":2,"geometry":{"type":"Point","coordinates":[-170.5,80]},"properties":
  {"name":"zwei","count":-2147483648,"wide":5000000000,"widest":9007199254740993,"share":26.75,"day":"2020-01-02","at":"2020-01-02T03:04:05.000Z","yes":true,"code":"12","tags":["d"],"nothing":null}},
 {"type":"Feature","id":3,"geometry":null,"properties":
  {"name":"3.5","count":null,"wide":-9007199254740991,"widest":null,"share":-0.1,"day":"1850-12-31","at":"2020-01-02T03:04:05.000Z","yes":false,"code":"x","tags":null,"nothing":null}}]}`

// GDAL copies every value of a collection, even with one feature per page, and knows the extent without reading features.
func TestRoundTripWithGDAL(t *testing.T) {
	b := newBench(t, nil)
	b.write("mixed.geojson", mixed)
	modelOf := func(source model.DataSource, layer model.Layer) *model.Model {
		source.ID = "source"
		layer.DataSource = "source"
		layer.Service = "gis-service"
		return &model.Model{
			Environment: "production", Settings: model.DefaultSettings(), DataSources: []model.DataSource{source},
			Services: []model.Service{{ID: "gis-service", Layers: []model.Layer{layer}}},
		}
	}
	b.activate("digest-1", modelOf(model.DataSource{Type: "GeoJSON", ConnectionString: "mixed.geojson"}, model.Layer{ID: "mixed"}))
	want := decode[featurePage](t, b.get("/ogc/collections/mixed/items"))
	run := func(program string, args ...string) string {
		t.Helper()
		out, err := exec.CommandContext(t.Context(), program, args...).CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", program, err, out)
		}
		return string(out)
	}
	at := "OAPIF:" + b.server.URL + "/ogc"
	info := run("ogrinfo", "-so", "-al", at)
	if !strings.Contains(info, "Extent: (-170.500000, 2.000000) - (1.000000, 80.000000)") || !strings.Contains(info, "tags: StringList") {
		t.Error(info)
	}
	run("ogr2ogr", "-oo", "PAGE_SIZE=1", filepath.Join(b.directory, "copy.gpkg"), at, "mixed")
	b.activate("digest-2", modelOf(model.DataSource{Type: "GeoPackage", ConnectionString: "copy.gpkg"}, model.Layer{ID: "copy", Table: "mixed"}))
	got := decode[featurePage](t, b.get("/ogc/collections/copy/items"))
	// From a schema, GDAL cannot make a number column that holds integers beyond 2^53, so they become texts.
	want.Features[0].Properties["widest"] = "1"
	want.Features[1].Properties["widest"] = "9007199254740993"
	for i, f := range want.Features {
		delete(got.Features[i].Properties, "fid")
		delete(got.Features[i].Properties, "tags") // GDAL's GeoPackages have no lists
		delete(f.Properties, "tags")
		if diff := cmp.Diff(f.Properties, got.Features[i].Properties); diff != "" || string(f.Geometry) != string(got.Features[i].Geometry) {
			t.Errorf("feature %d: %s\n%s %s", i+1, diff, f.Geometry, got.Features[i].Geometry)
		}
	}
}
