package server

import (
	"context"
	"path/filepath"
	"time"

	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/edition"
	"github.com/honua-io/honua-gitops/internal/edition/filecache"
	"github.com/honua-io/honua-gitops/internal/format"
	"github.com/honua-io/honua-gitops/internal/model"
)

const (
	// editionFolder is the folder below Cluster.DataDirectory with the files of editions.
	editionFolder = "editions"
	// editionReserve is the free disk space that the files of editions must leave for Raft.
	editionReserve = 128 << 20
	// readIndexTimeout limits the wait for the leader's Raft read index. The node needs that index to find out whether it
	// is behind when a client requests an edition that it does not serve.
	readIndexTimeout = 500 * time.Millisecond
)

func (srv *Server) newEditionFiles() *filecache.Cache {
	return filecache.New(filecache.Config{
		Directory: filepath.Join(srv.config.Cluster.DataDirectory, editionFolder),
		Available: func() int64 { return srv.freeBytes() - editionReserve },
	})
}

// beforeEditions reports whether the cluster may have nodes older than 0.9.0, which do not support editions. It returns
// false if this node has no state yet.
func (srv *Server) beforeEditions() bool {
	state := srv.cluster.Store().State()
	return state.Settings() != nil && !state.FormatEnabled(format.Editions)
}

// publishedEdition implements ogc.Config.PublishedEdition. Concurrent calls share one request for the leader's Raft read index.
func (srv *Server) publishedEdition(ctx context.Context, environment, id string) string {
	ctx, cancel := context.WithTimeout(ctx, readIndexTimeout)
	defer cancel()
	state, err := srv.cluster.Linearize(ctx)
	if err != nil { // without a leader, the node's own state may still be ahead of what it serves
		state = srv.cluster.Store().State()
	}
	env := state.Environment(environment)
	if env == nil || env.Active == nil || srv.node.CaughtUpWith(state) {
		return ""
	}
	version, err := srv.versions.Stored(state, environment, env.Active.Digest)
	if err != nil || version.Model == nil {
		return ""
	}
	return editionIn(version.Model, id, capture.Published(state, environment))
}

// editionIn returns the edition of one layer of a version, or "" if it has none.
func editionIn(version *model.Model, id string, captures capture.Binding) string {
	layer, found := version.Layer(id)
	if !found {
		return ""
	}
	source, _ := version.DataSource(layer.DataSource)
	bound := captures.Apply(&model.Model{
		Services: []model.Service{{Layers: []model.Layer{layer}}}, DataSources: []model.DataSource{source},
	})
	layer = bound.Services[0].Layers[0]
	source, _ = bound.DataSource(layer.DataSource)
	return edition.ID(source, &layer)
}
