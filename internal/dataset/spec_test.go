package dataset

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

func TestSpecHasTheOptionsOfSourceAndLayer(t *testing.T) {
	file := catalog.DataFile{Path: "a.csv"}
	source := catalog.DataSource{Type: "CSV", Data: file}
	source.Options.X, source.Options.Y, source.Options.WKT, source.Options.Delimiter, source.Options.Encoding, source.Options.FileColumn = "x", "y", "wkt", ";", "latin1", "file"
	layer := &catalog.Layer{Table: "t", IDColumn: "id", GeometryColumn: "shape", SRID: 25832, Properties: []catalog.Property{{Name: "n", Type: "integer"}}}
	want := Spec{Type: "CSV", Files: []catalog.DataFile{file}, FileColumn: "file", IDColumn: "id", Options: reader.Options{
		Dialect: catalog.DialectV4, X: "x", Y: "y", WKT: "wkt", Delimiter: ";", Encoding: "latin1", Table: "t", GeometryColumn: "shape", SRID: 25832, Types: map[string]string{"n": "integer"},
	}}
	if got := SpecOf(source, layer); !reflect.DeepEqual(got, want) {
		t.Errorf("%+v", got)
	}
}

func TestFilesOfAShapefileBelongTogether(t *testing.T) {
	for _, test := range []struct {
		kind, files string
		want        [][]int
	}{
		{catalog.TypeShapefile, "a.shp A.DBF a.prj b.shp b.dbf", [][]int{{0, 1, 2}, {3, 4}}},
		{catalog.TypeShapefile, "a.shp b.dbf", [][]int{{0}, {1}}},
		{catalog.TypeShapefile, "a.shp a.SHP a.zip a.dbf", [][]int{{0}, {1}, {2}, {3}}},
		{catalog.TypeShapefile, ".dbf", [][]int{{0}}},
		{catalog.TypeGeoJSON, "a.shp a.dbf", [][]int{{0}, {1}}},
	} {
		spec := Spec{Type: test.kind}
		for name := range strings.FieldsSeq(test.files) {
			spec.Files = append(spec.Files, catalog.DataFile{Path: name})
		}
		if got := spec.groups(); !reflect.DeepEqual(got, test.want) {
			t.Errorf("%s: %v", test.files, got)
		}
	}
}

func TestOnlyASingleFileKeepsItsKeyInAnotherFolder(t *testing.T) {
	for count, same := range map[int]bool{1: true, 2: false} {
		in := func(folder string) Spec {
			return Spec{Files: slices.Repeat([]catalog.DataFile{{Path: folder + "/a.csv"}}, count)}
		}
		if spec := in("old"); (spec.Key() == in("new").Key()) != same || spec.Files[0].Path != "old/a.csv" {
			t.Errorf("%d files: %+v", count, spec)
		}
	}
}
