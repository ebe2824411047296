// Package admission shares the processors, memory and disk of a node between its clients, so that none of them can
// exhaust the node or block the others.
//
// Two stages bound the CPU time of readers (I33). Every request takes a short turn at the [CPUQueue], which is all that a cheap
// one needs. Work that can take long, such as a query, also takes a slot of a [Limiter]. Work on the rows of a database
// alternates with waiting, and takes long turns instead. The stages cannot deadlock, because every turn expires.
package admission

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

// ErrBusy means that a request was not admitted in time, or that too many are waiting already.
var ErrBusy = errors.New("too many requests")

const (
	// Timeout is how long a reader's request waits in one queue.
	Timeout = 20 * time.Second
	// maxQueued limits the waiting requests of one client for one resource, and maxQueuedInTotal those of all clients.
	maxQueued        = 1024
	maxQueuedInTotal = 2048
	// refusalDelay keeps clients that retry at once from using the CPU time that refusing them is meant to save.
	refusalDelay = 500 * time.Millisecond
)

// Limits say how many requests may work at once.
type Limits struct {
	// Total counts all requests, and PerClient those of one client. Beyond PerResource requests, a client gets only one slot
	// for each further resource. All clients behind a proxy can look like one, and slow resources then block no others.
	Total, PerClient, PerResource int
	// Reserved is how many of the slots are only for resources that have none, so that a crowd at one blocks no other.
	Reserved int
	// Timeout is how long a request waits.
	Timeout time.Duration
	// Lease is the time after which a request loses its slot if others are waiting. The default is for ever.
	Lease time.Duration

	// ResourceTotal, if set, is how many slots one resource may have, and makes resources count before clients: a free slot
	// goes to the resource that has the fewest. Between equal resources, the node's own work comes first.
	ResourceTotal int
	// Open, if set, returns how many slots are cheap to use, such as the open connections of a pool. A resource that has
	// a slot gets one beyond those only after requests have waited for OpenAfter, and one more after each further OpenAfter.
	Open      func() int
	OpenAfter time.Duration
}

// Limiter admits a bounded number of requests. A free slot goes to the client that has the fewest, and there to the resource
// that has the fewest.
type Limiter struct {
	limits  Limits
	created time.Time

	mu      sync.Mutex
	running []*ticket
	queue   *queue
	queued  int
	// expiring means that a timer will call expireLeases.
	expiring bool
	// blocked has the resources that get only one slot. See SetBlocked.
	blocked map[string]bool
	// nextOpening is when a slot beyond Limits.Open may be used. It is zero unless requests wait for that.
	nextOpening time.Time
}

// NewLimiter returns a limiter without requests.
func NewLimiter(limits Limits) *Limiter {
	return &Limiter{limits: limits, created: time.Now(), queue: newQueue(limits.ResourceTotal > 0), blocked: map[string]bool{}}
}

// Acquire waits for a slot for the client of ctx. It fails with ErrBusy or the error of ctx. After a success, call release;
// later calls of it do nothing.
func (l *Limiter) Acquire(ctx context.Context, resource string) (release func(), err error) {
	t, err := l.acquire(ctx, flowKey{client: Client(ctx), resource: resource})
	if err != nil {
		return nil, err
	}
	return func() { l.leave(t) }, nil
}

func (l *Limiter) acquire(ctx context.Context, key flowKey) (*ticket, error) {
	t := l.enqueue(key)
	if t == nil {
		EndTurn(ctx)
		clock.Sleep(ctx, refusalDelay)
		return nil, ErrBusy
	}
	if t.admitted != nil {
		if err := l.await(ctx, t); err != nil {
			l.leave(t)
			return nil, err
		}
	}
	// The lease begins only now that the request runs. So at most Total requests are ever waiting for a processor.
	t.expires.Store(l.now() + int64(l.limits.Lease))
	return t, nil
}

func (l *Limiter) await(ctx context.Context, t *ticket) error {
	defer Queued(ctx)()
	select {
	case <-t.admitted:
		return t.err
	case <-time.After(l.limits.Timeout):
		return ErrBusy
	case <-ctx.Done():
		return ctx.Err()
	}
}

// now returns a monotonic time in nanoseconds, which is never 0.
func (l *Limiter) now() int64 { return int64(time.Since(l.created)) + 1 }

// enqueue adds a request, or returns nil if too many are waiting.
func (l *Limiter) enqueue(key flowKey) *ticket {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.expireLeases()
	f := l.queue.flowOf(key)
	t := &ticket{limiter: l, flow: f}
	if l.limits.Open == nil && l.eligible(f) { // no waiting request is eligible, or it would have the slot
		l.start(t)
		return t
	}
	crowded := l.queued >= maxQueuedInTotal && f.resource.place != nil // a quiet resource always gets a place
	if crowded || f.waiting.Len() == maxQueued {
		l.queue.forgetIfIdle(f)
		return nil
	}
	t.admitted = make(chan struct{})
	l.queue.push(t)
	l.queued++
	l.scheduleExpiry()
	if l.limits.Open != nil { // eligible requests may be waiting for an opening, so this one competes with them
		l.dispatch()
	}
	return t
}

