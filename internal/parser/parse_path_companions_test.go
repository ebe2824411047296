package parser

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
)

func TestCompanionsOfTablesDependOnTheDialect(t *testing.T) {
	var data []model.DataFile
	for name := range strings.FieldsSeq("t/a.csv t/a.csvt t/b.csv g/a.gpkg g/a.gpkg-wal g/b.gpkg") {
		data = append(data, model.DataFile{Path: name, SHA256: "00", Size: 1})
	}
	data = append(data, model.DataFile{Path: "g/b.gpkg-wal", SHA256: "00"}) // an empty log has no edits
	for _, test := range []struct {
		dialect                model.Dialect
		sourceType, path, want string
	}{
		{model.Dialect(5), model.TypeCSV, "/t/*", "t/a.csv t/a.csvt t/b.csv"},
		{model.Dialect(5), model.TypeCSV, "/t/a.csv", "t/a.csv t/a.csvt"},
		{model.Dialect(5), model.TypeGeoJSON, "/t/a.csv", "t/a.csv"},
		{model.Dialect(5), model.TypeGeoPackage, "/g/*", "g/a.gpkg g/a.gpkg-wal g/b.gpkg"},
		{model.Dialect(4), model.TypeCSV, "/t/a.csv", "t/a.csv"},
		{model.Dialect(4), model.TypeGeoPackage, "/g/*.gpkg", "g/a.gpkg g/b.gpkg"},
	} {
		metadata := `{"services": [], "datasources": [{"id": "a", "type": "` + test.sourceType + `", "path": "` + test.path + `"}]}`
		parsed := ParseWith(test.dialect, "production", []File{{Path: MetadataPath("production"), Content: []byte(metadata)}}, data)
		if parsed.Model == nil {
			t.Fatal(parsed.Problems)
		}
		var got []string
		for _, file := range parsed.Model.DataSources[0].Files {
			got = append(got, file.Path)
		}
		if strings.Join(got, " ") != test.want || parsed.Dialect > model.Dialect(4) {
			t.Errorf("%+v: %q in dialect %d", test, got, parsed.Dialect)
		}
	}
}
