package reader_test

import (
	"archive/zip"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/readertest"
	"github.com/honua-io/honua-gitops/internal/model"
)

func TestAdvice(t *testing.T) {
	archive := func(names ...string) string {
		var out strings.Builder
		w := zip.NewWriter(&out)
		for _, name := range names {
			if _, err := w.Create(name); err != nil {
				t.Fatal(err)
			}
		}
		w.Close()
		return out.String()
	}
	for _, c := range [][3]string{
		{"a.geojson", `{"type":"FeatureCollection","name":"topology"`, ""},
		{"a.json", `{"type":"Topology"`, "TopoJSON; convert it with `ogr2ogr a.gpkg a.json`"},
		{"it's $(a).kml", "\ufeff<?xml?><kml>", `ogr2ogr 'it'\''s $(a).gpkg' 'it'\''s $(a).kml'`},
		{"-a.gpx", "<gpx>", "ogr2ogr ./-a.gpkg ./-a.gpx"},
		{"a.csv", archive("xl/workbook.xml"), "type of the data source to Excel"},
		{"a.csv", archive("content.xml"), "ogr2ogr a-converted.csv a.csv"},
		{"a.parquet", "PAR1\x15\x04", "`ogr2ogr a.gpkg a.parquet`, which needs a GDAL with the Parquet driver"},
		{"a.csv", "PAR1,PAR2\n1,2\n", "type of the data source to CSV"},
		{"a.fgb", "fgb\x03fgb\x00", "FlatGeobuf; convert it with `ogr2ogr a.gpkg a.fgb`"},
		{"a.kmz", archive("doc.kml"), "it is KMZ"},
		{"a.zip", archive(), "empty ZIP"},
		{"a.zip", archive("a.csv"), "unzip a.zip"},
		{"a.ZIP", archive("x/A.SHP"), "type of the data source to Shapefile"},
		{"a.shx", "\x00\x00\x27\x0a", "name a.shp"},
		{"a.TSV", "x\ty", "type of the data source to CSV"},
		{"a.gpkg", "SQLite format 3\x00", "type of the data source to GeoPackage"},
		{"a.geojson", "version https://git-lfs.github.com/spec/v1\n", "git add --renormalize a.geojson"},
	} {
		if got := reader.Advice(readertest.File(c[0], c[1]), model.TypeGeoJSON); !strings.Contains(got, c[2]) || (got == "") != (c[2] == "") {
			t.Errorf("%s: got %q, want %q", c[0], got, c[2])
		}
	}
}

func TestIdentifyTellsGeoJSONFromRecords(t *testing.T) {
	long := strings.Repeat("[1,2],", 50_000)
	for content, want := range map[string]string{
		`{"name":"a","type":"FeatureCollection","features":[]}`: "GeoJSON",
		`{"features":[{"geometry":null}],"type":"FeatureColl`:   "GeoJSON",
		`{"geometry":{"coordinates":[` + long:                   "GeoJSON",
		`{"coordinates":[1,2],"type":"Point"}`:                  "GeoJSON",
		`{"features":[{"lat":1,"lon":2}]}`:                      "JSON",
		`{"stops":[{"geometry":{"type":"Point"}}]}`:             "JSON",
		`{"stops":[` + long:                                     "JSON",
		`[{"lat":1,"lon":2}]`:                                   "JSON",
	} {
		if got, _ := reader.Identify(readertest.File("a.json", content)); got != want {
			t.Errorf("%.60s: got %s, want %s", content, got, want)
		}
	}
}
