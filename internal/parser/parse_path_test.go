package parser_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
	"github.com/honua-io/honua-gitops/internal/syntax/glob"
)

// inFolders spells out the folders of environments.
func inFolders(text string) string {
	return strings.NewReplacer("OWN/", "environments/production/", "COMMON/", "environments/common/", "OTHER/", "environments/staging/").Replace(text)
}

func withPath(sourceType, path string) []parser.File {
	return []parser.File{{
		Path:    parser.MetadataPath("production"),
		Content: fmt.Appendf(nil, `{"services":[],"dataSources":[{"id":"d","type":%q,"path":%q}]}`, sourceType, inFolders(path)),
	}}
}

func dataNamed(names string) (data []model.DataFile) {
	for name := range strings.FieldsSeq(inFolders(names)) {
		name, content, _ := strings.Cut(name, "=")
		data = append(data, model.DataFile{Path: name, SHA256: "hash" + content, Size: 1})
	}
	return data
}

func TestPaths(t *testing.T) {
	data := dataNamed("z.json t/b.json t/a/c.json OWN/data/b.json COMMON/data/a.json COMMON/data/c.json OWN/o.json OTHER/data/s.json " +
		"OWN/x.csv COMMON/x.csv OWN/data/*.txt OWN/data/1.txt s/A.SHP s/A.DBF s/A.prj s/A.xml s/b.shp s/b.dbf")
	data = append(data, model.DataFile{Path: "t/unread.json"})
	for _, c := range []struct{ sourceType, path, files, problem string }{
		{"GeoJSON", "data/a.json", "COMMON/data/a.json", ""},
		{"GeoJSON", "data/*.txt", "OWN/data/*.txt", ""},
		{"GeoJSON", "./o.json", "OWN/o.json", ""},
		{"GeoJSON", "/z.json", "z.json", ""},
		{"GeoJSON", "/t/**/*.json", "t/a/c.json t/b.json", ""},
		{"GeoJSON", "data/*.json", "COMMON/data/a.json OWN/data/b.json COMMON/data/c.json", ""},
		{"GeoJSON", "/environments/**/*.json", "COMMON/data/a.json COMMON/data/c.json OWN/data/b.json OWN/o.json", ""},
		{"Shapefile", "/s/A.SHP", "s/A.SHP s/A.DBF s/A.prj", ""},
		{"Shapefile", "/s/*", "s/A.SHP s/A.DBF s/A.prj s/b.shp s/b.dbf", ""},
		{"CSV", "*.csv", "", "names two files"},
		{"CSV", "/t/*.csv", "", "no file matches t/*.csv"},
		{"GeoJSON", "/t/unraed.json", "", `"/t/unread.json"`},
		{"GeoJSON", "/../z.json", "", "cannot leave"},
		{"GeoJSON", "../staging/data/s.json", "", "cannot leave"},
		{"GeoJSON", "/OTHER/data/s.json", "", "another environment"},
	} {
		files := withPath(c.sourceType, c.path)
		parsed := parser.ParseWith(model.Dialect(4), "production", files, data)
		if said := fmt.Sprint(parsed.Problems); (parsed.Model == nil) != (c.problem != "") || !strings.Contains(said, c.problem) {
			t.Errorf("%s: %s", c.path, said)
		}
		if parsed.Model == nil {
			continue
		}
		source := parsed.Model.DataSources[0]
		if !slices.Equal(source.Files, dataNamed(c.files)) || len(parsed.Model.Files) != 0 {
			t.Errorf("%s: %v, and other files %v", c.path, source.Files, parsed.Model.Files)
		}
		_, patterns := parser.NamedFiles("production", files)
		if slices.ContainsFunc(source.Files, func(f model.DataFile) bool { return !glob.NewSet(patterns...).Match(f.Path) }) {
			t.Errorf("%s: only %v would be read", c.path, patterns)
		}
		// I6: a node has only the files of the version.
		if node := parser.ParseWith(parsed.Dialect, "production", files, parsed.Model.DataFiles()); node.Model == nil || node.Model.DataSources[0].Data != source.Data {
			t.Errorf("%s: in dialect %d: %v", c.path, parsed.Dialect, node.Problems)
		}
	}
}

func TestDigestOfSeveralFiles(t *testing.T) {
	seen := map[string]string{}
	for _, names := range []string{"a.shp a.dbf", "a.shp a.dbf=2", "a.shp a.dbf a.prj", "b.shp b.dbf", "a.shp a.dbf b.shp"} {
		all := parser.ParseWith(model.Dialect(4), "production", withPath("Shapefile", "/*.shp"), dataNamed(names)).Model.DataSources[0].Data
		if other, same := seen[all.SHA256]; same || all.Size != int64(len(strings.Fields(names))) {
			t.Errorf("%s: %v, like %q", names, all, other)
		}
		seen[all.SHA256] = names
	}
}
