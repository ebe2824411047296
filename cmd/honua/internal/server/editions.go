package server

import (
	"context"
	"path/filepath"
	"time"

	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/edition"
	"github.com/honua-io/honua-gitops/internal/serving/edition/filecache"
)

const (
	// editionFolder is the folder below Cluster.DataDirectory that caches the GeoPackage and GeoParquet files of
	// editions. An edition is one state of a layer's features, identified by a hash.
	editionFolder = "editions"
	// editionReserve is the disk space that the cache in editionFolder must leave free for Raft.
	editionReserve = 128 << 20
	// readIndexTimeout limits the wait for the leader's Raft read index. When a client requests an edition that this
	// node does not serve, the read index tells the node whether it lags behind the cluster.
	readIndexTimeout = 500 * time.Millisecond
)

func (srv *Server) newEditionFiles() *filecache.Cache {
	return filecache.New(filecache.Config{
		Directory: filepath.Join(srv.config.Cluster.DataDirectory, editionFolder),
		Available: func() int64 { return srv.freeBytes() - editionReserve },
	})
}

// publishedEdition implements ogc.Config.PublishedEdition. If this node is lagging, it returns the id of the edition that
// the cluster has published for the layer. It returns "" if the node is up to date, or cannot find out. Concurrent
// calls share one request for the leader's Raft read index.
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

// editionIn returns the id of the edition that `version` serves for the layer `id`. It returns "" if the layer has no
// edition, for example because it reads a live table.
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
