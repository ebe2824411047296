package server

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/cluster"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
)

// Time limits for the steps of a stop.
const (
	drainTimeout = 3 * time.Second
	// requestTimeout counts from the signal. With closeTimeout, it fits into the 15 seconds of the systemd unit and the
	// Compose file. Raising those would not help, because an upgrade of the binary keeps the installed unit.
	requestTimeout = 12 * time.Second
	closeTimeout   = 2 * time.Second
)

// Run takes part in the cluster until the context ends. Then it stops in order:
// first it hands over the leadership, leaves gossip and ends watches, while
// requests are still answered. HTTP stops last, once running downloads have finished.
func (srv *Server) Run(ctx context.Context) error {
	var servers sync.WaitGroup
	failed := make(chan error, 1)
	serve := func(work func() error) {
		servers.Go(func() {
			if err := work(); err != nil {
				select {
				case failed <- err:
				default: // an earlier failure ends the node already
				}
			}
		})
	}
	serve(func() error { return srv.admin.Serve(srv.grpcListener) })
	serve(func() error { return srv.web.Serve(srv.httpListener) })
	if srv.metricsListener != nil {
		serve(func() error { return srv.web.ServeMetrics(srv.metricsListener) })
	}
	if srv.consoleListener != nil {
		serve(func() error { return srv.web.ServeConsole(srv.consoleListener) })
	}

	nodeCtx, stopNode := context.WithCancel(context.WithoutCancel(ctx))
	defer stopNode()
	nodeDone := make(chan error, 1)
	go func() {
		defer close(nodeDone)
		nodeDone <- srv.node.Run(nodeCtx)
	}()

	serve(func() error { return srv.runBackups(nodeCtx, srv.backups) })
	serve(func() error { return srv.runUploads(nodeCtx) })
	serve(func() error { return srv.exportMetrics(nodeCtx) })
	serve(func() error { return srv.watchCertificates(nodeCtx) })
	serve(func() error { return srv.learnDefaultEnvironment(nodeCtx) })
	serve(func() error { return srv.logWaiting(nodeCtx) })
	serve(func() error { return srv.editionFiles.Run(nodeCtx) })
	if srv.aside == nil { // else it writes nothing
		serve(func() error { return srv.auditArchive.Run(nodeCtx) })
	}
	if srv.nodeFiles != nil {
		serve(func() error { return srv.nodeFiles.Run(nodeCtx) })
	}
	if srv.replica != nil {
		serve(func() error { return srv.replica.Run(nodeCtx) })
	}
	if srv.readers != nil {
		serve(func() error { return srv.credentials.Run(nodeCtx) })
	}

	clusterCtx, stopCluster := context.WithCancel(ctx)
	defer stopCluster()
	clusterDone := make(chan error, 1)
	go func() {
		defer close(clusterDone)
		clusterDone <- srv.cluster.Run(clusterCtx)
	}()

	err := srv.await(ctx, failed, nodeDone, clusterDone)
	if srv.left != nil && unwritten(err) {
		stopCluster()
		if err = errors.Join(err, receive(clusterDone)); !errors.Is(err, cluster.ErrStalled) { // else its files are still in use
			srv.left <- err
			<-ctx.Done()
			err = nil
		}
	}
	requests, cutOff := context.WithTimeout(context.WithoutCancel(ctx), requestTimeout)
	defer cutOff()
	replaced := errors.Is(context.Cause(ctx), errReplaced)
	if !replaced { // else the next server answers already
		srv.health.Drain()
	}
	stopCluster()
	stop, cancel := context.WithTimeout(context.WithoutCancel(ctx), drainTimeout)
	defer cancel()
	drained := make(chan struct{})
	go func() { srv.admin.Drain(stop); close(drained) }()
	err = errors.Join(err, receive(clusterDone))
	<-drained
	if ctx.Err() != nil && !replaced { // a node that failed should restart soon
		srv.finishRequests(requests)
	}
	stopNode()
	err = errors.Join(err, receive(nodeDone))
	err = errors.Join(err, srv.close(context.WithoutCancel(ctx)))
	servers.Wait()
	// A failing disk does not end a node, so it does not fail a stop either, whether the error or the signal comes first.
	if ctx.Err() != nil && unwritten(err) && !errors.Is(err, cluster.ErrStalled) {
		srv.logger.ErrorContext(ctx, "the disk has failed while this node stopped", "error", err)
		return nil
	}
	return err
}

// unwritten reports whether a node ends only because its disk did not take a write. The library that keeps the log drops the
// cause of some failed writes, and leaves only their text.
func unwritten(err error) bool {
	return errors.Is(err, cluster.ErrDiskFailed) || durable.TakesNoWrites(err)
}

// await returns when the node has to stop, and why.
func (srv *Server) await(ctx context.Context, failed, nodeDone, clusterDone chan error) error {
	select {
	case <-ctx.Done():
		srv.logger.InfoContext(ctx, "stopping")
		return nil
	case err := <-failed:
		return err
	case err := <-nodeDone:
		return err
	case err := <-clusterDone:
		return err
	}
}

// receive waits for the end of a task. It returns nil if somebody has received
// the result before, because the channel is closed then.
func receive(done chan error) error { return <-done }

// finishRequests closes the HTTP ports, and waits for running requests until the context ends. It may be repeated.
func (srv *Server) finishRequests(ctx context.Context) {
	if err := srv.web.Shutdown(ctx); err != nil {
		srv.logger.WarnContext(ctx, "requests were cut off", "error", err)
	}
}

func (srv *Server) close(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, closeTimeout)
	defer cancel()
	srv.finishRequests(ctx)
	if srv.console != nil {
		srv.console.Close()
	}
	srv.indexes.Close()
	if err := srv.registry.Close(ctx); err != nil {
		srv.logger.WarnContext(ctx, "data sources were not closed in time", "error", err)
	}
	if err := srv.traces.Close(ctx); err != nil {
		srv.logger.WarnContext(ctx, "the last traces were not sent", "error", err)
	}
	return srv.node.Close()
}
