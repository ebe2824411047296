// Package membership adds, promotes, readdresses and removes the members of the Raft group.
//
// It owns the lock that allows one change at a time. It needs the Raft group, the state, gossip's view of a node, and
// the leader's ability to propose and to hand over.
//
// The Raft configuration alone defines membership. A node that is new, or has lost its data directory, joins as a
// non-voter, and is promoted after it has kept up for ten seconds. The leader removes non-voters, including read
// replicas, that have been silent for ten minutes, and an ephemeral replica leaves when it stops. Only an operator
// removes voters. The log records that, so that only expired nodes rejoin without a restart.
package membership

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
	"github.com/honua-io/honua-gitops/cluster/internal/gossip"
	"github.com/honua-io/honua-gitops/cluster/internal/raftgroup"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/network/requestid"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Config is what a Manager needs.
type Config struct {
	Group  *raftgroup.Group
	Store  *fsm.Store
	Logger *slog.Logger
	// Gossip returns what gossip knows about a node.
	Gossip func(nodeID string) (gossip.Member, bool)
	// Established returns the term in which this node leads, or why it cannot act as the leader.
	Established func() (*raftgroup.Term, error)
	// Propose replicates a command in the given term. A refusal is an error too.
	Propose func(ctx context.Context, term uint64, payload *pb.Payload) error
	// ProposeRequest is like Propose, and executes the command at most once for a request id.
	ProposeRequest func(ctx context.Context, term uint64, request requestid.Request, payload *pb.Payload) error
	// CheckJoin returns an error if a data directory may not take the place of the one on record.
	CheckJoin func(context.Context, *pb.JoinRequest) error
	// HandOver transfers the leadership, because this node is to be removed.
	HandOver func(context.Context) error
	// The following fields are those of cluster.Config.
	RaftAdvertise  string
	PromotionDelay time.Duration
	NonvoterExpiry time.Duration
}

// Manager changes the Raft configuration and the nodes' records. Its changes succeed only on the leader.
type Manager struct {
	cfg Config
	// lock is held during a change. It is a channel, so that waiting for it can be cancelled.
	lock chan struct{}
}

// New returns a Manager.
func New(cfg Config) *Manager { return &Manager{cfg: cfg, lock: make(chan struct{}, 1)} }

// Lock serialises changes of the configuration.
func (m *Manager) Lock(ctx context.Context) error {
	select {
	case m.lock <- struct{}{}:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("%w: %w", failure.ErrNotLeader, context.Cause(ctx))
	}
}

// Unlock allows the next change.
func (m *Manager) Unlock() { <-m.lock }

// configureServer adds a server to the configuration, or changes its address or suffrage.
func (m *Manager) configureServer(ctx context.Context, lead *raftgroup.Term, s raft.Server) error {
	err := m.cfg.Group.Await(ctx, func() raft.Future {
		if s.Suffrage == raft.Voter {
			return lead.Raft.AddVoter(s.ID, s.Address, 0, m.cfg.Group.ElectionTime())
		}
		return lead.Raft.AddNonvoter(s.ID, s.Address, 0, m.cfg.Group.ElectionTime())
	})
	if err != nil {
		return raftgroup.ClassifyError(err)
	}
	m.cfg.Logger.Info("configuration changed", "server", string(s.ID), "raft_address", string(s.Address), "voter", s.Suffrage == raft.Voter)
	return nil
}

func (m *Manager) removeServer(ctx context.Context, lead *raftgroup.Term, id raft.ServerID) (uint64, error) {
	var future raft.IndexFuture
	err := m.cfg.Group.Await(ctx, func() raft.Future {
		future = lead.Raft.RemoveServer(id, 0, m.cfg.Group.ElectionTime())
		return future
	})
	if err != nil {
		return 0, raftgroup.ClassifyError(err)
	}
	m.cfg.Logger.Info("node removed from the configuration", "removed", string(id), "index", future.Index())
	return future.Index(), nil
}
