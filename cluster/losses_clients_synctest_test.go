package cluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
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
	// unacknowledged counts the other writes that took effect in a recovery.
	unacknowledged uint64
	// sessions has the last index that each reader saw.
	sessions   [readers]uint64
	recoveries int
	// broken describes the first broken promise, or is "".
	broken string

	// paused keeps the writers from beginning new requests, and writing counts those in progress.
	paused  atomic.Bool
	writing atomic.Int32
	stop    context.CancelFunc
	running sync.WaitGroup
}

// The number of clients of one cluster, and their limits.
const (
	writers = 3
	readers = 2
	// retryTimeout is how long a client repeats a request before it reports a failure.
	retryTimeout = 2 * time.Minute
	// repeatedWrites is the number of newest entries whose writes are repeated at the end.
	repeatedWrites = 60
)

func (c *clients) begin(l *lab, seed uint64) {
	c.l = l
	c.seed = seed
	c.acknowledged = map[string]fsm.Result{}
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

// work starts the clients, and further ones. rest stops them and waits until their requests have ended.
func (c *clients) work(further ...func(context.Context)) {
	ctx, cancel := context.WithCancel(context.Background())
	c.stop = cancel
	for i := range writers {
		c.running.Go(func() { c.write(ctx, i) })
	}
	for i := range readers {
		c.running.Go(func() { c.read(ctx, i) })
	}
	for _, client := range further {
		c.running.Go(func() { client(ctx) })
	}
}

func (c *clients) rest() {
	c.stop()
	wait.Done(c.l.t, c.running.Wait)
}

func (c *clients) write(ctx context.Context, number int) {
	random := rand.New(rand.NewPCG(c.seed, uint64(100+number)))
	for k := 0; ctx.Err() == nil; k++ {
		c.writing.Add(1)
		if !c.paused.Load() {
			c.insist(random, fmt.Sprintf("%d-%d-%d", c.seed, number, k))
		}
		c.writing.Add(-1)
		time.Sleep(time.Duration(random.IntN(400)) * time.Millisecond)
	}
}

// insist repeats a request until its outcome is known.
func (c *clients) insist(random *rand.Rand, id string) {
	command := poll(id)
	begun := time.Now()
	unknownOutcome := false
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
	for ctx.Err() == nil {
		time.Sleep(time.Duration(random.IntN(500)) * time.Millisecond)
		n := c.any(random)
		if n == nil {
			continue
		}
		c.mu.Lock()
		newest := c.newest
		recoveries := c.recoveries
		c.mu.Unlock()
		limited, cancel := context.WithTimeout(context.Background(), time.Second)
		state, err := n.Linearize(limited)
		cancel()
		if err != nil || !c.uses(n) {
			continue
		}
		c.mu.Lock()
		spansRecovery := c.recoveries != recoveries
		last := c.sessions[number]
		c.sessions[number] = state.Index()
		c.mu.Unlock()
		if state.Index() < newest && !spansRecovery {
			c.report("I8: a read shows index %d when %d was acknowledged", state.Index(), newest)
		}
		if state.Index() < last {
			c.report("I9: a session read index %d after %d", state.Index(), last)
		}
	}
}

// drain pauses the writers, and reports whether all their requests have an outcome.
func (c *clients) drain() bool {
	c.paused.Store(true)
	return c.writing.Load() == 0
}

// continueFrom checks that a recovered state has every write up to an index (I3), and begins new sessions. The later writes
// may be lost, or have taken effect at other indexes.
func (c *clients) continueFrom(recovered *fsm.State, index uint64) {
	c.mu.Lock()
	maps.DeleteFunc(c.acknowledged, func(_ string, result fsm.Result) bool { return result.Index > index })
	kept := maps.Clone(c.acknowledged)
	c.unacknowledged = recovered.Meta().PollGeneration - uint64(len(kept))
	c.newest = min(c.newest, index)
	clear(c.sessions[:])
	c.recoveries++
	c.mu.Unlock()
	for id, result := range kept {
		if result.Index+repeatedWrites >= index && recovered.Request(id) == nil {
			c.report("I3: the recovery has lost request %s, which a survivor had applied at index %d", id, result.Index)
		}
	}
}

func (c *clients) acknowledgedCount() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.acknowledged)
}
