package parser

import (
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
)

// feedSources name data files in each possible way.
var feedSources = []string{
	`{"id": "s", "type": "CSV", "path": "data/a.csv"}`,
	`{"id": "s", "type": "CSV", "path": "data/*.csv"}`,
	`{"id": "s", "type": "CSV", "path": "data/b*.csv", "fileColumn": "file"}`,
	`{"id": "s", "type": "GeoJSON", "path": "/maps/c.geojson"}, {"id": "t", "type": "CSV", "path": "data/b.csv"}`,
	`{"id": "s", "type": "GeoJSON", "connectionString": "Data Source=elsewhere.geojson"}`,
}

func feedFiles(sources string) []File {
	const layer = `{"id": "l", "title": "L", "datasource": "s", "geometryType": "Point", "srid": 4326}`
	return []File{
		{Path: DataSourcesPath("a"), Content: []byte(`{"datasources": [` + sources + `]}`)},
		{Path: MetadataPath("a"), Content: []byte(`{"services": [{"id": "m", "title": "M", "layers": [` + layer + `]}]}`)},
	}
}

func dataFileOfSize(path string, size int) model.DataFile {
	return model.DataFile{Path: path, SHA256: fmt.Sprintf("%x", sha256.Sum256(make([]byte, size))), Size: int64(size)}
}

// I6: a shared model equals the one that a restarted node parses, and later commits leave it unchanged.
func TestParseSharedEqualsAFullParse(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 0))
	cache := NewCache(nil)
	paths := strings.Fields("environments/a/data/a.csv environments/a/data/a.csvt environments/common/data/b.csv maps/c.geojson")
	files := feedFiles(feedSources[0])
	dialect := model.NewestDialect
	var lastGot, lastWant Parsed
	shared := 0
	for step := range 2000 {
		switch r.IntN(20) {
		case 0, 1:
			files = feedFiles(feedSources[r.IntN(len(feedSources))])
		case 2:
			dialect = model.NewestDialect - model.Dialect(r.IntN(4))
		}
		var data []model.DataFile
		for _, path := range paths {
			switch r.IntN(40) {
			case 0: // deleted
			case 1:
				data = append(data, model.DataFile{Path: path}) // not read
			case 2:
				data = append(data, dataFileOfSize(path, 0))
			default:
				data = append(data, dataFileOfSize(path, 1+r.IntN(2)))
			}
		}
		got := cache.ParseShared(dialect, "a", files, data)
		want := ParseWith(dialect, "a", files, data)
		if !reflect.DeepEqual(got, want) {
			t.Fatalf("step %d: got %+v, want %+v", step, got.Model, want.Model)
		}
		if !reflect.DeepEqual(lastGot, lastWant) {
			t.Fatalf("step %d changed the model before it", step)
		}
		if sharesServices(got.Model, lastGot.Model) {
			shared++
		}
		lastGot = got
		lastWant = want
	}
	if shared < 500 {
		t.Errorf("only %d models were shared", shared)
	}
}

func sharesServices(a, b *model.Model) bool {
	return a != nil && b != nil && &a.Services[0] == &b.Services[0]
}
