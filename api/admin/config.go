package admin

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/health/peerreport"
	"github.com/honua-io/honua-gitops/internal/model"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// errConfig says that a Config cannot be used.
var errConfig = errors.New("invalid admin API configuration")

// Config is what a Server needs.
type Config struct {
	// Access says which environments are private by default.
	Access planning.AccessDefaults
	// Proposer executes changes. Required.
	Proposer Proposer
	// Reader serves linearizable reads. Required.
	Reader Reader
	// Store is the node's own state. Required.
	Store Store
	// Membership shows and changes the raft group. Required.
	Membership Membership
	// Classify recognises the errors of Proposer, Reader and Membership; it returns "" for an unknown error. Required.
	Classify func(error) Failure
	// Logger gets the details that clients do not see. Required.
	Logger *slog.Logger
	// Data has the data files. Required.
	Data DataStore
	// HolderGuard removes a node unless data files would be lost with it. Required.
	HolderGuard holderGuard
	// DiskGuard reports whether this node's disk hangs. Required.
	DiskGuard diskGuard

	// PeerReports is the table that the cluster fills. If it is nil, no failing links and no replication are reported.
	PeerReports *peerreport.Table

	// Nodes queries the status of other nodes. If it is nil, only the replicated status is shown.
	Nodes Inspector
	// Upgrades enables a later format. If it is nil, FinishUpgrade is unavailable.
	Upgrades Upgrader
	// GossipKeys changes the keys of gossip. If it is nil, they cannot be changed.
	GossipKeys GossipKeys
	// GossipFingerprint tells keys apart without showing them. Required with GossipKeys.
	GossipFingerprint func(key []byte) string
	// Authenticator identifies callers. If it is nil, callers need no credentials.
	Authenticator Authenticator
	// Credentials encrypt the connections. If they are nil, connections are not encrypted.
	Credentials credentials.TransportCredentials
	// Register adds the services of other packages before the server serves.
	// Methods that the table of this package does not list stay denied. May be nil.
	Register func(grpc.ServiceRegistrar)
	// Options are further options of the server, such as a stats handler.
	Options []grpc.ServerOption
	// Login returns where people sign in from a terminal. Everybody may read it. It may be nil, and so may its result.
	Login func() *pb.GetLoginConfigResponse
	// ConsoleURL is the URL of this node's console, or "" if it is off.
	ConsoleURL string
	// Indexes has the columns of data files, for rollbacks and restores. Without it, they are unknown.
	Indexes *dataset.Cache
	// ReaderURL is where readers reach this node or its proxy, without /ogc.
	ReaderURL string
	// Notifier sends test messages. If it is nil, they cannot be sent.
	Notifier Notifier
	// Previews shows deployments before they are active. Nil: there are no previews.
	Previews Previews
	// Compare compares the features of the layers that read files of the repository. Nil: only configurations are compared.
	Compare Compare
	// Versions caches the parsed versions. It may be nil.
	Versions *planning.Versions
	// Ephemeral means that this node is a read replica that lacks the files of older versions, and so takes no backups.
	Ephemeral bool
	// AuditArchive has the audit records that the state has dropped. It may be nil.
	AuditArchive AuditArchive
	// Debug collects the files of a support bundle about this node. It may be nil.
	Debug Collect
	// Denied is called for each denied call. known says whether the caller was identified. It may be nil.
	Denied func(known bool)
	// Now measures durations. Default time.Now.
	Now func() time.Time
	// ClusterTime is the cluster clock, by which requests arrive and replicated times are judged. Default Now.
	ClusterTime func() time.Time
	// EarliestTime is like ClusterTime, but is never ahead, even before the node has heard from a leader. It decides
	// whether a time that a caller has chosen is in the past. Default ClusterTime.
	EarliestTime func() time.Time
	// Limits bound what one client may use. A field that is zero has its default value.
	Limits Limits
}

