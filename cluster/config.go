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
	"github.com/honua-io/honua-gitops/cluster/internal/raftgroup"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/platform/failpoint"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// commitTimeout is how long followers may not know of a commit that nobody there waits for: up to twice as long. Every
// time an idle leader sends them an empty request. It is not multiplied: a change of an address waits for that request.
const commitTimeout = 100 * time.Millisecond

// TLS gives the certificates that nodes show each other.
type TLS interface {
	// ServerConfig asks for and verifies client certificates.
	ServerConfig() *tls.Config
	// ClientConfig expects the server's certificate to hold the name.
	ClientConfig(serverName string) *tls.Config
}

// Config is what a node needs to know of itself. Addresses are host:port.
type Config struct {
	// NodeID is unique in the cluster and stays with the data directory.
	NodeID string
	// NodeIDDerived: nobody configured NodeID, it is the host's name. A data directory that knows its node keeps that id.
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
	// BootstrapExpect is how many voters found a new cluster together; 0: this
	// node never does. 1 with Join set does not bootstrap either.
	BootstrapExpect int
	// Join are gossip addresses of peers.
	Join []string
	// RaftMultiplier, 1 to 10, stretches raft's times for slow networks; 0 is 1.
	RaftMultiplier int
	// Voter: false makes a node that follows and serves and never votes.
	Voter bool
	// Ephemeral makes a node without a vote leave the cluster when it stops.
	Ephemeral bool
	// Version is shown to peers.
	Version string
	// TLS is nil for plaintext.
	TLS TLS
	// Refused says why other nodes refuse the connections of this one, such as an expired certificate; "" if they do not.
	// It can be nil.
	Refused func() string
	// Impaired reports whether this node would be unable to deploy if it led, so that leadership transfers avoid it. It can be nil.
	Impaired func() bool
	// BackupDirectory appears in the recovery advice of a node that has lost its Raft log. It can be empty.
	BackupDirectory string
	// Authorizer decides about what other nodes send on; nil lets everything in.
	Authorizer Authorizer

	// InitialSettings returns the settings that this node's own file holds and
	// the file's digest; the first leader of a new cluster replicates them.
	InitialSettings func() (*pb.SettingsValue, string)
	// StartPaused pauses all environments of a new cluster that this node leads first.
	StartPaused bool
	// SettingsIn returns the same as the format in force has them, which may know more settings than the first one. It may
	// be nil.
	SettingsIn func(*fsm.State) (*pb.SettingsValue, string)
	Logger     *slog.Logger
	// LeaderTask runs while this node leads; nil runs nothing.
	LeaderTask LeaderTask
	// Exit ends the process at once, without any of its cleanup: the disk hangs,
	// or a write to it failed, or it returned something damaged. It should not return.
	Exit func(error)
	// Outlives: the process goes on after a write to the disk failed. Run then leaves the cluster and returns
	// ErrDiskFailed, instead of calling Exit.
	Outlives bool
	// Aside is the reason why this node takes no part in its cluster, such as a full disk; empty if it does. It then has
	// the state of the field State, or none, writes nothing, and refuses everything that other nodes and callers want.
	Aside string
	State *fsm.State

	// EraseCopies deletes data files that were removed from the replicated state, wherever this process has them beside its
	// log. It can be repeated. nil deletes nothing.
	EraseCopies func(ctx context.Context) error
	// Serves reports whether this process serves the active versions of a state, or later ones. nil means that it does.
	Serves func(*fsm.State) bool

	// SnapshotThreshold is how many entries make a snapshot worth while,
	// TrailingLogs how many stay in the log behind it, SnapshotInterval how
	// often it is looked at. 0 takes the defaults.
	SnapshotThreshold uint64
	TrailingLogs      uint64
	SnapshotInterval  time.Duration
	// SnapshotBytes makes a snapshot worth while too: the size of the entries since the last one. Half of it may stay in
	// the log. 0 is 64 MiB.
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

// ErrConfig is in the chain of everything that Validate finds.
var ErrConfig = failure.ErrConfig

// Validate returns all errors at once.
func (c *Config) Validate() error {
	var problems []error
	wrong := func(format string, args ...any) {
		problems = append(problems, fmt.Errorf("%w: %s", ErrConfig, fmt.Sprintf(format, args...)))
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
	c.RaftMultiplier = cmp.Or(c.RaftMultiplier, 1)
	if failpoint.Enabled { // so that a short test sees many snapshots, and nodes that need one
		c.SnapshotThreshold, c.TrailingLogs, c.SnapshotInterval = 256, 128, 2*time.Second
	}
	c.SnapshotThreshold = cmp.Or(c.SnapshotThreshold, 4096)
	c.TrailingLogs = cmp.Or(c.TrailingLogs, 2048)
	c.SnapshotInterval = cmp.Or(c.SnapshotInterval, 30*time.Second)
	c.SnapshotBytes = cmp.Or(c.SnapshotBytes, 64<<20)
	c.PromotionDelay = cmp.Or(c.PromotionDelay, 10*time.Second)
	c.NonvoterExpiry = cmp.Or(c.NonvoterExpiry, 10*time.Minute)
	if c.Network == nil {
		c.Network = tcpNetwork{}
	}
	return c
}

// role is the name that every node's certificate holds.
func (c *Config) role() string { return "server." + c.ClusterName + ".honua" }

func (c *Config) timeouts() raftgroup.Timeouts {
	return raftgroup.Timeouts{Multiplier: c.RaftMultiplier}
}
