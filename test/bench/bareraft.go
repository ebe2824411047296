package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"
)

// bareCommand makes this program run as a process that has only raft.
const bareCommand = "bare-raft"

// These are short timeouts, with which bare raft fails over as fast as it reasonably can.
const (
	bareHeartbeat = 300 * time.Millisecond
	bareLease     = 200 * time.Millisecond
	bareCommit    = 20 * time.Millisecond
	bareTimeout   = 5 * time.Second
)

// runBare runs only raft. args are the folder, the address for clients, the process's own raft address, and the raft
// addresses of all processes. Clients send lines. The answer to "write" is "ok" when the entry is committed and
// applied, or else the error. The answer to "leader" tells whether this process leads.
func runBare(ctx context.Context, args []string) error {
	if len(args) < 4 {
		return errors.New("usage: bare-raft DIR CLIENTS RAFT ALL…")
	}
	r, err := newBare(args[0], args[2], args[3:])
	if err != nil {
		return err
	}
	listener, err := net.Listen("tcp", args[1])
	if err != nil {
		return err
	}
	go func() {
		<-ctx.Done()
		_ = listener.Close()
	}()
	for {
		conn, err := listener.Accept()
		if err != nil {
			return r.Shutdown().Error()
		}
		go serveBare(r, conn)
	}
}

func newBare(dir, self string, all []string) (*raft.Raft, error) {
	bolt, err := raftboltdb.New(raftboltdb.Options{
		Path:                    filepath.Join(dir, "raft.db"),
		BoltOptions:             &bbolt.Options{NoFreelistSync: true, FreelistType: bbolt.FreelistMapType},
		MsgpackUseNewTimeFormat: true,
	})
	if err != nil {
		return nil, err
	}
	cache, err := raft.NewLogCache(128, bolt)
	if err != nil {
		return nil, err
	}
	snapshots, err := raft.NewFileSnapshotStore(dir, 2, os.Stderr)
	if err != nil {
		return nil, err
	}
	network, err := raft.NewTCPTransport(self, nil, 3, bareTimeout, os.Stderr)
	if err != nil {
		return nil, err
	}
	c := raft.DefaultConfig()
	c.LocalID = raft.ServerID(self)
	c.HeartbeatTimeout, c.ElectionTimeout, c.LeaderLeaseTimeout, c.CommitTimeout = bareHeartbeat, bareHeartbeat, bareLease, bareCommit
	c.Logger = hclog.New(&hclog.LoggerOptions{Level: hclog.Warn})
	r, err := raft.NewRaft(c, nothing{}, cache, bolt, snapshots, &bareTransport{network})
	if err != nil {
		return nil, err
	}
	var servers []raft.Server
	for _, address := range all {
		servers = append(servers, raft.Server{ID: raft.ServerID(address), Address: raft.ServerAddress(address)})
	}
	err = r.BootstrapCluster(raft.Configuration{Servers: servers}).Error()
	if err != nil && !errors.Is(err, raft.ErrCantBootstrap) {
		return nil, err
	}
	return r, nil
}

func serveBare(r *raft.Raft, conn net.Conn) {
	defer conn.Close()
	lines := bufio.NewScanner(conn)
	for lines.Scan() {
		answer := "ok"
		switch lines.Text() {
		case "leader":
			if r.State() != raft.Leader {
				answer = "no"
			}
		default:
			if err := r.Apply([]byte(strings.Repeat("x", 200)), bareHeartbeat).Error(); err != nil {
				answer = err.Error()
			}
		}
		if _, err := fmt.Fprintln(conn, answer); err != nil {
			return
		}
	}
}

// bareTransport changes raft's transport in the same way as a node does: heartbeats use the normal path, which is
// slower and safe, and a request for a vote is repeated if the connection is dead.
type bareTransport struct{ *raft.NetworkTransport }

// SetHeartbeatHandler does nothing, so that heartbeats use the normal path.
func (*bareTransport) SetHeartbeatHandler(func(raft.RPC)) {}

// RequestVote tries twice, because the first connection may be dead.
func (t *bareTransport) RequestVote(id raft.ServerID, target raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	if err := t.NetworkTransport.RequestVote(id, target, args, resp); err == nil {
		return nil
	}
	return t.NetworkTransport.RequestVote(id, target, args, resp)
}

// RequestPreVote tries twice, because the first connection may be dead.
func (t *bareTransport) RequestPreVote(id raft.ServerID, target raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	if err := t.NetworkTransport.RequestPreVote(id, target, args, resp); err == nil {
		return nil
	}
	return t.NetworkTransport.RequestPreVote(id, target, args, resp)
}

// nothing is a state machine without a state.
type nothing struct{}

// Apply does nothing.
func (nothing) Apply(*raft.Log) any { return nil }

// Snapshot returns an empty snapshot.
func (nothing) Snapshot() (raft.FSMSnapshot, error) { return nothing{}, nil }

// Restore ignores the snapshot.
func (nothing) Restore(source io.ReadCloser) error { return source.Close() }

// Persist writes an empty snapshot.
func (nothing) Persist(sink raft.SnapshotSink) error { return sink.Close() }

// Release does nothing.
func (nothing) Release() {}