// Compare compares the data files of two models. open returns the content of a file, or nil if the cluster does not have it.
type Compare func(ctx context.Context, before, after *model.Model, open func(sha256 string) io.WriterTo) []plans.LayerData

// Limits bound what one client may use of the server.
type Limits struct {
	// MaxMessageBytes bounds a message that is received. Default 4 MiB.
	MaxMessageBytes int
	// MaxStreams bounds the calls under way on one connection. Default 1024.
	MaxStreams uint32
	// KeepaliveMin is how often a client may ping at most. Default 5 s.
	KeepaliveMin time.Duration
	// Handshake bounds the time until a connection is established. Default 10 s.
	Handshake time.Duration
	// Call bounds the time of a call even if its own deadline is later. It does not apply to watches and to calls
	// between nodes. Default 2 min.
	Call time.Duration
	// Idle is how long a connection without calls is kept open. Default 1 h.
	Idle time.Duration
	// MaxHeaderBytes bounds the headers of a call. Default 64 KiB: a token can name a thousand groups.
	MaxHeaderBytes uint32
	// MaxWatches bounds the open watches of the node, because each costs CPU time at every change. Default 2000.
	MaxWatches int
	// MaxCallerWatches bounds those of one identity, or of one host if callers need no credentials. Default 250.
	MaxCallerWatches int
}

// Validate checks the configuration and returns an error that wraps errConfig.
func (c Config) Validate() error {
	missing := func(name string) error { return fmt.Errorf("%w: %s is required", errConfig, name) }
	switch {
	case c.Proposer == nil:
		return missing("Proposer")
	case c.Reader == nil:
		return missing("Reader")
	case c.Store == nil:
		return missing("Store")
	case c.Membership == nil:
		return missing("Membership")
	case c.Classify == nil:
		return missing("Classify")
	case c.Logger == nil:
		return missing("Logger")
	case c.Data == nil:
		return missing("Data")
	case c.HolderGuard == nil:
		return missing("HolderGuard")
	case c.DiskGuard == nil:
		return missing("DiskGuard")
	case c.Limits.MaxMessageBytes < 0 || c.Limits.KeepaliveMin < 0 || c.Limits.Handshake < 0 || c.Limits.Call < 0 || c.Limits.Idle < 0,
		c.Limits.MaxWatches < 0 || c.Limits.MaxCallerWatches < 0:
		return fmt.Errorf("%w: a limit is negative", errConfig)
	}
	return nil
}

func (c Config) withDefaults() Config {
	if c.Authenticator == nil {
		c.Authenticator = NoAuthentication{}
	}
	if c.PeerReports == nil {
		c.PeerReports = &peerreport.Table{}
	}
	if c.Login == nil {
		c.Login = func() *pb.GetLoginConfigResponse { return nil }
	}
	if c.Denied == nil {
		c.Denied = func(bool) {}
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	if c.ClusterTime == nil {
		c.ClusterTime = c.Now
	}
	if c.EarliestTime == nil {
		c.EarliestTime = c.ClusterTime
	}
	c.Limits = c.Limits.withDefaults()
	return c
}

func (l Limits) withDefaults() Limits {
	if l.MaxMessageBytes == 0 {
		l.MaxMessageBytes = 4 << 20
	}
	if l.MaxStreams == 0 {
		l.MaxStreams = 1024
	}
	if l.KeepaliveMin == 0 {
		l.KeepaliveMin = 5 * time.Second
	}
	if l.Handshake == 0 {
		l.Handshake = 10 * time.Second
	}
	if l.Call == 0 {
		l.Call = 2 * time.Minute
	}
	if l.Idle == 0 {
		l.Idle = time.Hour
	}
	if l.MaxHeaderBytes == 0 {
		l.MaxHeaderBytes = 64 << 10
	}
	if l.MaxWatches == 0 {
		l.MaxWatches = 2000
	}
	if l.MaxCallerWatches == 0 {
		l.MaxCallerWatches = 250
	}
	return l
}
