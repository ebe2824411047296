package cluster

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strconv"
	"time"

	"google.golang.org/grpc"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
	"github.com/honua-io/honua-gitops/cluster/internal/gossip"
	"github.com/honua-io/honua-gitops/cluster/internal/peerconn"
	"github.com/honua-io/honua-gitops/cluster/internal/raftgroup"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/health/peerreport"
	"github.com/honua-io/honua-gitops/internal/platform/failpoint"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// commitTimeout is how often an idle leader sends its commit index to the followers; Raft adds up to as much jitter.
// RaftMultiplier does not apply, because a change of a member's address waits for that request.
const commitTimeout = 100 * time.Millisecond

// TLS provides the certificates for mutual TLS between nodes.
type TLS interface {
	// ServerConfig requests and verifies client certificates.
	ServerConfig() *tls.Config
	// ClientConfig expects the server's certificate to hold the name.
	ClientConfig(serverName string) *tls.Config
}

// Config has a node's settings. Addresses are host:port.
type Config struct {
	// NodeID is unique in the cluster and stays with the data directory.
	NodeID string
	// NodeIDDerived means that NodeID is only the host name. An id that is stored in the data directory then takes
	// precedence.
	NodeIDDerived bool
	// ClusterName labels gossip and is part of the certificates' role.
	ClusterName string
	// DataDirectory holds the log, the snapshots and the incarnation; 0700.
	DataDirectory string

	// RaftBind is listened on, RaftAdvertise is what peers dial: a name or an
	// address of this machine, never a wildcard.
	RaftBind, RaftAdvertise     string
	GossipBind, GossipAdvertise string
	GRPCAdvertise               string
	HTTPAdvertise               string

	// GossipKey encrypts gossip: 16, 24 or 32 bytes, or none.
	GossipKey []byte
	// BootstrapExpect is the number of voters that bootstrap a new cluster together. This node never bootstraps if it is 0,
	// or if it is 1 and Join is set.
	BootstrapExpect int
	// Join are gossip addresses of peers.
	Join []string
	// RaftMultiplier, 1 to 10, stretches raft's times for slow networks; 0 is 1.
	RaftMultiplier int
	// Voter is false for a read replica.
	Voter bool
	// Ephemeral makes a node without a vote leave the cluster when it stops.
	Ephemeral bool
	// Version is shown to peers.
	Version string
	// TLS is nil for plaintext.
	TLS TLS
	// TrustWatcher closes a peer's TLS connection once its CA is distrusted. The default is TLS, if it has that method.
	TrustWatcher peerconn.TrustWatcher
	// Refused says why other nodes refuse the connections of this one, such as an expired certificate; "" if they do not.
	// It can be nil.
	Refused func() string
	// Impaired reports whether this node would be unable to deploy if it led, so that leadership transfers avoid it. It can be nil.
	Impaired func() bool
	// BackupDirectory appears in the recovery advice of a node that has lost its Raft log. It can be empty.
	BackupDirectory string
	// Authorizer checks the requests that other nodes forward. nil allows all.
	Authorizer Authorizer

	// InitialSettings returns the settings that this node's own file holds and
	// the file's digest; the first leader of a new cluster replicates them.
	InitialSettings func() (*pb.SettingsValue, string)
	// FoundingTime returns the time of a new cluster's first entries. If it is nil, they get that of the leader's clock.
	FoundingTime func(ctx context.Context) time.Time
	// StartPaused pauses all environments of a new cluster that this node leads first.
	StartPaused bool
	// FullSettings is like InitialSettings, but includes the keys that the first format lacks. It may be nil.
	FullSettings func() (*pb.SettingsValue, string)
	// BackUpBeforeUpgrade saves a state that an earlier release has left, before the leader raises its format. If it is
	// nil, only FinishUpgrade raises that.
	BackUpBeforeUpgrade func(ctx context.Context, state *fsm.State) error
	Logger              *slog.Logger
	// LeaderTask runs while this node leads; nil runs nothing.
	LeaderTask LeaderTask
	// PeerReports is filled with what this node learns about its peers. It can be nil.
	PeerReports *peerreport.Table
	// Exit ends the process at once, without any of its cleanup: the disk hangs,
	// or a write to it failed, or it returned something damaged. It should not return.
	Exit func(error)
	// Outlives keeps the process running after a failed disk write. Run then leaves Raft and returns ErrDiskFailed, instead
	// of calling Exit.
	Outlives bool
	// Aside opens the node in serve-only mode, and gives the reason, such as a full disk. Such a node does not start Raft,
	// writes nothing, and rejects all calls. Its store holds State, or an empty state if that is nil.
	Aside string
	State *fsm.State

	// EraseCopies deletes data files that were removed from the replicated state, wherever this process has them beside its
	// log. It can be repeated. nil deletes nothing.
	EraseCopies func(ctx context.Context) error
	// Serves reports whether this process serves the active versions of a state, or later ones. nil means that it does.
	Serves func(*fsm.State) bool

	// SnapshotThreshold is the number of new entries that triggers a snapshot, and SnapshotInterval how often that is
	// checked. TrailingLogs is the number of entries that stay in the log after a snapshot. 0 selects the default.
	SnapshotThreshold uint64
	TrailingLogs      uint64
	SnapshotInterval  time.Duration
	// SnapshotBytes is the size of new entries that triggers a snapshot. Half of it may stay in the log. 0 means 64 MiB.
	SnapshotBytes int64
	// PromotionDelay is how long a learner must keep up before it votes; 0 is 10 s.
	PromotionDelay time.Duration
	// NonvoterExpiry is how long a non-voter may be gone; 0 is 10 minutes.
	NonvoterExpiry time.Duration

	// DialOptions are added to those of connections to other nodes' gRPC.
	DialOptions []grpc.DialOption
	// Network carries the node's connections; nil is TCP.
	Network Network
}

