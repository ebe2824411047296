package dataset

import (
	"reflect"
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
)

func TestSpecHasTheOptionsOfSourceAndLayer(t *testing.T) {
	file := model.DataFile{Path: "a.csv"}
	source := model.DataSource{Type: "CSV", Data: file}
	source.Options.X = "x"
	source.Options.Y = "y"
	source.Options.WKT = "wkt"
	source.Options.Delimiter = ";"
	source.Options.Encoding = "latin1"
	source.Options.FileColumn = "file"
	layer := &model.Layer{Table: "t", IDColumn: "id", GeometryColumn: "shape", SRID: 25832, Properties: []model.Property{{Name: "n", Type: "integer"}}}
	want := Spec{Type: "CSV", Files: []model.DataFile{file}, FileColumn: "file", IDColumn: "id",
		Dialect: model.Dialect(4), X: "x", Y: "y", WKT: "wkt", Delimiter: ";", Encoding: "latin1", Table: "t", GeometryColumn: "shape", SRID: 25832, Types: map[string]string{"n": "integer"}}
	if got := SpecOf(source, layer); !reflect.DeepEqual(got, want) {
		t.Errorf("%+v", got)
	}
}

func TestEveryFileFormatHasAReader(t *testing.T) {
	for format := range fileformat.All() {
		if readerOf(format.Name, nil) == nil {
			t.Errorf("readerOf lacks %s", format.Name)
		}
	}
}

func TestOnlyASingleFileKeepsItsKeyInAnotherFolder(t *testing.T) {
	for count, same := range map[int]bool{1: true, 2: false} {
		in := func(folder string) Spec {
			return Spec{Files: slices.Repeat([]model.DataFile{{Path: folder + "/a.csv"}}, count)}
		}
		if spec := in("old"); (spec.Key() == in("new").Key()) != same || spec.Files[0].Path != "old/a.csv" {
			t.Errorf("%d files: %+v", count, spec)
		}
	}
}
