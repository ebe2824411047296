package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/internal/platform/scheduler"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// captureLoader fetches and imports captures in the background, each on its own, so that no table waits for another (I28).
// It serves the published ones, and reports the waiting ones to the leader. It belongs to the goroutine of followCaptures.
type captureLoader struct {
	node    *Node
	workers sync.WaitGroup
	loads   map[captureKey]*captureLoad
	// ended wakes the goroutine when a load has ended.
	ended chan struct{}
	// inUse counts the captures that the last step looked at.
	inUse int
}

// captureKey names the import of a file for the layers of one activation.
type captureKey struct {
	environment, sha256 string
	activation          uint64
}

type captureLoad struct {
	cancel context.CancelFunc
	// err is set before done is closed.
	done chan struct{}
	err  error
	// failure is the error of the last attempt that has ended.
	failure error
	wanted  bool
}

// followCaptures runs a captureLoader until ctx ends.
func (n *Node) followCaptures(ctx context.Context) {
	l := &captureLoader{node: n, loads: map[captureKey]*captureLoad{}, ended: make(chan struct{}, 1)}
	defer l.workers.Wait()
	for ctx.Err() == nil {
		changed := n.config.Store.Changed()
		_, _, advanced := n.served("")
		var retry <-chan time.Time
		if !l.step(ctx, n.config.Store.State()) {
			retry = time.After(retryInterval)
		}
		clock.Sleep(ctx, capture.BatchPause(l.inUse)) // each swap builds a catalog of all layers
		select {
		case <-ctx.Done():
		case <-changed:
		case <-advanced:
		case <-l.ended:
		case <-retry:
		}
	}
}

// step starts the loads that a state needs, and acts on those that have ended. It returns false if it has to be repeated.
func (l *captureLoader) step(ctx context.Context, state *fsm.State) bool {
	n := l.node
	problems := map[string]string{}
	swaps := map[string]bool{}
	var imported []string
	l.inUse = 0
	for c := range state.CapturesInUse() {
		l.inUse++
		env := state.Environment(c.Environment)
		served, isActive := n.servesActive(env)
		waiting := c.State.Waiting()
		if !isActive || served.captures[c.Table] == capture.FileOf(c) || (waiting && !n.importsAhead(state, c)) {
			continue
		}
		loaded, failure := l.ensure(ctx, state, env, c)
		switch {
		case loaded && !waiting:
			swaps[env.Name] = true
		case loaded && !slices.Contains(c.Imports, n.config.Incarnation):
			imported = append(imported, c.ID)
		case failure != nil && !waiting:
			problems[env.Name] = fmt.Sprintf("capture %s of table %s is not served yet: %v", c.ID, c.Table, failure)
		}
	}
	n.recordCaptureProblems(problems)
	errs := []error{l.report(ctx, imported)}
	for environment := range swaps {
		errs = append(errs, l.swap(ctx, state.Environment(environment)))
	}
	l.dropUnwanted()
	err := errors.Join(errs...)
	if errors.Is(err, errDisk) {
		n.fail(err)
	}
	return err == nil
}

// importsAhead reports whether this node imports a capture before it is published. Read replicas do not delay a publication,
// and the captures of deployments are imported at staging.
func (n *Node) importsAhead(state *fsm.State, c *fsm.Capture) bool {
	self := state.Node(n.config.NodeID)
	return c.DeploymentID == "" && self != nil && self.Voter
}

// ensure starts the load of a capture unless that is done or in progress. failure is that of the last attempt.
func (l *captureLoader) ensure(ctx context.Context, state *fsm.State, env *fsm.Environment, c *fsm.Capture) (loaded bool, failure error) {
	key := captureKey{env.Name, c.SHA256, env.Active.Index}
	load := l.loads[key]
	if load == nil {
		load = l.start(ctx, state, env, c, nil)
	}
	if load.hasEnded() && load.err != nil {
		load = l.start(ctx, state, env, c, load.err)
	}
	load.wanted = true
	l.loads[key] = load
	return load.succeeded(), load.failure
}

func (load *captureLoad) hasEnded() bool {
	select {
	case <-load.done:
		return true
	default:
		return false
	}
}

func (load *captureLoad) succeeded() bool { return load != nil && load.hasEnded() && load.err == nil }

func (l *captureLoader) start(ctx context.Context, state *fsm.State, env *fsm.Environment, c *fsm.Capture, failure error) *captureLoad {
	ctx, cancel := context.WithCancel(ctx)
	load := &captureLoad{cancel: cancel, done: make(chan struct{}), failure: failure}
	l.workers.Go(func() {
		defer cancel()
		if failure != nil {
			clock.Sleep(ctx, retryInterval)
		}
		load.err = l.node.loadCapture(ctx, state, env, c)
		close(load.done)
		select {
		case l.ended <- struct{}{}:
		default:
		}
	})
	return load
}

// loadCapture gets the file of a capture, and imports it for the layers of the active version.
func (n *Node) loadCapture(ctx context.Context, state *fsm.State, env *fsm.Environment, c *fsm.Capture) error {
	tables, err := capture.Active(n.config.Versions, state, env)
	table := capture.Named(tables, c.Table)
	if table == nil {
		return errors.Join(errVersionMissing, err)
	}
	requester := scheduler.Requester{Environment: env.Name, Priority: scheduler.Staging}
	if c.RollbackTo != "" {
		requester.Priority = scheduler.Rollback
	}
	return n.loadData(scheduler.WithRequester(ctx, requester), table.Model(env.Name, capture.FileOf(c)), n.data.Fetch, nil)
}

func (l *captureLoader) swap(ctx context.Context, env *fsm.Environment) error {
	err := l.node.swapCaptures(ctx, env.Name, func(file capture.File) bool {
		return l.loads[captureKey{env.Name, file.SHA256, env.Active.Index}].succeeded()
	})
	if err == nil {
		l.node.pruneOrWarn(ctx)
	}
	return err
}

func (l *captureLoader) report(ctx context.Context, ids []string) error {
	config := &l.node.config
	if len(ids) == 0 || config.Cluster == nil {
		return nil
	}
	m := &pb.RecordCaptureImports{NodeId: config.NodeID, Incarnation: config.Incarnation, CaptureIds: ids}
	return config.Cluster.Propose(ctx, &pb.Payload{Command: &pb.Payload_RecordCaptureImports{RecordCaptureImports: m}})
}

func (l *captureLoader) dropUnwanted() {
	for key, load := range l.loads {
		if !load.wanted {
			load.cancel()
			delete(l.loads, key)
		}
		load.wanted = false
	}
}

// recordCaptureProblems records, by environment, why a published capture is not served.
func (n *Node) recordCaptureProblems(problems map[string]string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.captureProblems = problems
}
