package catalog

import (
	"strings"
	"testing"
)

func TestCompanionsOfTablesDependOnTheDialect(t *testing.T) {
	var data []DataFile
	for name := range strings.FieldsSeq("t/a.csv t/a.csvt t/b.csv g/a.gpkg g/a.gpkg-wal g/b.gpkg") {
		data = append(data, DataFile{Path: name, SHA256: "00", Size: 1})
	}
	data = append(data, DataFile{Path: "g/b.gpkg-wal", SHA256: "00"}) // an empty log has no edits
	for _, test := range []struct {
		dialect                Dialect
		sourceType, path, want string
	}{
		{DialectV5, TypeCSV, "/t/*", "t/a.csv t/a.csvt t/b.csv"},
		{DialectV5, TypeCSV, "/t/a.csv", "t/a.csv t/a.csvt"},
		{DialectV5, TypeGeoJSON, "/t/a.csv", "t/a.csv"},
		{DialectV5, TypeGeoPackage, "/g/*", "g/a.gpkg g/a.gpkg-wal g/b.gpkg"},
		{DialectV4, TypeCSV, "/t/a.csv", "t/a.csv"},
		{DialectV4, TypeGeoPackage, "/g/*.gpkg", "g/a.gpkg g/b.gpkg"},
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
		if strings.Join(got, " ") != test.want || parsed.Dialect > DialectV4 {
			t.Errorf("%+v: %q in dialect %d", test, got, parsed.Dialect)
		}
	}
}
