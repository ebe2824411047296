package node

import (
	"context"
	"errors"
	"sync"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/platform/scheduler"
	"github.com/honua-io/honua-gitops/reconciler/replicator"
)

// dataReady reports whether a node has the data of an environment's active version, so that it may activate it.
type dataReady func(ctx context.Context, state *fsm.State, env *fsm.Environment) bool

// loadActive gets the data of an active version that this node has not staged. If a file is missing, the node continues
// serving what it has, and says why.
func (n *Node) loadActive(ctx context.Context, state *fsm.State, env *fsm.Environment, fetch fetchFunc) error {
	model, err := n.model(state, env.Name, env.Active.Digest)
	if err != nil {
		return err
	}
	requester := scheduler.Requester{Environment: env.Name, Priority: scheduler.Active}
	if env.Active.Kind == fsm.Rollback {
		requester.Priority = scheduler.Rollback
	}
	err = n.loadData(scheduler.WithRequester(ctx, requester), capture.Published(state, env.Name).Apply(model), fetch, nil)
	_, release, serves := n.config.Registry.Current(env.Name)
	if serves {
		release()
	}
	// The cluster has decided, so a failed import costs only its layer. So does a lost file, where the choice is to serve
	// nothing at all.
	waitsForFile := errors.Is(err, errDataMissing) && (serves || !errors.Is(err, replicator.ErrNoHolder))
	waits := waitsForFile || (serves && isMachineFault(err))
	if err != nil && ctx.Err() == nil && !waits {
		n.config.Logger.ErrorContext(ctx, "a layer of the active version cannot be served", "environment", env.Name, "error", err)
		return nil
	}
	return err
}

// recordLoaded records why the data of an active version are not there, and reports whether they are.
func (n *Node) recordLoaded(ctx context.Context, environment string, err error) bool {
	n.updateResourcePressure(environment, err)
	if known, ok, _ := n.served(environment); err != nil && ok && ctx.Err() == nil {
		if known.problem == "" {
			n.config.Logger.ErrorContext(ctx, msgReloadFailed, "environment", environment, "error", err)
		}
		n.update(environment, func(s *serving) { s.problem = err.Error() })
	}
	return err == nil
}

// prefetcher runs loadActive in the background, so that no environment waits for the files of another. It belongs to the
// goroutine that follows the state.
type prefetcher struct {
	node    *Node
	workers sync.WaitGroup
	running map[string]*prefetch
	// succeeded wakes that goroutine. Failures wait for its next attempt.
	succeeded chan struct{}
}

type prefetch struct {
	epoch, index uint64
	captures     capture.Binding
	cancel       context.CancelFunc
	result       chan error
}

func newPrefetcher(n *Node) *prefetcher {
	return &prefetcher{node: n, running: map[string]*prefetch{}, succeeded: make(chan struct{}, 1)}
}

// ready is a dataReady that never waits.
func (p *prefetcher) ready(ctx context.Context, state *fsm.State, env *fsm.Environment) bool {
	known := p.running[env.Name]
	if known == nil || known.epoch != env.Active.Epoch || known.index != env.Active.Index {
		p.start(ctx, state, env)
		return false
	}
	select {
	case err := <-known.result:
		delete(p.running, env.Name)
		if err == nil && !known.captures.SameRows(capture.Published(state, env.Name)) { // one was published meanwhile
			p.start(ctx, state, env)
			return false
		}
		return p.node.recordLoaded(ctx, env.Name, err)
	default:
		return false
	}
}

func (p *prefetcher) start(ctx context.Context, state *fsm.State, env *fsm.Environment) {
	if outdated := p.running[env.Name]; outdated != nil {
		outdated.cancel()
	}
	ctx, cancel := context.WithCancel(ctx)
	next := &prefetch{epoch: env.Active.Epoch, index: env.Active.Index, cancel: cancel, result: make(chan error, 1)}
	next.captures = capture.Published(state, env.Name)
	p.running[env.Name] = next
	p.workers.Go(func() {
		defer cancel()
		err := p.node.loadActive(ctx, state, env, p.node.data.Fetch)
		next.result <- err
		if err != nil {
			return
		}
		select {
		case p.succeeded <- struct{}{}:
		default:
		}
	})
}

func (p *prefetcher) stop() {
	for _, running := range p.running {
		running.cancel()
	}
	p.workers.Wait()
}
