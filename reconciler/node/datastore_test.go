package node

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/bundle"
	"github.com/honua-io/honua-gitops/internal/durable"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
	"github.com/honua-io/honua-gitops/reconciler/registry"
)

// A node does not take a damaged data file for a good one, and deletes only files that nobody wants.
func TestDataFilesAreComparedWithTheirHash(t *testing.T) {
	dir := t.TempDir()
	s, err := openDataStore(durable.Files{FS: durable.Disk{}}, dir)
	if err != nil {
		t.Fatal(err)
	}
	content := []byte(`{"type":"FeatureCollection","features":[]}`)
	sum := sha256.Sum256(content)
	hash := hex.EncodeToString(sum[:])
	path := filepath.Join(dir, hash)
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := s.check(hash); err != nil {
		t.Errorf("a good file: %v", err)
	}
	content[0] ^= 1
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := s.check(hash); !errors.Is(err, ErrBundle) {
		t.Errorf("a damaged file: %v", err)
	}
	for _, wanted := range []bool{true, false} {
		if err := s.prune(func(string) bool { return wanted }); err != nil {
			t.Fatal(err)
		}
		if _, err := os.Stat(path); (err == nil) != wanted {
			t.Errorf("wanted %v: %v", wanted, err)
		}
	}
}

// Only files of the data directory are compared between nodes: not databases, files of the repository, or names with secrets.
func TestFilesThatLayersRead(t *testing.T) {
	l := newLab(t)
	n := l.open()
	defer func() { _ = n.Close() }()
	n.config.LayerDirectory = t.TempDir()
	model := &catalog.Model{DataSources: []catalog.DataSource{
		{ID: "file", Type: catalog.TypeGeoJSON, ConnectionString: "a"}, {ID: "database", Type: catalog.TypePostgreSQL, ConnectionString: "b"},
		{ID: "committed", Type: catalog.TypeGeoJSON, ConnectionString: "c", Data: catalog.DataFile{Path: "data/c"}},
		{ID: "secret", Type: catalog.TypeGeoJSON, ConnectionString: "${d}"},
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

// A node stores the complete data files of a bundle, whatever it lacks. It stops if it cannot.
func TestDataFilesOfAContent(t *testing.T) {
	l, disk := newLab(t), &fullDisk{}
	l.disk = disk
	n := l.open()
	defer func() { _ = n.Close() }()
	l.lead(&pb.Payload{Command: &pb.Payload_ObserveNode{ObserveNode: &pb.ObserveNode{NodeId: "n1", Incarnation: "i1", Available: true, Format: fsm.ThirdFormat}}})
	l.lead(&pb.Payload{Command: &pb.Payload_RaiseFormat{RaiseFormat: &pb.RaiseFormat{Format: fsm.ThirdFormat}}})
	part := func(content []byte) catalog.DataFile {
		sum := sha256.Sum256(content)
		d := catalog.DataFile{Path: "data/" + hex.EncodeToString(sum[:1]), SHA256: hex.EncodeToString(sum[:]), Size: int64(len(content))}
		l.lead(&pb.Payload{Command: &pb.Payload_StoreData{StoreData: &pb.StoreData{
			Sha256: d.SHA256, Size: d.Size, Path: d.Path, Data: bundle.Compress(content[:min(len(content), fsm.DataPart)]),
		}}})
		return d
	}
	whole := part([]byte("whole"))
	half := part(make([]byte, fsm.DataPart+1))
	model := &catalog.Model{DataSources: []catalog.DataSource{{Data: catalog.DataFile{Path: "data/b", SHA256: "unknown"}}, {Data: half}, {Data: whole}}}
	disk.full = true
	if err := n.storeData(l.store.State(), model); !errors.Is(err, ErrDisk) || len(n.failed) != 1 {
		t.Errorf("on a full disk: %v", err)
	}
	disk.full = false
	if err := n.storeData(l.store.State(), model); err != nil {
		t.Fatal(err)
	}
	if files, err := os.ReadDir(n.data.directory); err != nil || len(files) != 1 || files[0].Name() != whole.SHA256 {
		t.Errorf("it stores %v, %v", files, err)
	}
	if n.repairData("other") {
		t.Error("files of an environment that is not served were repaired")
	}
}