// errConfig is in the chain of everything that Validate finds.
var errConfig = failure.ErrConfig

// Validate returns all errors at once.
func (c *Config) Validate() error {
	var problems []error
	wrong := func(format string, args ...any) {
		problems = append(problems, fmt.Errorf("%w: %s", errConfig, fmt.Sprintf(format, args...)))
	}
	if !gossip.ValidName(c.NodeID) {
		wrong("NodeID %q: letters, digits, '-', '_' and '.', at most 64", c.NodeID)
	}
	if !gossip.ValidName(c.ClusterName) {
		wrong("ClusterName %q: letters, digits, '-', '_' and '.', at most 64", c.ClusterName)
	}
	if c.DataDirectory == "" {
		wrong("DataDirectory is missing")
	}
	c.validateAddresses(wrong)
	switch len(c.GossipKey) {
	case 0, 16, 24, 32:
	default:
		wrong("GossipKey has %d bytes: 16, 24 or 32 are possible", len(c.GossipKey))
	}
	if c.Ephemeral && c.Voter {
		wrong("Ephemeral is only possible without Voter")
	}
	if c.BootstrapExpect < 0 {
		wrong("BootstrapExpect %d is negative", c.BootstrapExpect)
	}
	if c.RaftMultiplier < 0 || c.RaftMultiplier > 10 {
		wrong("RaftMultiplier %d: 1 to 10", c.RaftMultiplier)
	}
	if c.Logger == nil {
		wrong("Logger is missing")
	}
	if c.Exit == nil {
		wrong("Exit is missing")
	}
	return errors.Join(problems...)
}

func (c *Config) validateAddresses(wrong func(string, ...any)) {
	for _, a := range []struct {
		name, value string
		advertised  bool
	}{
		{"RaftBind", c.RaftBind, false},
		{"RaftAdvertise", c.RaftAdvertise, true},
		{"GossipBind", c.GossipBind, false},
		{"GossipAdvertise", c.GossipAdvertise, true},
		{"GRPCAdvertise", c.GRPCAdvertise, true},
	} {
		host, port, err := net.SplitHostPort(a.value)
		if err != nil {
			wrong("%s %q is not host:port", a.name, a.value)
			continue
		}
		number, err := strconv.ParseUint(port, 10, 16)
		if err != nil || (a.advertised && number == 0) {
			wrong("%s %q has no usable port", a.name, a.value)
		}
		ip := net.ParseIP(host)
		wildcard := host == "" || (ip != nil && ip.IsUnspecified())
		if a.advertised && wildcard {
			wrong("%s %q: peers cannot dial a wildcard, name this machine", a.name, a.value)
		}
	}
	for _, seed := range c.Join {
		if _, _, err := net.SplitHostPort(seed); err != nil {
			wrong("Join %q is not host:port", seed)
		}
	}
}

func (c Config) withDefaults() Config {
	if c.BackUpBeforeUpgrade == nil {
		c.BackUpBeforeUpgrade = func(context.Context, *fsm.State) error { return errors.ErrUnsupported }
	}
	c.RaftMultiplier = cmp.Or(c.RaftMultiplier, 1)
	if failpoint.Enabled { // so that a short test sees many snapshots, and nodes that need one
		c.SnapshotThreshold = 256
		c.TrailingLogs = 128
		c.SnapshotInterval = 2 * time.Second
	}
	c.SnapshotThreshold = cmp.Or(c.SnapshotThreshold, 4096)
	c.TrailingLogs = cmp.Or(c.TrailingLogs, 2048)
	c.SnapshotInterval = cmp.Or(c.SnapshotInterval, 30*time.Second)
	c.SnapshotBytes = cmp.Or(c.SnapshotBytes, 64<<20)
	c.PromotionDelay = cmp.Or(c.PromotionDelay, 10*time.Second)
	c.NonvoterExpiry = cmp.Or(c.NonvoterExpiry, 10*time.Minute)
	if c.TrustWatcher == nil { // programs that predate the field rely on this
		c.TrustWatcher, _ = c.TLS.(peerconn.TrustWatcher)
	}
	if c.Network == nil {
		c.Network = newTCPNetwork()
	}
	return c
}

// role is the name that every node's certificate holds.
func (c *Config) role() string { return "server." + c.ClusterName + ".honua" }

func (c *Config) timeouts() raftgroup.Timeouts {
	return raftgroup.Timeouts{Multiplier: c.RaftMultiplier}
}
