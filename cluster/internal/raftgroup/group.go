// Package raftgroup owns a node's Raft instance. It reports who is a member, who leads and which followers respond, and
// it adapts Raft's timeouts to the disks.
//
// It needs the disk and a task group, and never calls back into the node. The other parts build on it.
package raftgroup

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/failover"
	"github.com/honua-io/honua-gitops/cluster/internal/failure"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	"github.com/honua-io/honua-gitops/cluster/internal/task"
	"github.com/honua-io/honua-gitops/cluster/internal/transport"
)

// Config is what a Group needs.
type Config struct {
	// Self is this node's id.
	Self     string
	Timeouts Timeouts
	Disk     *storage.Disk
	Tasks    *task.Group
	Logger   *slog.Logger
}

// Group is this node's view of the Raft group. It exists before Raft starts, and until then has no members and no leader.
type Group struct {
	cfg      Config
	contacts *transport.Contacts
	// transport is set before raft, so it is safe to read once raft is not nil.
	transport *transport.Transport
	raft      atomic.Pointer[raft.Raft]
	// reloading is held while Raft's settings change.
	reloading sync.Mutex
	votes     voteLatency
	barriers  barriers
	// admission is the position that the log has yet to reach while this node abstains, and otherwise nil.
	admission atomic.Pointer[failover.Position]
}

// New returns a Group whose Raft has not started.
func New(cfg Config) *Group { return &Group{cfg: cfg, contacts: transport.NewContacts()} }

// SetTransport must be called before the transport is enabled or passed to Raft.
func (g *Group) SetTransport(t *transport.Transport) { g.transport = t }

// SetRaft publishes the Raft instance once it has started.
func (g *Group) SetRaft(r *raft.Raft) { g.raft.Store(r) }

// Raft returns nil until this node has bootstrapped, joined or resumed a cluster.
func (g *Group) Raft() *raft.Raft { return g.raft.Load() }

// Transport returns Raft's transport, once Raft has started.
func (g *Group) Transport() *transport.Transport { return g.transport }

// Self returns this node's id.
func (g *Group) Self() string { return g.cfg.Self }

// Timeouts returns the timeouts that do not depend on the disks.
func (g *Group) Timeouts() Timeouts { return g.cfg.Timeouts }

// Enabled reports whether this node has state and its raft port is open.
func (g *Group) Enabled() bool { return g.raft.Load() != nil && g.transport.Enabled() }

// Servers returns the newest raft configuration in this node's log.
func (g *Group) Servers() []raft.Server {
	r := g.raft.Load()
	if r == nil {
		return nil
	}
	return r.GetConfiguration().Configuration().Servers // raft has it in memory, so nothing can fail
}

// Voters returns the ids of the servers that vote, as this node's log names them.
func (g *Group) Voters() (ids []string) {
	for _, s := range g.Servers() { // Raft owns this slice
		if s.Suffrage == raft.Voter {
			ids = append(ids, string(s.ID))
		}
	}
	return ids
}

// Server returns a member of the configuration.
func (g *Group) Server(id string) (raft.Server, bool) {
	for _, s := range g.Servers() {
		if string(s.ID) == id {
			return s, true
		}
	}
	return raft.Server{}, false
}

// IsMember reports whether a server is in the configuration.
func (g *Group) IsMember(id raft.ServerID) bool {
	_, ok := g.Server(string(id))
	return ok
}

// CommitIndex returns the index of the newest entry that this node knows to be committed.
func (g *Group) CommitIndex() uint64 {
	r := g.raft.Load()
	if r == nil {
		return 0
	}
	return r.CommitIndex()
}

// HasOtherVoters reports whether another voter could lead.
func (g *Group) HasOtherVoters() bool {
	return slices.ContainsFunc(g.Voters(), func(id string) bool { return id != g.cfg.Self })
}

// Reload changes some of raft's settings. Raft only replaces all of them at once.
func (g *Group) Reload(change func(*raft.ReloadableConfig)) error {
	g.reloading.Lock()
	defer g.reloading.Unlock()
	r := g.raft.Load()
	config := r.ReloadableConfig()
	change(&config)
	return r.ReloadConfig(config)
}

// Await waits for one of Raft's futures, which take no context.
func (g *Group) Await(ctx context.Context, start func() raft.Future) error {
	return g.cfg.Tasks.Do(ctx, func() error { return start().Error() })
}

// ClassifyError distinguishes raft's errors after which an entry was certainly not executed from all others.
func ClassifyError(err error) error {
	switch {
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrLeadershipTransferInProgress), errors.Is(err, raft.ErrEnqueueTimeout):
		return fmt.Errorf("%w: %w", failure.ErrNotLeader, err)
	default:
		return failure.UnknownOutcome(err)
	}
}
