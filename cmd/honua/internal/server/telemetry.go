package server

import (
	"context"
	"os"

	"google.golang.org/grpc"

	"github.com/honua-io/honua-gitops/internal/buildinfo"
	"github.com/honua-io/honua-gitops/internal/platform/otlp"
	"github.com/honua-io/honua-gitops/internal/platform/tracing"
)

// openTraces begins to send traces if GitOps.EnableTracing is set.
func (srv *Server) openTraces(ctx context.Context) (err error) {
	if !srv.config.GitOps.EnableTracing {
		return nil
	}
	srv.traces, err = tracing.New(ctx, srv.otlpConfig("tracing"))
	return err
}

// exportMetrics sends the metrics over OTLP until the context ends, if the environment asks for that. Invalid variables do not
// stop the node, because they may be meant for another program on the machine.
func (srv *Server) exportMetrics(ctx context.Context) error {
	config := srv.otlpConfig("metrics")
	if err := otlp.ExportMetrics(ctx, config, srv.gatherer); err != nil {
		config.Logger.ErrorContext(ctx, "metrics are not exported over OTLP", "error", err)
	}
	return nil
}

func (srv *Server) otlpConfig(component string) otlp.Config {
	return otlp.Config{
		NodeID: srv.config.Cluster.NodeID, Version: buildinfo.Get().Version, Getenv: os.Getenv, Logger: srv.component(component),
		ClusterID: func() string { return srv.cluster.Status().ClusterID },
	}
}

// traceCalls traces the calls that this node answers, and traceDials those that it makes to other nodes.
func (srv *Server) traceCalls() []grpc.ServerOption {
	if !srv.traces.Enabled() {
		return nil
	}
	return []grpc.ServerOption{grpc.StatsHandler(srv.traces.Server())}
}

func (srv *Server) traceDials() []grpc.DialOption {
	if !srv.traces.Enabled() {
		return nil
	}
	return []grpc.DialOption{grpc.WithStatsHandler(srv.traces.Client())}
}
