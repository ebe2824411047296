// Package cloneguard lets only one process act as each node. Two processes on clones of one data directory, as after
// cloning a virtual machine, could otherwise vote twice in a term (I15).
//
// Each node accepts one process per peer, and accepts another only after the first has exited. A process that learns of
// an earlier duplicate of itself exits. The package owns how long this process has been contested. It needs the stored
// identities, the state, and connections to the other nodes.
package cloneguard

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"sync/atomic"
	"time"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
	"github.com/honua-io/honua-gitops/cluster/internal/identity"
	"github.com/honua-io/honua-gitops/cluster/internal/peerconn"
	"github.com/honua-io/honua-gitops/cluster/internal/raftgroup"
	"github.com/honua-io/honua-gitops/cluster/internal/task"
	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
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

// contestTimeout is how long a starting process waits for a possible clone of itself to exit.
const contestTimeout = 5 * time.Second

// CheckSelf returns the responses of the peers that accept this process. If they report a running duplicate, this process
// is a clone: CheckSelf marks the data directory, and returns failure.ErrCopy. Two processes that started together may
// each be accepted by some peers. The one that sorts first then wins. Until that is decided, a starting process gets an
// empty result.
func (g *Guard) CheckSelf(replies map[string]*pb.GetPeerStateResponse) (map[string]*pb.GetPeerStateResponse, error) {
	own := g.cfg.Self()
	accepting := map[string]*pb.GetPeerStateResponse{}
	var duplicate peerconn.Identity
	var witness string
	vouched := false
	unsettled := false
	for id, reply := range replies {
		if reply.GetUnsettled() {
			unsettled = true
			continue
		}
		if reply.GetRival() == nil {
			accepting[id] = reply
			vouched = vouched || reply.GetIdentity().GetStartId() != ""
			continue
		}
		if other := peerconn.IdentityOf(reply.GetRival()); witness == "" || other.Before(duplicate) {
			duplicate = other
			witness = id
		}
	}
	if witness == "" {
		return accepting, nil
	}
	reason := fmt.Sprintf("%s says that the process with start %d of %s runs", witness, duplicate.Start, own.Node)
	switch {
	case duplicate.Incarnation != own.Incarnation:
		g.cfg.SetWaitReason("another node with the id %s runs, as %s says: stop it, or give this node a Cluster.NodeId of its own and an empty Cluster.DataDirectory", own.Node, witness)
		return accepting, nil
	case unsettled && !g.cfg.Group.Enabled():
		return nil, nil // the node that does not know yet may vouch for this process
	case vouched && own.Before(duplicate):
		g.cfg.SetWaitReason("a copy of this node runs too, as %s says: it is about to end", witness)
		if g.cfg.Group.Enabled() {
			return accepting, nil
		}
		// The duplicate exits if it has just started too. If it already runs Raft, this process is the clone.
		if g.contestedFor() > contestTimeout {
			return nil, fmt.Errorf("%w: %s", failure.ErrCopy, reason)
		}
		return nil, nil
	}
	return nil, g.Retire(reason)
}

// contestedFor returns how long this process has known of another one that may be its copy.
func (g *Guard) contestedFor() time.Duration {
	now := time.Now()
	g.contested.CompareAndSwap(0, now.UnixNano())
	return now.Sub(time.Unix(0, g.contested.Load()))
}
