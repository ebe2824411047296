package indexed

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// site is a registry with one committed file, which is also in the data directory as local.geojson.
type site struct {
	*registry.Registry

	t                *testing.T
	data, indexes    string
	committed, local model.DataSource
}

func newSite(t *testing.T, content string) *site {
	t.Helper()
	hash := fmt.Sprintf("%x", sha256.Sum256([]byte(content)))
	driver, data := testDriver(t, map[string]string{hash: content, "local.geojson": content})
	s := &site{
		t: t, data: data, indexes: t.TempDir(), local: model.DataSource{Type: model.TypeGeoJSON, ConnectionString: "local.geojson"},
		committed: model.DataSource{Type: model.TypeGeoJSON, Dialect: model.Dialect(4), Data: model.DataFile{Path: "f.geojson", SHA256: hash, Size: int64(len(content))}},
	}
	driver.config.Indexes = dataset.NewCache(dataset.Config{Directory: s.indexes, Locate: func(f model.DataFile) string { return filepath.Join(data, f.SHA256) }})
	t.Cleanup(driver.config.Indexes.Close)
	var err error
	s.Registry, err = registry.New(registry.Config{
		Drivers: map[string]registry.Driver{model.TypeGeoJSON: driver}, Importer: driver, Stored: func(name string) bool { return name == hash },
		LookupEnv: os.LookupEnv, ReadFile: os.ReadFile, Logger: driver.config.Logger,
	})
	s.must(err)
	t.Cleanup(func() { s.must(s.Close(context.Background())) })
	return s
}

func (s *site) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// build returns a catalog with a layer for each srid.
func (s *site) build(source model.DataSource, srids ...int) *registry.Catalog {
	m := &model.Model{DataSources: []model.DataSource{source}, Services: []model.Service{{}}}
	for _, srid := range srids {
		m.Services[0].Layers = append(m.Services[0].Layers, model.Layer{ID: strconv.Itoa(srid), SRID: srid})
	}
	s.must(s.Prepare(s.t.Context(), m, nil))
	built, _ := s.Build(s.t.Context(), registry.BuildInput{Model: m})
	s.t.Cleanup(built.Release)
	return built
}

// expect checks the feature 1 of a layer, or the error.
func (s *site) expect(layer *registry.Layer, want string) {
	s.t.Helper()
	if feature, err := layer.Get(s.t.Context(), "1", geo.CRS{}); !strings.Contains(fmt.Sprint(string(feature), err), want) {
		s.t.Errorf("%s, %v; want %s", feature, err, want)
	}
}

func (s *site) onDisk() []string {
	files, _ := filepath.Glob(filepath.Join(s.indexes, "*"))
	return files
}

func TestLayersReadOneFileInTheirOwnWays(t *testing.T) {
	s := newSite(t, `{"type":"Point","coordinates":[500000,0]}`)
	layers := s.build(s.committed, 32632, 32633).Layers()
	s.must(os.RemoveAll(s.data)) // Prepare has read all that is needed
	s.must(s.Prune(nil, nil))
	s.expect(layers[0], "[9,0]")
	s.expect(layers[1], "[15,0]")
	s.must(s.Prune(nil, func(string) bool { return true }))
	s.expect(layers[0], geo.ErrUnavailable.Error())
}

func TestConnectionStringsDoNotReachCommittedFiles(t *testing.T) {
	s := newSite(t, cities)
	s.expect(s.build(s.committed, 0).Layers()[0], "Paris")
	for connection, want := range map[string]string{
		"local.geojson": "Paris", s.committed.Data.SHA256: "came with a commit", "File=./" + s.committed.Data.SHA256: "came with a commit",
		dataset.SpecOf(s.committed, &model.Layer{}).Key(): "does not exist",
	} {
		s.expect(s.build(model.DataSource{Type: model.TypeGeoJSON, ConnectionString: connection}, 0).Layers()[0], want)
	}
}

func TestFlawsOfCommittedFilesAreNoDrift(t *testing.T) {
	s := newSite(t, collection(goodFeature, `{"type":"Feature","properties":{"n":1,"n":1}}`))
	for name, source := range map[string]model.DataSource{"committed": s.committed, "local": s.local} {
		built := s.build(source, 0)
		built.Acquire()
		s.Swap(name, built)
		if results, _ := s.Probe(t.Context(), name); !results[0].OK || (results[0].Damaged != "") != (name == "local") {
			t.Errorf("%s: %+v", name, results)
		}
	}
}

// A page that the disk cannot deliver costs one request, and not the process.
func TestIndexIsCutWhileItIsServed(t *testing.T) {
	for _, committed := range []bool{true, false} {
		s := newSite(t, cities)
		layer := s.build(map[bool]model.DataSource{true: s.committed, false: s.local}[committed], 0).Layers()[0]
		s.expect(layer, "Paris")
		_, err := layer.Query(t.Context(), geo.Query{Limit: 2}, func([]byte) error { return os.Truncate(s.onDisk()[0], 0) })
		if !errors.Is(err, geo.ErrUnavailable) {
			t.Error(err)
		}
		s.expect(layer, "Paris")
	}
}

func TestRequestOutlivesItsFile(t *testing.T) {
	s := newSite(t, cities)
	layer := s.build(s.local, 0).Layers()[0]
	var last string
	_, err := layer.Query(t.Context(), geo.Query{Limit: 9}, func(feature []byte) error {
		s.must(os.WriteFile(filepath.Join(s.data, "local.geojson"), []byte(twoTowns), 0o600))
		s.expect(layer, `"open"`)
		last = string(feature)
		return nil
	})
	if err != nil || !strings.Contains(last, "Nowhere") || len(s.onDisk()) != 1 {
		t.Errorf("%s, %v; on disk: %q", last, err, s.onDisk())
	}
}
