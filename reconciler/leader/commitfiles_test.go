package leader

import (
	"testing"

	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
)

// I12: an upgrade gives no other digest to a version of dialect 3 that is active or held. New versions get the new rules.
func TestDigestsOfTheThirdDialectSurviveAnUpgrade(t *testing.T) {
	const name = "environments/common/data/a.geojson"
	const named = `{"services":[],"dataSources":[{"id":"d","type":"GeoJSON","path":"data/a.geojson"}]}`
	withData := func(metadata string) *gitsync.Result {
		r := fetchedWith(metadata, "")
		r.Files = append(r.Files, gitsync.File{Path: name, Content: []byte("{}"), SHA256: versioncodec.Digest([]byte("{}")), Size: 2})
		return r
	}
	unread := func(metadata string) *gitsync.Result {
		r := fetchedWith(metadata, "")
		r.Unread = []string{name}
		return r
	}
	unnamed := []parser.File{{Path: name, Content: []byte("{}")}}
	for _, c := range []struct {
		metadata string
		read     func(string) *gitsync.Result
		next     model.Dialect
	}{{named, withData, model.NewestDialect}, {emptyCatalog, unread, model.Dialect(1)}} {
		old := prepare("prod", "main", baseline{dialect: model.Dialect(3)}, withData(c.metadata)).Digest
		for _, b := range []baseline{{digest: old}, {digest: "other", inUse: func(digest string) bool { return digest == old }}} {
			b.dialect = model.NewestDialect
			b.unnamed = unnamed
			if got := prepare("prod", "main", b, c.read(c.metadata)); got.Digest != old || len(got.Problems) > 0 {
				t.Errorf("%s: the digest changes; %v", c.metadata, got.Problems)
			}
			next, err := planning.DecodeVersion(prepare("prod", "main", b, c.read(c.metadata+"\n")).Encoded)
			if err != nil || next.Dialect != c.next || len(next.Files) != 1 {
				t.Errorf("%s: the next version has dialect %d and %d files; %v", c.metadata, next.Dialect, len(next.Files), err)
			}
			if prepare("prod", "main", b, fetchedWith(c.metadata, "")).Digest == old {
				t.Errorf("%s: a deleted file stays", c.metadata)
			}
		}
	}
}

// I12: an upgrade gives no other digest to a version of dialect 4. New versions get the newest dialect only once
// every node can read it, and their plan reads the data in the dialect that is stored.
func TestDigestsOfTheFourthDialectSurviveAnUpgrade(t *testing.T) {
	const metadata = `{"services":[],"dataSources":[{"id":"d","type":"GeoJSON","path":"data/a.geojson"}]}`
	read := func(metadata string) *gitsync.Result {
		r := fetchedWith(metadata, "")
		r.Files = append(r.Files, gitsync.File{
			Path: "environments/common/data/a.geojson", Content: []byte("{}"), SHA256: versioncodec.Digest([]byte("{}")), Size: 2,
		})
		return r
	}
	old := prepare("prod", "main", baseline{dialect: model.Dialect(4)}, read(metadata)).Digest
	for _, dialect := range []model.Dialect{format.Floor, model.NewestDialect} {
		var planned model.Dialect
		b := baseline{digest: old, dialect: dialect}
		if got := prepare("prod", "main", b, read(metadata)); got.Digest != old {
			t.Errorf("dialect %d: the digest changes; %v", dialect, got.Problems)
		}
		b.exposures = func(_, m *model.Model) []model.Problem {
			planned = m.DataSources[0].Dialect
			return nil
		}
		next, err := planning.DecodeVersion(prepare("prod", "main", b, read(metadata+"\n")).Encoded)
		if err != nil || next.Dialect != dialect || planned != dialect {
			t.Errorf("dialect %d: the next version is stored in dialect %d and planned in %d; %v", dialect, next.Dialect, planned, err)
		}
	}
}

// 0.4.0 read a .csvt outside the data folders as an ordinary file. That it is data now must deploy nothing.
func TestSidecarKeepsTheDigestOfTheFourthDialect(t *testing.T) {
	read := func(sidecarIsData bool) *gitsync.Result {
		r := fetchedWith(`{"services":[],"dataSources":[{"id":"d","type":"CSV","path":"a.csv"}]}`, "")
		asData := func(path, content string) gitsync.File {
			return gitsync.File{Path: path, Content: []byte(content), SHA256: versioncodec.Digest([]byte(content)), Size: int64(len(content))}
		}
		sidecar := gitsync.File{Path: "environments/prod/a.csvt", Content: []byte("String")}
		if sidecarIsData {
			sidecar = asData(sidecar.Path, "String")
		}
		r.Files = append([]gitsync.File{asData("environments/prod/a.csv", "x,y"), sidecar}, r.Files...)
		return r
	}
	old := prepare("prod", "main", baseline{dialect: model.Dialect(4)}, read(false)).Digest
	for _, dialect := range []model.Dialect{format.Floor, model.NewestDialect} {
		if got := prepare("prod", "main", baseline{digest: old, dialect: dialect}, read(true)); old == "" || got.Digest != old {
			t.Errorf("dialect %d: the digest changes; %v", dialect, got.Problems)
		}
	}
}
