package leader

import (
	"bytes"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
	"github.com/honua-io/honua-gitops/internal/syntax/glob"
	"github.com/honua-io/honua-gitops/reconciler/checkout"
)

var update = flag.Bool("update", false, "rewrite the golden files of unreleased dialects")

// newestReleasedDialect is the newest dialect whose golden file -update leaves alone.
const newestReleasedDialect = 13

// pinnedSource is a data source and the files of its repository. A file's content is its path, and a file whose name
// begins with "empty." has none.
type pinnedSource struct{ format, keys, folder, files string }

func pinnedSources() []pinnedSource {
	const (
		own    = "environments/prod/"
		common = "environments/common/data/"
	)
	return []pinnedSource{
		{"GeoJSON", `"connectionString": "a.geojson"`, common, "unnamed.geojson"},
		{"GeoJSON", `"path": "data/a.geojson"`, common, "a.geojson b.geojson"},
		{"GeoJSON", `"path": "data/a.geojson", "encoding": "gbk"`, common, "a.geojson"},
		{"GeoJSON", `"path": "/maps/*", "fileColumn": "file"`, "maps/", "a.json a.csvt a.prj b.gpkg-shm b.ndjson"},
		{"GeoJSON", `"path": "a.txt"`, own, "a.txt a.csvt"},

		{"CSV", `"connectionString": "a.csv"`, "", ""},
		{"CSV", `"path": "data/a.csv"`, common, "a.csv"},
		{"CSV", `"path": "data/a.csv", "x": "e", "y": "n", "delimiter": "tab", "encoding": "gbk"`, common, "a.csv a.csvt"},
		{"CSV", `"path": "a.TSV", "wkt": "shape"`, own, "a.TSV a.CSVT"},
		{"CSV", `"path": "empty.psv"`, own, "empty.psv empty.csvt"},
		{"CSV", `"path": "/maps/a.dat"`, "maps/", "a.dat a.csvt"},
		{"CSV", `"path": "/maps/*"`, "maps/", "a.csv a.Csvt b.txt c.csvt"},

		{"Shapefile", `"connectionString": "a.shp"`, "", ""},
		{"Shapefile", `"path": "data/a.shp", "encoding": "gbk"`, common, "a.shp a.shx a.dbf a.prj a.cpg a.qix"},
		{"Shapefile", `"path": "a.SHP"`, own, "a.SHP a.DBF a.Prj"},
		{"Shapefile", `"path": "empty.shp"`, own, "empty.shp empty.dbf empty.cpg"},
		{"Shapefile", `"path": "/maps/a.zip"`, "maps/", "a.zip a.dbf"},
		{"Shapefile", `"path": "/maps/a.dbf"`, "maps/", "a.shp a.dbf"},
		{"Shapefile", `"path": "/maps/*"`, "maps/", "a.shp a.dbf a.zip b.shp b.dbf b.prj c.txt"},
		{"Shapefile", `"path": "/maps/a.shp", "delimiter": ";"`, "maps/", "a.shp a.dbf"},

		{"GeoPackage", `"connectionString": "a.gpkg"`, "", ""},
		{"GeoPackage", `"path": "data/a.gpkg"`, common, "a.gpkg"},
		{"GeoPackage", `"path": "a.GPKG"`, own, "a.GPKG a.GPKG-wal a.GPKG-shm"},
		{"GeoPackage", `"path": "empty.gpkg"`, own, "empty.gpkg empty.gpkg-wal"},
		{"GeoPackage", `"path": "a.*"`, own, "a.gpkg a.gpkg-wal a.gpkg-shm"},
		{"GeoPackage", `"path": "/maps/a.gpkg", "encoding": "gbk"`, "maps/", "a.gpkg"},

		{"SQLite", `"connectionString": "Data Source=a.db"`, "", ""},
		{"PostgreSQL", `"connectionString": "${DB}"`, "", ""},
	}
}

