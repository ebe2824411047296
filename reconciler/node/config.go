package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"go.opentelemetry.io/otel/trace"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/health"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/reconciler/replicator"
)

// Registry has the catalogs that this node serves.
type Registry interface {
	catalogs
	prober
	indexer
}

// catalogs builds the catalogs of versions, and serves one for each environment.
type catalogs interface {
	Build(ctx context.Context, in registry.BuildInput) (*registry.Catalog, []model.Problem)
	Swap(environment string, next *registry.Catalog) (previous string)
	Current(environment string) (current *registry.Catalog, release func(), ok bool)
	Place(source model.DataSource) string
	SetFixedShapes(keys layerShapes)
}

// prober checks whether the served layers still work.
type prober interface {
	ProbeLayers(ctx context.Context, environment string, scope registry.ProbeScope) ([]registry.ProbeResult, bool)
	TakeProbeWork() time.Duration
}

// indexer builds and deletes the indexes from which data files and captures are served.
type indexer interface {
	Prepare(ctx context.Context, model *model.Model, progress func(done, total int64)) error
	Prune(keep []*model.Model, removed func(sha256 string) bool) error
	EvictCaptures(retained func(sha256 string) bool)
}

// Addresses are where this node is reached, as host:port.
type Addresses struct {
	Raft, GRPC, HTTP, Gossip string
}

// Config is what a Node needs.
type Config struct {
	NodeID  string
	Version string
	// Incarnation identifies the data directory.
	Incarnation string
	// LostIncarnation is set if the node has lost its Raft log. It is the value that Incarnation had before the loss.
	// Until the node is part of a cluster again, it keeps serving the versions that it activated before the loss.
	LostIncarnation string
	// DataDirectory holds the versions and the journal.
	DataDirectory string
	// LayerDirectory has the files that layers read and that did not come with a commit; optional.
	LayerDirectory string
	// StateDirectory and ApprovalDirectory hold the files that operators and scripts read.
	StateDirectory    string
	ApprovalDirectory string
	// Files is where these directories are; nil is the machine's disk.
	Files    durable.FS
	Store    *fsm.Store
	Registry Registry
	// Cluster has the data files that are not in the state; optional.
	Cluster replicator.Cluster
	// Room returns how many more bytes of data files the disk takes; optional.
	Room func() int64
	// Ephemeral keeps only the data files of the active, previous and staging versions.
	Ephemeral bool
	// Ready reports whether this node returns 200 on /health/ready; optional.
	Ready func() bool
	// CaughtUp reports whether the state is as new as the leader's was when
	// this process started. Until then the node does not act on the entries
	// that raft replays.
	CaughtUp func() bool
	// Settings returns the digest and the encoded value of the settings in this
	// node's own file.
	Settings func() (digest string, value []byte)
	// PeerFiles returns, for every other member, the hashes of the files in its data directory. It may be nil.
	PeerFiles func(context.Context) map[string]map[string]string
	// OwnSettings returns digests of settings that belong to each node but should be the same on all. It may be nil.
	OwnSettings func() map[string]string
	Addresses   Addresses
	// ProbeInterval is how often the node looks for drift; 0 means 10 s.
	ProbeInterval time.Duration
	// InspectRows returns the findings about the rows of an environment's database layers if this node leads, and
	// otherwise nil; optional.
	InspectRows func(ctx context.Context, environment string) *pb.RowReport
	// LastCaptureRead returns when this node last read a captured table as the leader, or zero; optional.
	LastCaptureRead func(environment, table string) time.Time
	// Backup returns the state of this node's scheduled backups in its directory and in the bucket; optional.
	Backup func() (directory, bucket *pb.BackupStatus)
	// Warnings returns further warnings for the operator, each with its remedy; optional.
	Warnings func() []string
	// RepositoryError returns why this node last failed to read the repository, or ""; optional.
	RepositoryError func() string
	// UpgradeBackupError and OldReadings return the fields of these names in the node's status; optional.
	UpgradeBackupError func() string
	OldReadings        func() []*pb.OldReading
	// RemovedData returns where this node still has data files that were removed; optional.
	RemovedData func() []string
	// ScrubIndexes verifies the indexes of the files that include selects, and reports whether one was damaged and will be
	// rebuilt. It calls pace with the size of each read. It is optional.
	ScrubIndexes func(ctx context.Context, include func(sha256 string) bool, pace func(bytes int)) bool
	// ScrubDownloads is like ScrubIndexes, for the cached downloads of one environment, or of all if that is "".
	ScrubDownloads func(ctx context.Context, environment string, pace func(bytes int)) bool
	// FreeBytes returns the free space on the disk of the data directory; optional.
	FreeBytes func() int64
	// DiskHealth returns the latency of that disk; optional.
	DiskHealth func() health.Disk
	// Now is the machine's clock. It measures durations, and is this node's vote on the time.
	Now func() time.Time
	// Clock is the cluster clock, which the leader's status calls set. If it is nil, the node creates its own.
	Clock  *clock.Cluster
	Logger *slog.Logger
	// Tracer makes the spans of what is done for a commit; nil makes none.
	Tracer trace.Tracer
	// IdentifiesReaders means that readers can sign in to read private layers. Otherwise the node rejects such layers.
	IdentifiesReaders bool
	// Access says which environments are private by default.
	Access planning.AccessDefaults
	// ExpectCommit is called after a webhook or a sync, and must not block; optional.
	ExpectCommit func()
	// Versions caches parsed configurations. If it is nil, the node creates its own cache.
	Versions *planning.Versions
}

// errConfig means that a Config is incomplete.
var errConfig = errors.New("node: incomplete configuration")

// Validate names what is missing.
func (c Config) Validate() error {
	for name, missing := range map[string]bool{
		"NodeID": c.NodeID == "", "Incarnation": c.Incarnation == "", "DataDirectory": c.DataDirectory == "",
		"StateDirectory": c.StateDirectory == "", "ApprovalDirectory": c.ApprovalDirectory == "", "Store": c.Store == nil,
		"Registry": c.Registry == nil, "CaughtUp": c.CaughtUp == nil, "Settings": c.Settings == nil,
		"Now": c.Now == nil, "Logger": c.Logger == nil,
	} {
		if missing {
			return fmt.Errorf("%w: %s", errConfig, name)
		}
	}
	return nil
}
