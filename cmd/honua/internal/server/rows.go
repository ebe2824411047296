package server

import (
	"context"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/rowwatch"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

// openRowWatcher comes before openNode, because each of the two calls the other.
func (srv *Server) openRowWatcher(context.Context) (err error) {
	srv.rows, err = rowwatch.New(rowwatch.Config{
		Store: srv.cluster.Store(), Proposer: proposer{srv.cluster}, Registry: srv.registry,
		Interval: srv.config.Registry.DataCheckInterval, Logger: srv.component("reconciler"),
		Models: func(state *fsm.State, env *fsm.Environment) (active, next *catalog.Model, err error) {
			return srv.node.OperationModels(state, env)
		},
	})
	return err
}