// I6, I12: a released dialect gives every file format the digests, restrictions and index keys that it had in 0.5.0.
// Otherwise an upgrade would deploy again, change which layers are private, or import every file again.
func TestReleasedDialectsKeepDigestsRestrictionsAndIndexKeys(t *testing.T) {
	for dialect := model.Dialect(1); dialect <= model.NewestDialect; dialect++ {
		var got bytes.Buffer
		for _, source := range pinnedSources() {
			fmt.Fprintf(&got, "%s {%s} with %s{%s}\n", source.format, source.keys, source.folder, source.files)
			describeVersion(t, &got, dialect, source.read(dialect))
		}
		golden := filepath.Join("testdata", fmt.Sprintf("dialect%d.golden", dialect))
		if *update && dialect > newestReleasedDialect {
			if err := os.WriteFile(golden, got.Bytes(), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		want, err := os.ReadFile(golden)
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(string(want), got.String()); diff != "" {
			t.Errorf("%s (-want +got):\n%s", golden, diff)
		}
	}
}

// read returns a commit with a layer of the source. If the dialect has private layers, it has two of those.
func (s pinnedSource) read(dialect model.Dialect) *gitsync.Result {
	const layer = `"title": "T", "datasource": "d", "table": "Wells", "geometryColumn": "geom", "geometryType": "Point"`
	layers := `{"id": "all", "srid": 4326, ` + layer + `}`
	if dialect >= model.Dialect(4) {
		layers = `{"id": "all", "access": "private", "srid": 4326, ` + layer + `}, {"id": "extract", "access": "private",
"srid": 3857, "idColumn": "code", "filter": "depth > 1", "properties": [{"name": "name", "type": "string"}], ` + layer + `}`
	}
	fetched := fetchedWith(`{"services": [{"id": "s", "title": "S", "layers": [`+layers+`]}]}`, "")
	fetched.Files = append(fetched.Files, gitsync.File{
		Path:    parser.DataSourcesPath("prod"),
		Content: fmt.Appendf(nil, `{"datasources": [{"id": "d", "type": %q, %s}]}`, s.format, s.keys),
	})
	selected := checkout.Selector{}.Select("prod", fetched.Files)
	for name := range strings.FieldsSeq(s.files) {
		file := gitsync.File{Path: s.folder + name, Content: []byte(s.folder + name)}
		if strings.HasPrefix(name, "empty.") {
			file.Content = []byte{}
		}
		named := slices.ContainsFunc(selected.Data, func(pattern string) bool { return glob.Compile(pattern).Match(file.Path) })
		inDataFolder := parser.InDataFolder("prod", file.Path)
		switch {
		case named, inDataFolder && len(selected.Data) == 0 && dialect < model.Dialect(4):
			file.SHA256 = versioncodec.Digest(file.Content)
			file.Size = int64(len(file.Content))
		case inDataFolder, !strings.HasPrefix(file.Path, "environments/"):
			continue
		}
		fetched.Files = append(fetched.Files, file)
	}
	slices.SortFunc(fetched.Files, func(a, b gitsync.File) int { return strings.Compare(a.Path, b.Path) })
	return fetched
}

// describeVersion writes what a leader stores for a commit, and what a node derives from that.
func describeVersion(t *testing.T, w io.Writer, dialect model.Dialect, fetched *gitsync.Result) {
	t.Helper()
	candidate := prepare("prod", "main", baseline{dialect: dialect}, fetched)
	if candidate.Encoded == nil {
		fmt.Fprintf(w, "\trefused: %s%s\n", candidate.Code, candidate.ReasonCode)
		return
	}
	stored, err := planning.DecodeVersion(candidate.Encoded)
	if err != nil {
		t.Fatal(err)
	}
	fmt.Fprintf(w, "\tdigest: %s\n", candidate.Digest)
	for _, restriction := range stored.Restrictions {
		fmt.Fprintf(w, "\trestriction: %s\n", restriction)
	}
	model := stored.Parse("prod").Model
	source := model.DataSources[0]
	if source.Path == "" {
		return
	}
	for _, file := range source.Files {
		fmt.Fprintf(w, "\tfile: %s\n", file.Path)
	}
	for _, layer := range model.Services[0].Layers {
		fmt.Fprintf(w, "\tindex key of %s: %s\n", layer.ID, dataset.SpecOf(source, &layer).Key())
	}
}
