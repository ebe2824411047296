package admission

import (
	"context"
	"sync/atomic"
	"time"
)

// turnLength is enough for a cheap request, such as a cached tile. A request that takes longer is either blocked or has
// the slot of a Limiter, so it can do without its turn.
const turnLength = time.Millisecond

// longTurnLength spans several of the kernel's time slices. A shorter turn would expire while its thread is only
// preempted, and so admit more threads just when the CPUs are contended.
const longTurnLength = 20 * time.Millisecond

// Stats describes the queues in which the requests of a CPUQueue wait, at any stage.
type Stats struct {
	// Queued is the number of requests that are waiting now.
	Queued atomic.Int64
	// WaitedMicroseconds is the total time that requests have waited.
	WaitedMicroseconds atomic.Int64
	// Refused counts the requests that were refused because the node was busy.
	Refused atomic.Int64
}

// CPUQueue lets requests take turns on the CPUs. Without it, a thousand connections would put a thousand goroutines into
// Go's run queue, and control work would wait behind them at each step.
type CPUQueue struct {
	turns, longTurns *Limiter
	stats            *Stats
	demand           demand
}

// NewCPUQueue returns a CPU queue with the given numbers of simultaneous short and long turns. It reserves an additional long turn
// for resources that are not busy, so that queries on a small table do not queue behind those on a busy one.
func NewCPUQueue(turns, longTurns int, stats *Stats) *CPUQueue {
	return &CPUQueue{turns: newTurns(turns, 0, turnLength), longTurns: newTurns(longTurns, 1, longTurnLength), stats: stats}
}

func newTurns(shared, reserved int, length time.Duration) *Limiter {
	total := shared + reserved
	return NewLimiter(Limits{Total: total, PerClient: total, PerResource: total, Reserved: reserved, Timeout: Timeout, Lease: length})
}

// visit is one request in a CPU queue. The functions of this file do nothing for a context without one.
type visit struct {
	queue    *CPUQueue
	resource string
	shed     bool
	turn     atomic.Pointer[ticket]
}

type visitKey struct{}

func visitOf(ctx context.Context) *visit {
	v, _ := ctx.Value(visitKey{}).(*visit)
	return v
}

// currentTurn returns the request's latest turn, which may be over. It returns nil if there is none, or if v is nil.
func (v *visit) currentTurn() *ticket {
	if v == nil {
		return nil
	}
	return v.turn.Load()
}

// Enter waits for a request's first turn, and returns the request's context even if it fails. It fails like
// Limiter.Acquire. When the request is done, call EndTurn and Leave. Leave is needed even after a failure.
func (g *CPUQueue) Enter(ctx context.Context, resource string) (context.Context, error) {
	v := &visit{queue: g, resource: resource}
	ctx = context.WithValue(ctx, visitKey{}, v)
	g.demand.add(resource, 1)
	turn, err := g.turns.acquire(ctx, flowKey{client: Client(ctx), resource: resource})
	v.turn.Store(turn)
	v.shed = err != nil
	return ctx, err
}

// IsShed reports whether Enter has failed for a request. Its handler must refuse it without further work.
func IsShed(ctx context.Context) bool {
	v := visitOf(ctx)
	return v != nil && v.shed
}

// Leave stops counting a request towards its resource. Call it once, with the context that Enter returned.
func (g *CPUQueue) Leave(ctx context.Context) {
	g.demand.add(visitOf(ctx).resource, -1)
}

// Pace waits for a short turn unless the request has one. Call it for each step of work that may block, such as a write
// to the client. A request that has begun is never refused here.
func Pace(ctx context.Context) {
	if v := visitOf(ctx); v != nil {
		v.resume(ctx, v.queue.turns)
	}
}

// PaceLong is Pace with a long turn, for work on the rows of a database. Before anything that may block, call
// EndTurn or Pace, or use a Conn.
func PaceLong(ctx context.Context) {
	if v := visitOf(ctx); v != nil {
		v.resume(ctx, v.queue.longTurns)
	}
}

// resume exchanges the request's turn for one from turns, unless it has such a turn already.
func (v *visit) resume(ctx context.Context, turns *Limiter) {
	last := v.turn.Load()
	if last == nil || (last.limiter == turns && !last.left.Load()) {
		return
	}
	last.limiter.leave(last)
	// It may hold a database connection or a buffer, so it does not queue behind the requests that have yet to begin.
	key := flowKey{client: Client(ctx), resource: v.resource + "/resumed"}
	// Most requests for a busy table are waiting for the database, where the limiter cannot count them.
	key.busy = turns.limits.Reserved > 0 && v.queue.demand.isBusy(v.resource)
	turn, _ := turns.acquire(ctx, key) // after a failure, the request finishes without turns
	v.turn.Store(turn)
}

// EndTurn gives the rest of a request's turn to the next request.
func EndTurn(ctx context.Context) {
	if turn := visitOf(ctx).currentTurn(); turn != nil {
		turn.limiter.leave(turn)
	}
}

// Queued ends a request's turn, and counts the request as waiting until done is called.
func Queued(ctx context.Context) (done func()) {
	v := visitOf(ctx)
	if v == nil {
		return func() {}
	}
	EndTurn(ctx)
	stats := v.queue.stats
	start := time.Now()
	stats.Queued.Add(1)
	return func() {
		stats.Queued.Add(-1)
		stats.WaitedMicroseconds.Add(time.Since(start).Microseconds())
	}
}

// Refused counts a request that is refused because the node is busy.
func Refused(ctx context.Context) {
	if v := visitOf(ctx); v != nil {
		v.queue.stats.Refused.Add(1)
	}
}
