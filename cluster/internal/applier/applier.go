// Package applier applies committed entries to the state machine, and checks that all nodes reach the same state (I11) and
// the same members (I36).
//
// An [Applier] owns the reason for a halt, the entries to skip and the recent state hashes. It needs only the store. A
// [Checker] compares those hashes with the other voters', and needs the Raft group and connections to them.
package applier

import (
	"errors"
	"fmt"
	"io"
	"runtime/debug"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/platform/failpoint"
)

// Outcome is the response of Apply. Err is set if this node has halted.
type Outcome struct {
	Result fsm.Result
	Err    error
}

// Applier feeds raft's committed entries to the state machine. After an entry
// that cannot be applied, it applies no others: a node that skipped one would
// differ from the others, and nobody would notice.
type Applier struct {
	store *fsm.Store
	// skips is set before raft is started.
	skips  skips
	hashes stateHashes
	// configurationIndex is the index of the last applied change of Raft's configuration.
	configurationIndex atomic.Uint64

	mu     sync.Mutex
	fatal  error
	halted chan struct{}
}

// New returns an Applier that publishes each new state in store.
func New(store *fsm.Store) *Applier {
	return &Applier{store: store, halted: make(chan struct{})}
}

// State returns the newest applied state.
func (a *Applier) State() *fsm.State { return a.store.State() }

// Apply executes one committed entry.
func (a *Applier) Apply(log *raft.Log) any { return a.ApplyBatch([]*raft.Log{log})[0] }

var _ raft.BatchingFSM = (*Applier)(nil)

// ApplyBatch executes committed entries one after the other, and publishes only
// the last state, so that watchers wake up once. Of a change of raft's
// configuration, it records only the index.
func (a *Applier) ApplyBatch(logs []*raft.Log) []any {
	before := a.store.State()
	state := before
	responses := make([]any, len(logs))
	for i, log := range logs {
		switch log.Type {
		case raft.LogCommand:
			failpoint.HoldEntry(log.Index, func() { a.store.Replace(state) })
			state, responses[i] = a.next(state, log)
		case raft.LogConfiguration:
			a.configurationIndex.Store(log.Index)
		}
	}
	if state != before {
		a.store.Replace(state)
	}
	return responses
}

// next returns the state after an entry, or the same state if the node is halted or halts now.
func (a *Applier) next(state *fsm.State, log *raft.Log) (*fsm.State, Outcome) {
	if err := a.Err(); err != nil {
		return state, Outcome{Err: err}
	}
	if !storage.Intact(log) {
		err := &fsm.FatalError{Index: log.Index, Reason: "its checksum does not match: the log of this node is damaged"}
		return state, Outcome{Err: a.Halt(err)}
	}
	if result, ok := a.skips.skipped(log); ok {
		return state, Outcome{Result: result}
	}
	next, result, err := execute(state, fsm.Entry{Index: log.Index, Term: log.Term, Data: log.Data})
	if err != nil {
		return state, Outcome{Err: a.Halt(fmt.Errorf("%w (the entry is %d:%s)", err, log.Index, entryDigest(log.Data)))}
	}
	a.hashes.record(next)
	return next, Outcome{Result: result}
}

func execute(state *fsm.State, entry fsm.Entry) (next *fsm.State, result fsm.Result, err error) {
	defer recoverFatal(entry.Index, &err)
	return fsm.Apply(state, entry)
}

// DryRun executes an entry on a state, and discards the result. It returns the error with which every node would have
// halted.
func DryRun(state *fsm.State, term uint64, data []byte) (err error) {
	entry := fsm.Entry{Index: state.Index() + 1, Term: term, Data: data}
	defer recoverFatal(entry.Index, &err)
	return fsm.Rehearse(state, entry)
}

// recoverFatal turns a panic of the state machine into an error that halts.
func recoverFatal(index uint64, err *error) {
	if cause := recover(); cause != nil {
		*err = &fsm.FatalError{Index: index, Reason: fmt.Sprintf("the state machine panicked: %v\n%s", cause, debug.Stack())}
	}
}

// Snapshot captures the state, which is immutable.
func (a *Applier) Snapshot() (raft.FSMSnapshot, error) {
	// Raft also counts entries as applied that a halted node refused. A
	// snapshot would therefore have a higher index than its state.
	if err := a.Err(); err != nil {
		return nil, err
	}
	return Snapshot{a.store.State()}, nil
}

// Restore replaces the state by a snapshot's. Garbage collection is off
// meanwhile, because nearly everything that is allocated stays: it would take a
// third of the time for a tenth of the memory.
func (a *Applier) Restore(source io.ReadCloser) error {
	processGC.begin()
	defer processGC.end()
	state, err := fsm.ReadSnapshot(source)
	if err = errors.Join(err, source.Close()); err != nil {
		if errors.Is(err, fsm.ErrSnapshotFormat) {
			return a.Halt(err) // another attempt would bring the same one
		}
		return err
	}
	// The transport passes no such snapshot to Raft. If one gets here, readers must still never see an earlier state (I36).
	if applied := a.store.State().Index(); state.Index() < applied {
		return a.Halt(fmt.Errorf("a snapshot would take the state back from index %d to %d: restart the node", applied, state.Index()))
	}
	a.store.Replace(state)
	a.hashes.reset(state)
	return nil
}

// Halted is closed when the node halts.
func (a *Applier) Halted() <-chan struct{} { return a.halted }

// Err returns why the node has halted, or nil.
func (a *Applier) Err() error {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.fatal
}

// Halt stops applying entries, and closes Halted. It returns the reason of the first call.
func (a *Applier) Halt(err error) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.fatal == nil {
		a.fatal = fmt.Errorf("%w: %w", failure.ErrHalted, err)
		close(a.halted)
	}
	return a.fatal
}

// Snapshot is a state that Raft can store.
type Snapshot struct{ State *fsm.State }

// Persist streams the state.
func (s Snapshot) Persist(sink raft.SnapshotSink) error {
	if err := fsm.WriteSnapshot(sink, s.State); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	failpoint.Reach(failpoint.BeforeSnapshotRename)
	err := sink.Close()
	failpoint.Reach(failpoint.AfterSnapshotRename)
	return err
}

// Release has nothing to release.
func (Snapshot) Release() {}

// gcPause turns garbage collection off while anybody wants that. The setting belongs to the process. If two callers
// switched collection off and each restored the earlier value, the second one would restore "off".
type gcPause struct {
	mu      sync.Mutex
	holders int
	// percent is the earlier value.
	percent int
}

var processGC gcPause

// begin turns collection off until as many have ended their pause as have begun one.
func (p *gcPause) begin() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.holders++
	if p.holders == 1 {
		p.percent = debug.SetGCPercent(-1)
	}
}

func (p *gcPause) end() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.holders--
	if p.holders == 0 {
		debug.SetGCPercent(p.percent)
	}
}