func (l *Limiter) eligible(f *flow) bool {
	if l.limits.ResourceTotal > 0 && f.resource.running >= l.limits.ResourceTotal {
		return false
	}
	if f.resource.running > 0 && l.blocked[f.key.resource] {
		return false
	}
	free := l.limits.Total - len(l.running)
	if f.resource.running > 0 || f.key.busy {
		free -= l.limits.Reserved
	}
	held := f.client.running
	return free > 0 && held < l.limits.PerClient && (held < l.limits.PerResource || f.running == 0)
}

func (l *Limiter) start(t *ticket) {
	l.running = append(l.running, t)
	t.flow.addRunning(1)
}

// leave removes a request, whether it waits or works.
func (l *Limiter) leave(t *ticket) {
	if t.left.Load() {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.remove(t)
	l.dispatch()
}

func (l *Limiter) remove(t *ticket) {
	if t.left.Swap(true) {
		return
	}
	if t.place != nil {
		l.queue.remove(t)
		l.queued--
	} else {
		l.running = slices.DeleteFunc(l.running, func(other *ticket) bool { return other == t })
		t.flow.addRunning(-1)
	}
	l.queue.forgetIfIdle(t.flow)
}

// dispatch gives the free slots to waiting requests.
func (l *Limiter) dispatch() {
	for len(l.running) < l.limits.Total {
		f := l.queue.next(l.eligible)
		if f == nil {
			l.nextOpening = time.Time{}
			return
		}
		needsOpening := l.limits.Open != nil && f.resource.running > 0 && len(l.running) >= l.limits.Open()
		if needsOpening && !l.mayOpen() {
			return
		}
		t := l.queue.pop(f)
		l.queued--
		l.start(t)
		close(t.admitted)
	}
}

// mayOpen reports whether requests have waited for Limits.OpenAfter. If not, dispatch runs again once they have.
func (l *Limiter) mayOpen() bool {
	now := time.Now()
	if now.Before(l.nextOpening) {
		return false
	}
	waited := !l.nextOpening.IsZero()
	l.nextOpening = now.Add(l.limits.OpenAfter)
	time.AfterFunc(l.limits.OpenAfter, func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.dispatch()
	})
	return waited
}

// SetBlocked fails the requests that wait for a resource with err, and limits the resource to one slot, so that one
// request at a time finds out whether it is still blocked. A nil err lifts that limit. Call it before releasing a slot.
func (l *Limiter) SetBlocked(resource string, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err == nil {
		delete(l.blocked, resource)
		return
	}
	l.blocked[resource] = true
	for r := l.queue.resources[resource]; r != nil && r.waiting.Len() > 0; {
		t := r.waiting.Front().Value.(*flow).first()
		t.err = err
		l.remove(t)
		close(t.admitted)
	}
}

// Waiting returns how many requests wait in total, and whether any of them waits for the given resource.
func (l *Limiter) Waiting(resource string) (total int, forResource bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	r := l.queue.resources[resource]
	return l.queued, r != nil && r.waiting.Len() > 0
}

// Held returns the number of slots of each resource that has any.
func (l *Limiter) Held() map[string]int {
	l.mu.Lock()
	defer l.mu.Unlock()
	held := map[string]int{}
	for _, t := range l.running {
		held[t.flow.key.resource]++
	}
	return held
}

// expireLeases reclaims slots whose leases have expired, until an unreserved slot is free.
func (l *Limiter) expireLeases() {
	if l.limits.Lease == 0 {
		return
	}
	for len(l.running) >= l.limits.Total-l.limits.Reserved {
		now := l.now()
		i := slices.IndexFunc(l.running, func(t *ticket) bool {
			expires := t.expires.Load()
			return expires != 0 && expires <= now
		})
		if i < 0 {
			return
		}
		l.remove(l.running[i])
		l.dispatch()
	}
}

// scheduleExpiry keeps one timer running while requests wait. A timer for each lease would wake a thread for each request.
func (l *Limiter) scheduleExpiry() {
	if l.limits.Lease == 0 || l.expiring || l.queued == 0 {
		return
	}
	l.expiring = true
	time.AfterFunc(turnLength, func() { // the shortest lease
		l.mu.Lock()
		defer l.mu.Unlock()
		l.expiring = false
		l.expireLeases()
		l.scheduleExpiry()
	})
}

type slotKey struct{}

// slotSource is where a request gets its slot.
type slotSource struct {
	limiter  *Limiter
	resource string
}

// Defer returns a context in which Compute takes a slot of l. It is for a request that waits for a database most of the
// time, and so must not hold a slot throughout.
func (l *Limiter) Defer(ctx context.Context, resource string) context.Context {
	return context.WithValue(ctx, slotKey{}, slotSource{limiter: l, resource: resource})
}

// Compute runs work that needs only the CPU, in a slot and a long turn if ctx comes from Limiter.Defer. Without a slot,
// it fails with ErrBusy.
func Compute(ctx context.Context, work func() error) error {
	if source, ok := ctx.Value(slotKey{}).(slotSource); ok {
		release, err := source.limiter.Acquire(ctx, source.resource)
		if err != nil {
			return ErrBusy // also if the deadline of ctx has passed: it was not the work that took too long
		}
		defer release()
		PaceLong(ctx)
	}
	return work()
}
