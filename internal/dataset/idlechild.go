package dataset

import (
	"sync"
	"sync/atomic"
	"time"
)

const (
	// idleTimeout is how long a child waits for the next small import.
	idleTimeout = time.Second
	// commitTimeout is how long it waits for the first one, while the leader fetches the commit.
	commitTimeout = 5 * time.Second
)

// ExpectCommit starts a child in advance if one was needed since the last call, as with a feed. Its start then overlaps
// with the fetch of the commit.
func (c *Cache) ExpectCommit() {
	if c.idle.used.Swap(false) {
		c.idle.fill(commitTimeout, c.startChild)
	}
}

// idleChild holds at most one child between two imports, as the scheduler runs one small job at a time.
type idleChild struct {
	timeout time.Duration
	// used is set when a child finishes a small import.
	used atomic.Bool

	mu     sync.Mutex
	child  *child
	expiry *time.Timer // stops the child
	closed bool
	// held counts the children that are idle or being stopped.
	held sync.WaitGroup
}

// put holds a child until the timeout, or stops it if there is one already.
func (i *idleChild) put(c *child) {
	i.used.Store(true)
	if !i.fill(i.timeout, func() *child { return c }) {
		c.stop()
	}
}

// fill gets a child if there is none, and reports whether it did.
func (i *idleChild) fill(timeout time.Duration, get func() *child) bool {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.closed || i.child != nil {
		return false
	}
	c := get()
	i.child = c
	i.held.Add(1)
	i.expiry = time.AfterFunc(timeout, func() {
		defer i.held.Done()
		i.mu.Lock()
		i.child = nil
		i.mu.Unlock()
		c.stop()
	})
	return true
}

// take returns the child, or nil.
func (i *idleChild) take() *child {
	i.mu.Lock()
	defer i.mu.Unlock()
	c := i.child
	if c == nil || !i.expiry.Stop() {
		return nil
	}
	i.child = nil
	i.held.Done()
	return c
}

// close stops the child, and accepts no other.
func (i *idleChild) close() {
	i.mu.Lock()
	i.closed = true
	i.mu.Unlock()
	if c := i.take(); c != nil {
		c.stop()
	}
	i.held.Wait()
}
