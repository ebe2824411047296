// Package captures is the leader's control loop for captured tables. It reads each table when that is due, compares the rows
// with the published capture, and proposes the steps of the result. The state machine decides (I27). The comment of
// package internal/capture follows a capture through all steps.
//
// It has no durable state: a new leader continues from the replicated records. Each table has its own goroutines, so that
// none waits for another (I28), except that the tables of one database take turns.
package captures

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"maps"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/blobstore"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/change/compare"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const (
	// stepPause is the least time between two looks at the state, so that many commands cause few looks.
	stepPause = 5 * time.Millisecond
	// retryPause follows a proposal or a comparison that failed.
	retryPause = time.Second
)

// Proposer puts a command into the log in a term.
type Proposer interface {
	Propose(ctx context.Context, term uint64, payload *pb.Payload) (fsm.Result, error)
}

// Files are the data files of the cluster.
type Files interface {
	// Blobs returns the files on this node's disk.
	Blobs() *blobstore.Store
	// File returns a file, or nil if this node cannot get it.
	File(ctx context.Context, sha256 string) io.WriterTo
}

// Config is what a Controller needs. Only Versions may be nil.
type Config struct {
	Store    *fsm.Store
	Proposer Proposer
	Voters   func() []string
	Files    Files
	// Comparer compares captures, and its Registry reads the tables.
	Comparer *compare.Comparer
	Versions *planning.Versions
	// Now measures durations. ClusterTime is the cluster clock, for what is compared with a replicated time.
	Now, ClusterTime func() time.Time
	Logger           *slog.Logger
}

// Validate reports a missing field.
func (c Config) Validate() error {
	if c.Store == nil || c.Proposer == nil || c.Voters == nil || c.Files == nil || c.Comparer == nil || c.Comparer.Registry == nil ||
		c.Now == nil || c.ClusterTime == nil || c.Logger == nil {
		return errors.New("captures: incomplete configuration")
	}
	return nil
}

// Controller captures the tables of all environments while this node leads. Its methods may be called concurrently.
type Controller struct {
	config Config
	// wake makes Lead look again.
	wake chan struct{}

	mu sync.Mutex
	// upcoming has, by environment, the deployment that could start if it had its captures.
	upcoming map[string]string
	lastRead map[tableKey]time.Time
}

type tableKey struct{ environment, table string }

// New returns a controller that is idle until Lead is called.
func New(config Config) (*Controller, error) {
	if err := config.Validate(); err != nil {
		return nil, err
	}
	return &Controller{config: config, wake: make(chan struct{}, 1), upcoming: map[string]string{}, lastRead: map[tableKey]time.Time{}}, nil
}

// SetUpcoming says, for some environments, which deployment waits only for its captures. An empty id means that none does.
// Only the leader's decider knows that, because it has the calendar.
func (c *Controller) SetUpcoming(deployments map[string]string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for environment, id := range deployments {
		if c.upcoming[environment] != id {
			c.upcoming[environment] = id
			c.kick()
		}
	}
}

// LastRead returns when this node last read a table successfully, or zero. Reads without a change are not replicated.
func (c *Controller) LastRead(environment, table string) time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lastRead[tableKey{environment, table}]
}

func (c *Controller) kick() {
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

func (c *Controller) upcomingIn(environment string) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.upcoming[environment]
}

// tenure is one term of leadership. Its maps belong to the goroutine of Lead.
type tenure struct {
	*Controller

	term    uint64
	workers sync.WaitGroup
	// events are closures from the workers.
	events  chan func()
	tables  map[tableKey]*tracked
	targets map[string]*environmentTargets
	// identifying holds the state of the background work that identifyTables starts, by environment name.
	identifying map[string]*tracked
	// databases has a lock for each database, by its digest.
	databases sync.Map
	// next is the earliest time at which something is due, or zero.
	next time.Time
}

// Lead works for one term, until the context is done and all its goroutines have exited.
func (c *Controller) Lead(ctx context.Context, term uint64) {
	t := &tenure{
		Controller: c, term: term, events: make(chan func()),
		tables: map[tableKey]*tracked{}, targets: map[string]*environmentTargets{}, identifying: map[string]*tracked{},
	}
	defer t.workers.Wait()
	defer func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		clear(c.upcoming)
	}()
	for clock.Sleep(ctx, max(stepPause, capture.BatchPause(len(t.tables)))) {
		t.drainEvents()
		changed := c.config.Store.Changed()
		t.step(ctx)
		var due <-chan time.Time
		if !t.next.IsZero() {
			due = time.After(t.next.Sub(c.config.Now()))
		}
		select {
		case <-ctx.Done():
		case <-changed:
		case <-c.wake:
		case <-due:
		case event := <-t.events:
			event()
		}
	}
}

// drainEvents runs the events that are ready, so that one step is enough for them.
func (t *tenure) drainEvents() {
	for {
		select {
		case event := <-t.events:
			event()
		default:
			return
		}
	}
}

// step starts what is due for every table, and cancels the reads that nothing needs any more.
func (t *tenure) step(ctx context.Context) {
	state := t.config.Store.State()
	t.next = time.Time{}
	seen := map[tableKey]bool{}
	for env := range state.Environments() {
		identifying := t.identifyTables(ctx, state, env)
		for _, targets := range t.targetsOf(ctx, state, env) {
			key := tableKey{env.Name, targets.read().Name}
			seen[key] = true
			if t.tables[key] == nil {
				t.tables[key] = &tracked{}
			}
			t.tables[key].forgetReadBefore(state.Meta().Epoch)
			t.advanceWaiting(ctx, state, targets, t.tables[key])
			// Whether new rows need approval depends on the table's history of captures and rejections, which is in its
			// fsm.CapturedTable record. If 0.8.0 or earlier wrote that record, do not read the table until identifyTables
			// has upgraded the record. A read for a deployment waits until all records of the environment are upgraded,
			// because the deployment may rename the table, whose history is then stored under another name.
			on := targets.read()
			if !on.record(state).Unidentified && (on.owner == "" || !identifying) {
				t.readIfDue(ctx, state, on, t.tables[key])
			}
		}
	}
	maps.DeleteFunc(t.tables, func(key tableKey, table *tracked) bool {
		if !seen[key] && table.running != nil {
			table.running.cancel()
		}
		return !seen[key] && table.running == nil && !table.deciding
	})
}

// wakeAt asks for another step at a time.
func (t *tenure) wakeAt(at time.Time) {
	if t.next.IsZero() || at.Before(t.next) {
		t.next = at
	}
}

// start runs work in a goroutine. The closure that it returns runs in the goroutine of Lead.
func (t *tenure) start(ctx context.Context, work func() (done func())) {
	t.workers.Go(func() {
		select {
		case t.events <- work():
		case <-ctx.Done():
		}
	})
}

// propose returns the refusal of a command as an error too.
func (t *tenure) propose(ctx context.Context, payload *pb.Payload) error {
	result, err := t.config.Proposer.Propose(ctx, t.term, payload)
	if err != nil {
		return err
	}
	return result.Err()
}
