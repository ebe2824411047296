package cluster

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// clients write and read while a cluster loses its leaders. Each writer repeats a request with the same id until it
// knows the outcome.
type clients struct {
	l    *lab
	seed uint64

	mu    sync.Mutex
	nodes []*Node
	// acknowledged has the first result of each request id, and newest is the highest index among them.
	acknowledged map[string]fsm.Result
	newest       uint64
	doubtful     int
	// broken describes the first broken promise, or is "".
	broken string

	stop    context.CancelFunc
	running sync.WaitGroup
}

// The number of clients of one cluster, and their limits.
const (
	writers = 3
	readers = 2
	// retryTimeout is how long a client repeats a request before it reports a failure.
	retryTimeout = 60 * time.Second
	// repeatedWrites is the number of newest entries whose writes are repeated at the end.
	repeatedWrites = 60
)

func (c *clients) begin(l *lab, seed uint64) {
	c.l, c.seed, c.acknowledged = l, seed, map[string]fsm.Result{}
}

func (c *clients) use(n *Node) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.nodes = append(c.nodes, n)
}

func (c *clients) drop(n *Node) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.nodes = slices.DeleteFunc(c.nodes, func(o *Node) bool { return o == n })
}

func (c *clients) uses(n *Node) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Contains(c.nodes, n)
}

func (c *clients) any(random *rand.Rand) *Node {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.nodes) == 0 {
		return nil
	}
	return c.nodes[random.IntN(len(c.nodes))]
}

// failed reports whether a promise was broken.
func (c *clients) failed() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.broken != ""
}

// report records a broken promise, if it is the first one.
func (c *clients) report(format string, args ...any) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.broken == "" {
		c.broken = fmt.Sprintf(format, args...)
	}
}

// work starts the clients. rest stops them and waits until their requests have ended.
func (c *clients) work() {
	ctx, cancel := context.WithCancel(context.Background())
	c.stop = cancel
	for i := range writers {
		c.running.Go(func() { c.write(ctx, i) })
	}
	for i := range readers {
		c.running.Go(func() { c.read(ctx, i) })
	}
}

func (c *clients) rest() {
	c.stop()
	wait.Done(c.l.t, c.running.Wait)
}

func (c *clients) write(ctx context.Context, number int) {
	random := rand.New(rand.NewPCG(c.seed, uint64(100+number)))
	for k := 0; ctx.Err() == nil; k++ {
		c.insist(random, fmt.Sprintf("%d-%d-%d", c.seed, number, k))
		time.Sleep(time.Duration(random.IntN(400)) * time.Millisecond)
	}
}

// insist repeats a request until its outcome is known.
func (c *clients) insist(random *rand.Rand, id string) {
	command, begun, unknownOutcome := poll(id), time.Now(), false
	for time.Since(begun) < retryTimeout {
		if c.failed() {
			return
		}
		n := c.any(random)
		if n == nil {
			time.Sleep(20 * time.Millisecond)
			continue
		}
		ctx, cancel := context.WithTimeout(context.Background(), time.Duration(200+random.IntN(3000))*time.Millisecond)
		result, err := n.Propose(ctx, command)
		cancel()
		if !c.uses(n) {
			unknownOutcome = true // the node was lost before the client got the response
			continue
		}
		if err == nil && result.Err() == nil {
			c.acknowledge(id, result, unknownOutcome)
			return
		}
		if err == nil {
			c.report("I3: request %s is refused: %v", id, result.Err())
			return
		}
		unknownOutcome = unknownOutcome || errors.Is(err, ErrUnknownOutcome)
		time.Sleep(10 * time.Millisecond)
	}
	c.report("I14: request %s has no outcome for %s", id, retryTimeout)
}

func (c *clients) acknowledge(id string, result fsm.Result, unknownOutcome bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.acknowledged[id] = result
	c.newest = max(c.newest, result.Index)
	if unknownOutcome {
		c.doubtful++
	}
}

// read requests linearizable states and checks them: each contains everything that was acknowledged before the request
// (I8), so that a session never goes back (I9).
func (c *clients) read(ctx context.Context, number int) {
	random := rand.New(rand.NewPCG(c.seed, uint64(200+number)))
	last := uint64(0)
	for ctx.Err() == nil {
		time.Sleep(time.Duration(random.IntN(500)) * time.Millisecond)
		n := c.any(random)
		if n == nil {
			continue
		}
		c.mu.Lock()
		newest := c.newest
		c.mu.Unlock()
		limited, cancel := context.WithTimeout(context.Background(), time.Second)
		state, err := n.Linearize(limited)
		cancel()
		if err != nil || !c.uses(n) {
			continue
		}
		if state.Index() < newest {
			c.report("I8: a read shows index %d when %d was acknowledged", state.Index(), newest)
		}
		if state.Index() < last {
			c.report("I9: a session read index %d after %d", state.Index(), last)
		}
		last = state.Index()
	}
}

// verify checks the state of the cluster after all faults have ended.
func (r *lossRun) verify() {
	r.t.Helper()
	if r.tasks.overlap.Load() {
		r.report("I15: two leader tasks in one term, or two at once on a node")
	}
	if !r.failed() {
		r.once()
	}
	if !r.failed() {
		r.agree()
	}
	if r.failed() && !r.planted {
		r.t.Error(r.broken)
	}
}

// once checks that every acknowledged write was executed exactly once (I3). Each write raises a counter and returns its
// value, so no value may occur twice. The newest writes are repeated and must return their first result.
func (r *lossRun) once() {
	values := map[uint64]string{}
	for id, first := range r.acknowledged {
		if other, twice := values[first.Value]; twice {
			r.report("I3: requests %s and %s were given the same value %d", id, other, first.Value)
		}
		values[first.Value] = id
		if first.Index+repeatedWrites < r.newest {
			continue
		}
		again, err := r.machines[0].propose(10*time.Second, poll(id))
		if err != nil || !again.Replayed || again.Index != first.Index || again.Value != first.Value {
			r.report("I3: request %s was acknowledged at %d with %d, and now %d with %d, replayed %t: %v",
				id, first.Index, first.Value, again.Index, again.Value, again.Replayed, err)
			return
		}
	}
	state, err := r.machines[0].linear(10 * time.Second)
	if err != nil {
		r.report("I14: a read at rest: %v", err)
		return
	}
	if got := state.Meta().PollGeneration; got != uint64(len(r.acknowledged)) {
		r.report("I3: %d writes were acknowledged, and the state counts %d", len(r.acknowledged), got)
	}
}

// agree checks that nodes with equal indexes have equal state hashes (I11).
func (r *lossRun) agree() {
	r.await(30*time.Second, "I11: all have the same index", func() bool {
		first := r.machines[0].node.Store().State().Index()
		return !slices.ContainsFunc(r.machines, func(m *machine) bool { return m.node.Store().State().Index() != first })
	})
	first := r.machines[0].node.Store().State()
	for _, m := range r.machines {
		if s := m.node.Store().State(); s.Index() == first.Index() && s.Hash() != first.Hash() {
			r.report("I11: %s and %s differ at index %d", m.cfg.NodeID, r.machines[0].cfg.NodeID, first.Index())
		}
	}
}
