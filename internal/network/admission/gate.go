package admission

import (
	"context"
	"sync/atomic"
	"time"
)

// turnLength is enough for a cheap request, such as a cached tile. A request that takes longer is either blocked or has
// the slot of a Limiter, so it can do without its turn.
const turnLength = time.Millisecond

// Stats describes the queues in which the requests of a Gate wait, at any stage.
type Stats struct {
	// Queued is the number of requests that are waiting now.
	Queued atomic.Int64
	// WaitedMicroseconds is the total time that requests have waited.
	WaitedMicroseconds atomic.Int64
	// Refused counts the requests that were refused because the node was busy.
	Refused atomic.Int64
}

// Gate lets requests take turns on the CPUs. Without it, a thousand connections would put a thousand goroutines into
// Go's run queue, and control work would wait behind them at each step.
type Gate struct {
	turns *Limiter
	stats *Stats
}

// NewGate returns a gate at which the given number of requests have their turn at once.
func NewGate(turns int, stats *Stats) *Gate {
	limits := Limits{Total: turns, PerClient: turns, PerResource: turns, Timeout: Timeout, Lease: turnLength}
	return &Gate{turns: NewLimiter(limits), stats: stats}
}

// visit is one request at a gate. The functions of this file do nothing for a context without one.
type visit struct {
	gate     *Gate
	resource string
	turn     atomic.Pointer[ticket]
}

type visitKey struct{}

func visitOf(ctx context.Context) *visit {
	v, _ := ctx.Value(visitKey{}).(*visit)
	return v
}

// Enter waits for a request's first turn, and returns the request's context even if it fails. It fails like
// Limiter.Acquire. Call EndTurn when the request is done.
func (g *Gate) Enter(ctx context.Context, resource string) (context.Context, error) {
	v := &visit{gate: g, resource: resource}
	ctx = context.WithValue(ctx, visitKey{}, v)
	turn, err := g.turns.acquire(ctx, resource)
	v.turn.Store(turn)
	return ctx, err
}

// Pace waits for another turn if the request's last one is over. Call it for each step of work that alternates with
// waiting for a client or a database. A request that has begun is never refused here.
func Pace(ctx context.Context) {
	v := visitOf(ctx)
	if v == nil {
		return
	}
	last := v.turn.Load()
	if last == nil || !last.left.Load() {
		return
	}
	// It may hold a database connection or a buffer, so it does not queue behind the requests that have yet to begin.
	turn, _ := v.gate.turns.acquire(ctx, v.resource+"/resumed") // after a failure, the request finishes without turns
	v.turn.Store(turn)
}

// EndTurn gives the rest of a request's turn to the next request.
func EndTurn(ctx context.Context) {
	if v := visitOf(ctx); v != nil {
		if turn := v.turn.Load(); turn != nil {
			v.gate.turns.leave(turn)
		}
	}
}

// Queued ends a request's turn, and counts the request as waiting until done is called.
func Queued(ctx context.Context) (done func()) {
	v := visitOf(ctx)
	if v == nil {
		return func() {}
	}
	EndTurn(ctx)
	stats := v.gate.stats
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
		v.gate.stats.Refused.Add(1)
	}
}
