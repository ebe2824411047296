//go:build unix

package main

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// readInterval is the pause between two requests to one node.
const readInterval = 20 * time.Millisecond

// readers request features from the nodes. Every request must succeed, unless the drill has taken its node down.
type readers struct {
	mu sync.Mutex
	// down has the nodes that the drill has taken down, and returned says when each last came back.
	down     map[*harness.Node]bool
	returned map[*harness.Node]time.Time
	requests int
	failures []error
	// digests identifies the versions that were served.
	digests map[string]bool
}

func newReaders() *readers {
	return &readers{down: map[*harness.Node]bool{}, returned: map[*harness.Node]time.Time{}, digests: map[string]bool{}}
}

// read sends requests to one node until the context ends.
func (r *readers) read(ctx context.Context, n *harness.Node) {
	for harness.Pause(ctx, readInterval) {
		sent := time.Now()
		response, err := n.Get(ctx, "/ogc/collections/cities/items?limit=10")
		if err == nil && response.Code != http.StatusOK {
			err = fmt.Errorf("status %d: %s", response.Code, response.Body)
		}
		if ctx.Err() == nil {
			r.record(n, sent, response.Digest(), err)
		}
	}
}

func (r *readers) record(n *harness.Node, sent time.Time, digest string, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if err == nil {
		r.digests[digest] = true
	}
	if r.down[n] || sent.Before(r.returned[n]) {
		return
	}
	r.requests++
	if err != nil {
		r.failures = append(r.failures, fmt.Errorf("read from %s: %w", n.ID, err))
	}
}

// exclude stops counting the requests to a node, including one that is in flight.
func (r *readers) exclude(n *harness.Node) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.down[n] = true
}

// include counts the requests that are sent to a node from now on.
func (r *readers) include(n *harness.Node) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.down[n] = false
	r.returned[n] = time.Now()
}
