// Package admission shares the processors, memory and disk of a node between its clients, so that none of them can
// exhaust the node or block the others.
package admission

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"
)

// ErrBusy means that a request was not admitted in time, or that its client has too many waiting already.
var ErrBusy = errors.New("too many requests")

// maxQueued limits the waiting requests of one client.
const maxQueued = 1024

// Limits say how many requests may work at once.
type Limits struct {
	// Total counts all requests, and PerClient those of one client. Beyond PerResource requests, a client gets only one slot
	// for each further resource. All clients behind a proxy can look like one, and slow resources then block no others.
	Total, PerClient, PerResource int
	// Timeout is how long a request waits.
	Timeout time.Duration
}

// Limiter admits a bounded number of requests. A free slot goes to the client that has the fewest, and there to the resource
// that has the fewest.
type Limiter struct {
	limits Limits

	mu      sync.Mutex
	running int
	clients map[string]*client
	uses    map[use]int // running requests
	waiting []*waiter   // in the order of their arrival
}

type client struct {
	running, queued int
}

// use is a resource as one client uses it.
type use struct {
	client   *client
	resource string
}

type waiter struct {
	use
	admitted chan struct{} // closed when the request may work; nil if it did not have to wait
	left     bool
}

// NewLimiter returns a limiter without requests.
func NewLimiter(limits Limits) *Limiter {
	return &Limiter{limits: limits, clients: make(map[string]*client), uses: make(map[use]int)}
}

// Acquire waits for a slot for the client of ctx. It fails with ErrBusy or the error of ctx. After a success, call release;
// later calls of it do nothing.
func (l *Limiter) Acquire(ctx context.Context, resource string) (release func(), err error) {
	name := Client(ctx)
	w := l.enqueue(name, resource)
	if w == nil {
		return nil, ErrBusy
	}
	release = func() { l.leave(name, w) }
	if w.admitted == nil {
		return release, nil
	}
	select {
	case <-w.admitted:
		return release, nil
	case <-time.After(l.limits.Timeout):
		err = ErrBusy
	case <-ctx.Done():
		err = ctx.Err()
	}
	release()
	return nil, err
}

// enqueue adds a request, or returns nil if its client has too many.
func (l *Limiter) enqueue(name, resource string) *waiter {
	l.mu.Lock()
	defer l.mu.Unlock()
	c := l.clients[name]
	if c == nil {
		c = &client{}
		l.clients[name] = c
	}
	if c.queued == maxQueued {
		return nil
	}
	w := &waiter{use: use{c, resource}}
	c.queued++
	l.waiting = append(l.waiting, w)
	if l.admit() != w {
		w.admitted = make(chan struct{})
	}
	return w
}

// leave removes a request, whether it waits or works.
func (l *Limiter) leave(name string, w *waiter) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if w.left {
		return
	}
	w.left = true
	c := w.client
	if i := slices.Index(l.waiting, w); i >= 0 {
		l.waiting = slices.Delete(l.waiting, i, i+1)
		c.queued--
	} else {
		l.running--
		c.running--
		l.uses[w.use]--
		if l.uses[w.use] == 0 {
			delete(l.uses, w.use)
		}
	}
	if c.running+c.queued == 0 {
		delete(l.clients, name)
	}
	if next := l.admit(); next != nil {
		close(next.admitted)
	}
}

// admit gives a slot to the next request, and returns it, or nil if none may work. One request that comes or goes admits
// one at most.
func (l *Limiter) admit() *waiter {
	if l.running == l.limits.Total {
		return nil
	}
	next := -1
	for i, w := range l.waiting {
		if l.eligible(w) && (next < 0 || l.precedes(w, l.waiting[next])) {
			next = i
		}
	}
	if next < 0 {
		return nil
	}
	w := l.waiting[next]
	l.waiting = slices.Delete(l.waiting, next, next+1)
	l.running++
	w.client.queued--
	w.client.running++
	l.uses[w.use]++
	return w
}

func (l *Limiter) eligible(w *waiter) bool {
	running := w.client.running
	return running < l.limits.PerClient && (running < l.limits.PerResource || l.uses[w.use] == 0)
}

func (l *Limiter) precedes(w, other *waiter) bool {
	if w.client != other.client {
		return w.client.running < other.client.running
	}
	return l.uses[w.use] < l.uses[other.use]
}
