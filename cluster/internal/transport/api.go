// Package transport carries Raft's RPCs. It owns the raft port, the handshake and what the leader knows about its
// followers. It needs a network, a policy that authorizes peers, a store for snapshots, and the [Hooks] of its node.
package transport

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/identity"
	"github.com/honua-io/honua-gitops/cluster/internal/peerconn"
	"github.com/honua-io/honua-gitops/cluster/internal/quorum"
)

// Network carries the connections.
type Network interface {
	Listen(address string) (net.Listener, error)
	Dial(ctx context.Context, address string) (net.Conn, error)
}

// Config is everything that a Transport needs.
type Config struct {
	Network         Network
	Bind, Advertise string
	// DialTimeout limits the TCP connect. Raft's own timeout would keep waiting for lost packets after a partition has healed.
	DialTimeout time.Duration
	// TLS is nil for plaintext.
	TLS          peerconn.TLS
	TrustWatcher peerconn.TrustWatcher
	// Role is the name that every node's certificate must contain.
	Role       string
	Logger     *slog.Logger
	RaftLogger hclog.Logger
	Policy     peerconn.Policy
	// Contacts is passed in, because the node reads it before the port opens.
	Contacts  *Contacts
	Snapshots SnapshotStore
	Hooks     Hooks
}

// Hooks are the calls from the transport to its node, apart from those of Config.Policy.
type Hooks struct {
	// Address returns where a server listens.
	Address func(raft.ServerID) (raft.ServerAddress, error)
	// IsMember reports whether a server is in the configuration.
	IsMember func(raft.ServerID) bool
	// CommitIndex returns the index of the newest entry that this node knows to be committed.
	CommitIndex func() uint64
	// BusyResponse returns the response to a heartbeat while raft waits for the disk, or nil.
	BusyResponse func(term uint64) *raft.AppendEntriesResponse
	// AwaitStored waits until the leader's own copy of the log is durable up to an index (I3).
	AwaitStored func(index uint64, stop <-chan struct{}) error

	// Responded gets the disk position in a peer's response.
	Responded func(raft.ServerID, identity.Position)
	// VoteGranted gets the round trip of a vote.
	VoteGranted func(took time.Duration)
	// Replicated is called after a follower has accepted entries.
	Replicated func(raft.ServerID, raft.ServerAddress)
	// HandedOver is called after a follower has accepted the request to take over.
	HandedOver func()
	// Connected is called for each accepted connection, and returns what to call when it closes. It can be nil.
	Connected func(process string) (closed func())
	// LeaderHeard is called for each message of a leader. It can be nil.
	LeaderHeard func(term uint64)
	// RefusesEntries reports whether to keep a leader's entries from Raft. It can be nil.
	RefusesEntries func(term uint64) bool
	// Abstains reports whether to refuse vote, pre-vote and TimeoutNow requests. It can be nil.
	Abstains func() bool
	// Prepare returns the command that Raft gets in place of an incoming one, which it must not change. It can be nil.
	Prepare func(command any) any
	// RestoreFailed is called if a snapshot was stored, but cannot be restored. The node has to stop.
	RestoreFailed func(error)
}

// Listen opens the raft port. No traffic passes before Enable.
func Listen(cfg Config) (*Transport, error) {
	stream, err := listenStream(cfg)
	if err != nil {
		return nil, err
	}
	return newTransport(stream, cfg.Contacts, cfg.Hooks, cfg.RaftLogger), nil
}

var errHandingOver = errors.New("this leader is handing over")

// Enable lets traffic pass. The node calls it once it knows that its disk is not an older copy (I15).
func (t *Transport) Enable() { t.stream.enabled.Store(true) }

// Enabled reports whether Enable was called.
func (t *Transport) Enabled() bool { return t.stream.enabled.Load() }

// Acks returns the responses that confirm linearizable reads.
func (t *Transport) Acks() *quorum.Tracker { return &t.acks }

// Peers returns the servers to which requests were sent, until Forget.
func (t *Transport) Peers() []raft.ServerID { return t.outbound.ids() }

// Incarnation returns the data directory that a peer named in its last handshake, or "".
func (t *Transport) Incarnation(id string) string {
	t.stream.mu.Lock()
	defer t.stream.mu.Unlock()
	return t.stream.incarnations[id]
}

// OpenConns returns the number of open connections.
func (t *Transport) OpenConns() int {
	t.stream.mu.Lock()
	defer t.stream.mu.Unlock()
	return len(t.stream.conns)
}

// FailedAfter reports whether the last dial of a server's address failed, and later than that of another.
func (t *Transport) FailedAfter(id raft.ServerID, address, other raft.ServerAddress) bool {
	t.stream.mu.Lock()
	defer t.stream.mu.Unlock()
	return t.stream.failed[targetOf(id, address)].After(t.stream.failed[targetOf(id, other)])
}

// Reaches reports whether a server accepts a connection at an address.
func (t *Transport) Reaches(id raft.ServerID, address raft.ServerAddress, timeout time.Duration) bool {
	conn, err := t.stream.Dial(targetOf(id, address), timeout)
	if err != nil {
		return false
	}
	_ = conn.Close()
	return true
}

// Identify returns the process at an address, even if that refuses the connection.
func (t *Transport) Identify(ctx context.Context, id string, address raft.ServerAddress) (peer peerconn.Identity, err error) {
	conn, err := t.stream.dialWith(ctx, string(address), func(conn net.Conn) (err error) {
		peer, err = clientHandshake(conn, id, t.stream.cfg.Policy)
		return err
	})
	if err == nil {
		_ = conn.Close()
	}
	return peer, err
}

// Campaign makes this node's raft start an election.
func (t *Transport) Campaign(ctx context.Context, unchanged func() bool) bool {
	return t.inbound.inbox.TimeoutNow(ctx, unchanged)
}

// LimitReplication holds back the entries after an index until release is called.
func (t *Transport) LimitReplication(last uint64) (release func()) {
	t.lastToSend.Store(&last)
	return func() { t.lastToSend.CompareAndSwap(&last, nil) }
}

// Resign stops the heartbeats and the replication of a term for good, even while raft's main loop is blocked.
func (t *Transport) Resign(term uint64) { t.resignedTerm.Store(term) }

// SendCommitNotice sends a request from Contacts.ClaimNotice.
func (t *Transport) SendCommitNotice(id raft.ServerID, address raft.ServerAddress, notice *raft.AppendEntriesRequest) error {
	return t.append(id, address, notice, &raft.AppendEntriesResponse{})
}
