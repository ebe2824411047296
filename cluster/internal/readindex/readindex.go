// Package readindex finds the log index that a linearizable read must wait for (I8). It owns the reads in progress, and
// needs the Raft group, the log, the state, the established term, and a way to call the leader.
package readindex

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
	"github.com/honua-io/honua-gitops/cluster/internal/raftgroup"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	"github.com/honua-io/honua-gitops/cluster/internal/task"
	"github.com/honua-io/honua-gitops/fsm"
)

// Config is what a Resolver needs.
type Config struct {
	Group *raftgroup.Group
	Disk  *storage.Disk
	Store *fsm.Store
	Tasks *task.Group
	// Leading returns this node's established term, or nil.
	Leading func() *raftgroup.Term
	// AwaitReadable waits until the leader's state may be read. It may be nil.
	AwaitReadable func(context.Context) error
	// Fetch requests the read index from the leader.
	Fetch func(context.Context) (uint64, error)
}

// Resolver finds read indexes. Concurrent reads share one round trip.
type Resolver struct {
	cfg Config
	// confirmed batches the reads on the leader, and fetched those on a follower.
	confirmed, fetched batcher
	commands           commandScan
}

// New returns a Resolver.
func New(cfg Config) *Resolver { return &Resolver{cfg: cfg} }

// Index returns the read index, on any node. It makes one attempt.
func (r *Resolver) Index(ctx context.Context) (uint64, error) {
	id, self := r.cfg.Group.Leader()
	switch {
	case self:
		return r.LeaderIndex(ctx)
	case id == "":
		return 0, failure.ErrNoLeader
	default:
		return r.fetched.join(ctx, r.cfg.Tasks, r.cfg.Fetch)
	}
}

// LeaderIndex is like Index, but fails unless this node leads.
func (r *Resolver) LeaderIndex(ctx context.Context) (uint64, error) {
	if r.cfg.AwaitReadable != nil {
		if err := r.cfg.AwaitReadable(ctx); err != nil {
			return 0, err
		}
	}
	return r.confirmed.join(ctx, r.cfg.Tasks, r.confirmedIndex)
}

// confirmedIndex returns the index that a linearizable read has to reflect. This
// is the leader's present commit index, after it has verified that it still
// leads.
func (r *Resolver) confirmedIndex(ctx context.Context) (uint64, error) {
	lead := r.cfg.Leading()
	if lead == nil {
		return 0, failure.ErrNotLeader
	}
	commit := lead.Raft.CommitIndex()
	if err := r.confirmLeadership(ctx, lead); err != nil {
		return 0, fmt.Errorf("%w: %w", failure.ErrNotLeader, err)
	}
	if r.cfg.Leading() != lead || lead.Raft.CurrentTerm() != lead.Number {
		return 0, failure.ErrNotLeader
	}
	return r.commands.last(r.cfg.Disk.Log, r.cfg.Store.State().Index(), commit)
}

// confirmLeadership waits until a majority of the voters has acknowledged a request that was sent after the call.
func (r *Resolver) confirmLeadership(ctx context.Context, lead *raftgroup.Term) error {
	round := r.cfg.Group.Transport().Acks().Begin()
	// VerifyLeader sends heartbeats at once, and fails early if the leadership is lost. Its success proves nothing: see
	// package quorum. A single voter has no peers to wait for, and so can read while raft's main loop waits for the disk.
	if r.cfg.Group.HasOtherVoters() {
		if err := r.cfg.Group.Await(ctx, func() raft.Future { return lead.Raft.VerifyLeader() }); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer lead.AfterEnd(cancel)()
	return r.cfg.Group.Transport().Acks().Wait(ctx, r.cfg.Group.Self(), lead.Number, round, r.cfg.Group.Voters)
}

// commandScan finds the newest command at or before an index of raft's log. The
// state machine does not get raft's own entries, so its index does not count
// them.
type commandScan struct {
	mu sync.Mutex
	// upTo was scanned, and found is its newest command.
	upTo, found uint64
}

func (c *commandScan) last(log raft.LogStore, applied, commit uint64) (uint64, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	found := max(applied, c.found)
	for index := commit; index > max(applied, c.upTo); index-- {
		var entry raft.Log
		err := log.GetLog(index, &entry)
		if errors.Is(err, raft.ErrLogNotFound) {
			break // it is in a snapshot, and so in the state
		}
		if err != nil {
			return 0, err
		}
		if entry.Type == raft.LogCommand {
			found = index
			break
		}
	}
	if commit >= c.upTo {
		c.upTo = commit
		c.found = found
	}
	return found, nil
}

// batchTimeout limits one round trip. After that, waiting reads start another.
const batchTimeout = 2 * time.Second

// batcher lets concurrent reads share one round trip. A read may only join a round trip that begins after it arrived.
type batcher struct {
	mu      sync.Mutex
	running bool
	next    *batch
}

type batch struct {
	done  chan struct{}
	index uint64
	err   error
}

func (r *batcher) join(ctx context.Context, tasks *task.Group, roundTrip func(context.Context) (uint64, error)) (uint64, error) {
	r.mu.Lock()
	if r.next == nil {
		r.next = &batch{done: make(chan struct{})}
	}
	mine := r.next
	if !r.running {
		if !tasks.Go(func() { r.run(roundTrip) }) {
			r.mu.Unlock()
			return 0, failure.ErrStopping
		}
		r.running = true
	}
	r.mu.Unlock()
	select {
	case <-mine.done:
		return mine.index, mine.err
	case <-ctx.Done():
		return 0, context.Cause(ctx)
	}
}

func (r *batcher) run(roundTrip func(context.Context) (uint64, error)) {
	for {
		r.mu.Lock()
		current := r.next
		r.next = nil
		r.running = current != nil
		r.mu.Unlock()
		if current == nil {
			return
		}
		ctx, cancel := context.WithTimeout(context.Background(), batchTimeout) //nolint:forbidigo // a batch serves many callers, and has its own timeout
		current.index, current.err = roundTrip(ctx)
		cancel()
		close(current.done)
	}
}
