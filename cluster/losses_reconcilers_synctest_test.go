package cluster

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	nodeloop "github.com/honua-io/honua-gitops/reconciler/node"
)

// reconciler is the product's control loop in one process of a machine. Its journal is in the data directory, so that it
// is copied, reverted and emptied together with the log.
type reconciler struct {
	*nodeloop.Node
	files   *processFiles
	catalog *registry.Registry
	cancel  context.CancelFunc
	done    chan struct{}
}

// startReconciler connects a control loop to a node, as the server does.
func (r *lossRun) startReconciler(n *Node) (*reconciler, error) {
	noLayers := map[string]registry.Driver{model.TypeGeoJSON: nil}
	catalog, err := registry.New(registry.Config{Drivers: noLayers, LookupEnv: os.LookupEnv, ReadFile: os.ReadFile, Logger: n.cfg.Logger})
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	loop := &reconciler{files: &processFiles{}, catalog: catalog, cancel: cancel, done: make(chan struct{})}
	directory := n.cfg.DataDirectory
	loop.Node, err = nodeloop.Open(ctx, nodeloop.Config{
		NodeID: n.NodeID(), Incarnation: n.Incarnation(), LostIncarnation: n.LostIncarnation(), Ephemeral: n.cfg.Ephemeral,
		DataDirectory: directory, StateDirectory: filepath.Join(directory, "state"), ApprovalDirectory: filepath.Join(directory, "approvals"),
		Files: loop.files, Store: n.Store(), Registry: catalog, Cluster: reconcilerPeers{r, n}, CaughtUp: n.caughtUp.Load,
		Settings: func() (string, []byte) { return "digest", nil }, Now: time.Now, Logger: n.cfg.Logger,
	})
	if err != nil {
		cancel()
		return nil, errors.Join(err, catalog.Close(ctx))
	}
	go func() {
		defer close(loop.done)
		if err := loop.Run(ctx); err != nil && !loop.files.dead.Load() {
			r.report("I14: the control loop of %s ends: %v", n.NodeID(), err)
		}
	}()
	return loop, nil
}

func (loop *reconciler) stop() error {
	loop.cancel()
	<-loop.done
	return errors.Join(loop.catalog.Close(context.Background()), loop.Close())
}

// reconcilerPeers is the cluster as a control loop sees it.
type reconcilerPeers struct {
	run  *lossRun
	node *Node
}

func (reconcilerPeers) Download(context.Context, string, *pb.FetchBlobRequest, func(*pb.FetchBlobResponse) error) error {
	return errors.New("the lab has no data files outside the log")
}

func (p reconcilerPeers) Propose(ctx context.Context, payload *pb.Payload) error {
	result, err := p.node.Propose(ctx, Command{Payload: payload, Awaited: true})
	if report := payload.GetReportLostActivation(); report != nil {
		p.run.judgeLossReport(activation{report.GetActivationIndex(), report.GetDeploymentId()})
	}
	if err != nil {
		return err
	}
	return errors.Join(second(p.node.Store().Wait(ctx, result.Index)), result.Err())
}

// processFiles is the disk of one process. It takes no writes once that is dead, and skips fsync, which would only cost time.
type processFiles struct {
	durable.Disk
	dead atomic.Bool
}

func (f *processFiles) OpenFile(name string, flag int, mode os.FileMode) (durable.File, error) {
	if f.dead.Load() {
		return nil, errBroken
	}
	file, err := f.Disk.OpenFile(name, flag, mode)
	return processFile{file, f}, err
}

func (f *processFiles) CreateTemp(directory, pattern string) (string, durable.File, error) {
	if f.dead.Load() {
		return "", nil, errBroken
	}
	name, file, err := f.Disk.CreateTemp(directory, pattern)
	return name, processFile{file, f}, err
}

func (f *processFiles) Remove(name string) error {
	if f.dead.Load() {
		return errBroken
	}
	return f.Disk.Remove(name)
}

type processFile struct {
	durable.File
	files *processFiles
}

func (f processFile) Write(p []byte) (int, error) {
	if f.files.dead.Load() {
		return 0, errBroken
	}
	return f.File.Write(p)
}

func (processFile) Sync() error { return nil }
