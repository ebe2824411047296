package node

import (
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/reconciler/replicator"
)

// Only files of the data directory are compared between nodes: not databases, files of the repository, or names with secrets.
func TestFilesThatLayersRead(t *testing.T) {
	l := newLab(t)
	n := l.open()
	defer func() { _ = n.Close() }()
	n.config.LayerDirectory = t.TempDir()
	model := &model.Model{DataSources: []model.DataSource{
		{ID: "file", Type: model.TypeGeoJSON, ConnectionString: "a"}, {ID: "database", Type: model.TypePostgreSQL, ConnectionString: "b"},
		{ID: "committed", Type: model.TypeGeoJSON, ConnectionString: "c", Data: model.DataFile{Path: "data/c"}},
		{ID: "secret", Type: model.TypeGeoJSON, ConnectionString: "${d}"},
	}}
	for _, source := range model.DataSources {
		if err := os.WriteFile(filepath.Join(n.config.LayerDirectory, source.ConnectionString), []byte(source.ID), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	built, problems := l.registry.Build(t.Context(), registry.BuildInput{Environment: labEnvironment, Model: model})
	if built == nil {
		t.Fatal(problems)
	}
	l.registry.Swap(labEnvironment, built)
	if files := slices.Sorted(maps.Keys(n.layerFiles(t.Context(), labEnvironment))); !slices.Equal(files, []string{"a"}) {
		t.Errorf("%q", files)
	}
}

func TestIndexesAreKeptForVersionsWithData(t *testing.T) {
	l := newDataLab(t)
	l.begin("points.geojson", "cities")
	l.activate()
	l.finish()
	l.beginWithFile("roads")
	n := l.open()
	defer n.Close()
	first := n.indexedModels(l.store.State())
	if len(first) != 1 || first[0].DataFiles()[0].Size != 5 || !slices.Equal(n.indexedModels(l.store.State()), first) {
		t.Errorf("%v, then %v", first, n.indexedModels(l.store.State()))
	}
}

// indexing is a registry whose imports fail with these errors, one after the other.
type indexing struct {
	Registry
	errs []error
}

func (r *indexing) Prepare(context.Context, *model.Model, func(_, _ int64)) (err error) {
	err = r.errs[0]
	r.errs = r.errs[1:]
	return err
}

func (*indexing) Prune([]*model.Model, func(string) bool) error { return syscall.EIO }

func TestImportFailuresAreClassified(t *testing.T) {
	l := newDataLab(t)
	imports := &indexing{}
	l.alter = func(c *Config) {
		imports.Registry = c.Registry
		c.Registry = imports
	}
	n := l.open()
	defer n.Close()
	l.beginWithFile("roads")
	hash, err := n.Data().Blobs().Put(5, strings.NewReader("roads"))
	if err != nil {
		t.Fatal(err)
	}
	imports.errs = []error{dataset.ErrNoRoom}
	if response, err := n.Stage(t.Context(), l.question()); err != nil || !response.GetAbstained() {
		t.Errorf("without room for the index: %v, %v", response, err)
	}
	l.activate()
	load := func(errs ...error) error {
		imports.errs = errs
		return n.loadActive(t.Context(), l.store.State(), l.environment(), failingFetch(nil))
	}
	if err := load(dataset.ErrNoRoom); err != nil {
		t.Errorf("a node that serves nothing waits for room: %v", err)
	}
	imports.errs = []error{nil}
	l.catchUp(n)
	room := load(dataset.ErrNoRoom)
	invalid := load(dataset.ErrInvalid)
	if room == nil || invalid != nil {
		t.Errorf("a node that serves something waits for room only: %v, %v", room, invalid)
	}
	if err := errors.Join(os.WriteFile(n.Data().Blobs().Path(hash), []byte("toads"), 0o600), load(dataset.ErrInvalid, nil)); err != nil || len(imports.errs) > 0 {
		t.Errorf("after damage on the disk it does not try again: %v", err)
	}
	if err := n.Prune(); !errors.Is(err, syscall.EIO) {
		t.Errorf("the indexes are not pruned: %v", err)
	}
}

// holder is a cluster in which another node has the file "roads".
type holder struct{ replicator.Cluster }

func (holder) Download(_ context.Context, _ string, _ *pb.FetchBlobRequest, receive func(*pb.FetchBlobResponse) error) error {
	return receive(&pb.FetchBlobResponse{Data: []byte("roads")})
}

// The replicator rebuilds the next version of a path from the one that is served.
func TestServedPathsNameTheActiveFiles(t *testing.T) {
	l := newDataLab(t)
	l.alter = func(c *Config) { c.Cluster = holder{} }
	n := l.open()
	defer n.Close()
	l.beginWithFile("roads")
	l.activate()
	l.catchUp(n)
	want := map[string]string{"environments/" + l.focus + "/data/a.geojson": versioncodec.Digest([]byte("roads"))}
	if got := n.servedPaths(); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestInspectionRepairsADataFile(t *testing.T) {
	l := newDataLab(t)
	room := int64(0)
	l.alter = func(c *Config) {
		c.Cluster = holder{}
		c.Room = func() int64 { return room }
	}
	n := l.open()
	defer n.Close()
	l.beginWithFile("roads")
	l.activate()
	_, _ = n.CatchUp(t.Context(), l.store.State())
	if status, _ := n.GetNodeStatus(t.Context(), &pb.GetNodeStatusRequest{}); len(status.GetWarnings()) != 1 || !strings.Contains(status.GetWarnings()[0], "no room") {
		t.Errorf("%v", status)
	}
	room = 5
	l.catchUp(n)
	path := n.Data().Blobs().Path(versioncodec.Digest([]byte("roads")))
	if err := os.WriteFile(path, []byte("toads"), 0o600); err != nil {
		t.Fatal(err)
	}
	go func() { (<-n.fileChecks).result <- nil }() // in the place of the writer of state files
	for _, files := range []bool{false, true} {
		found := n.inspect(t.Context(), n.Serves()[0], files)
		content, _ := os.ReadFile(path)
		if repaired := len(found.drift) == 1 && found.drift[0].Corrected && found.drift[0].Object == labEnvironment && string(content) == "roads"; repaired != files || !found.complete {
			t.Errorf("with files: %t: %+v, %q", files, found, content)
		}
	}
}
