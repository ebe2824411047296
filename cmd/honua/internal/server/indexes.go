package server

import (
	"os"
	"path/filepath"
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/reconciler/node"
)

const (
	// indexFolder is the folder below Cluster.DataDirectory with the indexes of data files.
	indexFolder = "index"
	// indexReserve is the room on the disk that indexes leave to Raft.
	indexReserve = 256 << 20
)

// newIndexes returns the one cache that plans, staging, previews and serving share, so that a file is imported once.
func (srv *Server) newIndexes() *dataset.Cache {
	root := srv.config.Cluster.DataDirectory
	return dataset.NewCache(dataset.Config{
		Directory: filepath.Join(root, indexFolder), Executable: srv.process.Executable, Logger: srv.component("registry"),
		Locate: func(file model.DataFile) string { return filepath.Join(root, node.DataFolder, file.SHA256) },
		// The child counts for the node's cgroup, and has to end before the kernel ends them both.
		MaxMemory: importMemory(cgroupMemory(os.DirFS("/"))), ReserveBytes: indexReserve,
		Wanted:          func(spec dataset.Spec) bool { return srv.needsIndex(srv.cluster.Store().State(), spec) },
		Jobs:            srv.jobs,
		ColumnScheduler: dataset.ScheduleOn(srv.jobs),
	})
}

// needsIndex reports whether a version that is active or being deployed has a layer with this index.
func (srv *Server) needsIndex(state *fsm.State, spec dataset.Spec) bool {
	for env := range state.Environments() {
		if env.Active != nil && srv.hasIndex(state, env.Name, env.Active.Digest, spec) {
			return true
		}
		if env.Operation != nil && srv.hasIndex(state, env.Name, env.Operation.Digest, spec) {
			return true
		}
	}
	return false
}

func (srv *Server) hasIndex(state *fsm.State, environment, digest string, spec dataset.Spec) bool {
	stored := state.Version(digest)
	if stored == nil || !slices.Contains(stored.Data, spec.Files[0].SHA256) {
		return false
	}
	version, err := srv.versions.Stored(state, environment, digest)
	key := spec.Key()
	return err == nil && slices.ContainsFunc(plans.DataPairs(nil, version.Model), func(p plans.DataPair) bool {
		return dataset.SpecOf(*p.NewSource, p.After).Key() == key
	})
}

// storedAmongFiles implements registry.Config.Stored. By default, Registry.DataDirectory is the folder of the stored files.
func (srv *Server) storedAmongFiles(sha256 string) bool {
	stored, err := filepath.EvalSymlinks(filepath.Join(srv.config.Cluster.DataDirectory, node.DataFolder, sha256))
	if err != nil {
		return false
	}
	layers, err := os.Stat(srv.config.Registry.DataDirectory)
	if err != nil {
		return false
	}
	// Names tell nothing, because a link or a second mount gives a folder another one.
	for path := stored; path != filepath.Dir(path); path = filepath.Dir(path) {
		if folder, err := os.Stat(filepath.Dir(path)); err == nil && os.SameFile(folder, layers) {
			return true
		}
	}
	return false
}
