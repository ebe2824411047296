// Package cloneguard lets only one process act as each node. Two processes on clones of one data directory, as after
// cloning a virtual machine, could otherwise vote twice in a term (I15).
//
// Each node accepts one process per peer, and accepts another only after the first has exited. A process that learns of
// an earlier duplicate of itself exits. The package owns how long this process has been contested. It needs the stored
// identities, the state, and connections to the other nodes.
package cloneguard

import (
	"context"
	"log/slog"
	"net"
	"sync/atomic"

	"github.com/honua-io/honua-gitops/cluster/internal/identity"
	"github.com/honua-io/honua-gitops/cluster/internal/peerconn"
	"github.com/honua-io/honua-gitops/cluster/internal/raftgroup"
	"github.com/honua-io/honua-gitops/cluster/internal/task"
	"github.com/honua-io/honua-gitops/fsm"
)

// Config is what a Guard needs.
type Config struct {
	Identity *identity.Identity
	// Starts stores the accepted process of each other node.
	Starts      *identity.Starts
	Group       *raftgroup.Group
	Store       *fsm.Store
	Peers       *peerconn.Pool
	Tasks       *task.Group
	Logger      *slog.Logger
	ClusterName string
	// Self returns the identity of this process.
	Self func() peerconn.Identity
	// GRPCAddress returns a node's host:port, or "".
	GRPCAddress func(nodeID string) string
	// Dial opens a TCP connection.
	Dial func(ctx context.Context, address string) (net.Conn, error)
	// SetWaitReason tells the operator why this node is not ready.
	SetWaitReason func(format string, args ...any)
}

// Guard checks the processes of the other nodes, and what they report about this one.
type Guard struct {
	cfg Config
	// contested is when this process first heard of a possible clone of itself, in Unix nanoseconds.
	contested atomic.Int64
}

// New returns a Guard.
func New(cfg Config) *Guard { return &Guard{cfg: cfg} }
