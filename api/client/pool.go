package client

import (
	"slices"
	"sync"
	"time"
)

// maxHinted is the largest number of addresses that answers may add to the configured ones.
const maxHinted = 16

// pool chooses the node to call. It is the one that answered last, or the next one if that is avoided after a failure.
type pool struct {
	open func(address string) *endpoint

	mu        sync.Mutex
	endpoints []*endpoint
	avoided   map[*endpoint]time.Time
	current   int
	hinted    int
	closed    bool
}

func newPool(addresses []string, open func(string) *endpoint) *pool {
	p := &pool{open: open, avoided: map[*endpoint]time.Time{}}
	for _, address := range addresses {
		p.endpoints = append(p.endpoints, open(address))
	}
	return p
}

// candidates returns the endpoints that are not avoided, from the current one on. If all are avoided, it returns the one
// whose time ends first, and fresh is false.
func (p *pool) candidates(now time.Time) (nodes []*endpoint, fresh bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	best := p.endpoints[p.current]
	for i := range p.endpoints {
		candidate := p.endpoints[(p.current+i)%len(p.endpoints)]
		if !p.avoided[candidate].After(now) {
			nodes = append(nodes, candidate)
		}
		if p.avoided[candidate].Before(p.avoided[best]) {
			best = candidate
		}
	}
	if len(nodes) == 0 {
		return []*endpoint{best}, false
	}
	return nodes, true
}

// avoid keeps an endpoint from being chosen until a time. After that, the others still have their turn first.
func (p *pool) avoid(e *endpoint, until time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.avoided[e] = until
	p.current = (slices.Index(p.endpoints, e) + 1) % len(p.endpoints)
}

// prefer makes an endpoint that answered the current one.
func (p *pool) prefer(e *endpoint) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.avoided, e)
	for i, candidate := range p.endpoints {
		if candidate == e {
			p.current = i
		}
	}
}

// hint makes the leader's address the next one to be tried. It ignores an avoided address, because nodes may still name
// a leader that has just died.
func (p *pool) hint(address string, now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i, candidate := range p.endpoints {
		if candidate.address == address {
			if !p.avoided[candidate].After(now) {
				p.current = i
			}
			return
		}
	}
	if p.hinted == maxHinted || p.closed {
		return
	}
	p.hinted++
	p.endpoints = append(p.endpoints, p.open(address))
	p.current = len(p.endpoints) - 1
}

func (p *pool) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closed = true
	for _, e := range p.endpoints {
		e.close()
	}
}
