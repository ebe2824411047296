package dataset

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/honua-io/honua-gitops/internal/dataset/index"
	"github.com/honua-io/honua-gitops/internal/model"
)

func TestMain(m *testing.M) {
	if len(os.Args) == 2 && os.Args[1] == WorkerCommand {
		os.Exit(WorkerMain(context.Background(), os.Stdin, os.Stdout))
	}
	os.Exit(m.Run())
}

// lab is the disk of a node.
type lab struct {
	*testing.T

	data, indexes string
	reads         atomic.Int64 // files that were imported
}

func newLab(t *testing.T) *lab {
	return &lab{T: t, data: t.TempDir(), indexes: filepath.Join(t.TempDir(), "index")}
}

// start returns the cache of a new process.
func (l *lab) start(config Config) *Cache {
	config.Directory = l.indexes
	config.Locate = func(file model.DataFile) string {
		l.reads.Add(1)
		return filepath.Join(l.data, file.SHA256)
	}
	c := NewCache(config)
	l.Cleanup(c.Close)
	return c
}

func (l *lab) must(err error) {
	l.Helper()
	if err != nil {
		l.Fatal(err)
	}
}

// commit stores GeoJSON files, named data/0.geojson and so on, as one data source.
func (l *lab) commit(contents ...string) Spec {
	source := model.DataSource{Type: model.TypeGeoJSON, Dialect: model.Dialect(4)}
	for i, content := range contents {
		file := model.DataFile{Path: fmt.Sprintf("data/%d.geojson", i), SHA256: fmt.Sprintf("%x", sha256.Sum256([]byte(content))), Size: int64(len(content))}
		l.must(os.WriteFile(filepath.Join(l.data, file.SHA256), []byte(content), 0o600))
		source.Files = append(source.Files, file)
	}
	return SpecOf(source, &model.Layer{})
}

func (l *lab) open(c *Cache, spec Spec) *index.Index {
	l.Helper()
	x, err := c.Open(l.Context(), spec)
	l.must(err)
	l.Cleanup(x.Close)
	return x
}

// expectOnDisk checks that the folder has these indexes and nothing else.
func (l *lab) expectOnDisk(specs ...Spec) {
	l.Helper()
	var want []string
	for _, spec := range specs {
		want = append(want, filepath.Join(l.indexes, spec.Key()+indexEnding))
	}
	slices.Sort(want)
	if got, _ := filepath.Glob(filepath.Join(l.indexes, "*")); !slices.Equal(got, want) {
		l.Errorf("on disk: %q, want %q", got, want)
	}
}

// collectionOf returns a file with a feature for each geometry.
func collectionOf(geometries ...string) string {
	features := make([]string, len(geometries))
	for i, geometry := range geometries {
		features[i] = fmt.Sprintf(`{"type":"Feature","id":%d,"properties":{"n":%[1]d},"geometry":%s}`, i, geometry)
	}
	return `{"type":"FeatureCollection","features":[` + strings.Join(features, ",\n") + `]}`
}

func shape(kind, coordinates string) string {
	return `{"type":"` + kind + `","coordinates":` + coordinates + `}`
}

func pointsFile(n int) string {
	return collectionOf(slices.Repeat([]string{shape("Point", "[7,51]")}, n)...)
}

// large is a number of points that is imported in a child.
const large = 12_000
