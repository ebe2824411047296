// Package replicator keeps the data files that the state names on a node's disk (I20). It fetches them from other
// nodes, tells the cluster which ones it has, replaces damaged ones, and deletes those that nothing needs.
//
// Each step compares the newest state with the disk, so a step that was lost or repeated does no harm. Run takes the
// steps, or the simulator does.
//
// # Holders and disk space
//
// Data files are replicated outside the log. The state has their hashes, sizes and holders: the incarnations that
// reported a verified, synced copy. Each node fetches all retained files from any holder, over a separate connection,
// and scrubs them at 16 MiB/s to detect corruption. It leaves a reserve free for Raft. A node without enough space
// abstains from staging, and keeps serving its current version. A leader's reservations are released when its term
// ends. A joining node becomes a voter only after it has the files that the other nodes have.
//
// # Transfers
//
// Files are whole on disk. Between nodes they travel as a [delta] against an earlier version that both have, or else
// compressed. After any trouble with that, the node asks for the plain file. Progress, stalls and offsets count the bytes
// of the file, and not those on the wire.
package replicator

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/blobstore"
	"github.com/honua-io/honua-gitops/internal/blobstore/delta"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Cluster reaches the other nodes.
type Cluster interface {
	// Download passes a request to Send on a node, and each response to receive.
	Download(ctx context.Context, node string, request *pb.FetchBlobRequest, receive func(*pb.FetchBlobResponse) error) error
	// Propose returns when this node's state has the command.
	Propose(ctx context.Context, payload *pb.Payload) error
}

// Config is what a Replicator needs.
type Config struct {
	NodeID, Incarnation string
	// Directory, Files and Room are those of the blobstore.
	Directory string
	Files     durable.FS
	Room      func() int64
	Store     *fsm.Store
	// Cluster is nil for a node that gets files only from the state.
	Cluster Cluster
	// Served returns the files that this node's layers read. The state may have dropped them.
	Served func() map[string]bool
	// ServedPaths returns the hashes of those files by their paths in the repository. It is optional.
	ServedPaths func() map[string]string
	// Ephemeral keeps only the files of the active, previous and staging versions.
	Ephemeral bool
	// ScrubDerived verifies what was built from the files, after each search for damaged files and at the same pace. It
	// is optional.
	ScrubDerived func(ctx context.Context, pace func(bytes int))
	Now          func() time.Time
	Logger       *slog.Logger
}

// errConfig means that a Config is incomplete.
var errConfig = errors.New("replicator: NodeID, Incarnation, Directory, Store, Served, Now and Logger are required")

// Validate returns errConfig if something is missing.
func (c Config) Validate() error {
	if c.NodeID == "" || c.Incarnation == "" || c.Directory == "" || c.Store == nil || c.Served == nil || c.Now == nil || c.Logger == nil {
		return errConfig
	}
	return nil
}

// Replicator looks after one node's data files. It is safe for concurrent use.
type Replicator struct {
	pb.UnimplementedBlobServiceServer
	config   Config
	blobs    *blobstore.Store
	backlog  backlog
	codec    delta.Codec
	progress progress
	// working is nil unless the node is ephemeral.
	working *workingSet
	// diskChanged wakes the loop that reports.
	diskChanged chan struct{}

	mu sync.Mutex
	// failures has the reason why the last attempt to get a file failed.
	failures map[string]error
	// releasedAt says when the reservation of a file ended; zero while it lasts.
	releasedAt map[string]time.Time
	// attempts spreads downloads over the holders.
	attempts int
}

// Open opens the node's blobstore.
func Open(config Config) (*Replicator, error) {
	if err := config.Validate(); err != nil {
		return nil, err
	}
	r := &Replicator{config: config, diskChanged: make(chan struct{}, 1), failures: map[string]error{}, releasedAt: map[string]time.Time{}}
	if config.Ephemeral {
		r.working = &workingSet{borrowed: map[string]time.Time{}}
	}
	var err error
	r.blobs, err = blobstore.Open(blobstore.Config{Directory: config.Directory, Files: config.Files, Room: config.Room, Banned: r.Removed, Size: r.size})
	return r, err
}

// Blobs returns the node's store.
func (r *Replicator) Blobs() *blobstore.Store { return r.blobs }

// Removed reports whether an operator has removed a file.
func (r *Replicator) Removed(hash string) bool {
	return r.config.Store.State().RefusesData(hash, "") != nil // quicker than a look at the file's record
}

func (r *Replicator) size(hash string) int64 {
	if f := r.config.Store.State().DataFile(hash); f != nil {
		return f.Size
	}
	return 0
}

// Pauses of the loops.
const (
	// minPause and maxPause bound the pause after a step, so that many entries in a short time cause few steps.
	minPause = 5 * time.Millisecond
	maxPause = 100 * time.Millisecond
	// retryPause follows a step that failed.
	retryPause = 500 * time.Millisecond
	// idlePause is the longest time without a step. Files also come from Git and from operators.
	idlePause = 5 * time.Second
)

// Run does the work until ctx ends. The state must have caught up, or files would be deleted that a later entry needs.
func (r *Replicator) Run(ctx context.Context) {
	var loops sync.WaitGroup
	defer loops.Wait()
	loops.Go(func() { r.repeat(ctx, r.Report, r.diskChanged) })
	loops.Go(func() { r.followReservations(ctx) })
	loops.Go(func() { r.repeat(ctx, r.FetchRetained, nil) }) // apart, so that no commit waits for old versions
	loops.Go(func() { r.reportProgress(ctx) })
	r.scrub(ctx)
}

func (r *Replicator) repeat(ctx context.Context, step func(context.Context) error, wake <-chan struct{}) {
	for ctx.Err() == nil {
		seen := r.observe()
		begun := time.Now()
		if err := step(ctx); err != nil {
			r.config.Logger.DebugContext(ctx, "data files are not replicated yet", "error", err)
			clock.Sleep(ctx, retryPause)
			continue
		}
		clock.Sleep(ctx, min(max(minPause, 4*time.Since(begun)), maxPause))
		r.awaitChange(ctx, seen, wake)
	}
}

// observation is the input of a step.
type observation struct {
	state *fsm.State
	disk  blobstore.Revision
}

func (r *Replicator) observe() observation {
	return observation{state: r.config.Store.State(), disk: r.blobs.Revision()}
}

// awaitChange waits until a step may have new work. Most entries concern no file.
func (r *Replicator) awaitChange(ctx context.Context, seen observation, wake <-chan struct{}) {
	idle := time.After(clock.UntilTick(idlePause))
	for {
		changed := r.config.Store.Changed()
		if r.differs(seen, r.observe()) {
			return
		}
		select {
		case <-changed:
			continue
		case <-ctx.Done():
		case <-wake:
		case <-idle:
		}
		return
	}
}

func (r *Replicator) differs(a, b observation) bool {
	if a.state == b.state {
		return false
	}
	if r.config.Ephemeral { // its working set follows the environments
		return true
	}
	sameNode := a.state.Node(r.config.NodeID) == b.state.Node(r.config.NodeID)
	return a.disk != b.disk || !sameNode || !a.state.SameData(b.state)
}

func (r *Replicator) noteDiskChanged() {
	select {
	case r.diskChanged <- struct{}{}:
	default:
	}
}

// meter passes writes on until its function refuses.
type meter struct {
	to    io.Writer
	wrote func(n int) error
}

func (m meter) Write(p []byte) (int, error) {
	n, err := m.to.Write(p)
	if err != nil {
		return n, err
	}
	return n, m.wrote(n)
}
