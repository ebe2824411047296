// Package lru is a cache with a limit in bytes.
package lru

import (
	"sync"

	"github.com/hashicorp/golang-lru/v2/simplelru"
)

// Cache evicts the least recently used values when there are too many, or when they are too large together. Its methods
// may be called concurrently.
type Cache[K comparable, V any] struct {
	mu      sync.Mutex
	entries *simplelru.LRU[K, entry[V]]
	limit   int
	bytes   int // of the entries and the reservations
}

type entry[V any] struct {
	value V
	size  int
}

// New returns an empty cache for at most maxEntries values of maxBytes together.
func New[K comparable, V any](maxEntries, maxBytes int) *Cache[K, V] {
	c := &Cache[K, V]{limit: maxBytes}
	// The library refuses only numbers below 1.
	c.entries, _ = simplelru.NewLRU(max(1, maxEntries), func(_ K, e entry[V]) { c.bytes -= e.size })
	return c
}

// Get returns a value and marks it as used.
func (c *Cache[K, V]) Get(key K) (value V, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	e, ok := c.entries.Get(key)
	return e.value, ok
}

// Add adds or replaces a value of size bytes. A value that is larger than the cache is not added, and evicts only the
// value that it replaces.
func (c *Cache[K, V]) Add(key K, value V, size int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.entries.Remove(key)
	if size <= c.limit {
		c.entries.Add(key, entry[V]{value, size})
		c.grow(size)
	}
}

// Reserve counts size bytes for a value that is still being computed. A negative size returns them.
func (c *Cache[K, V]) Reserve(size int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.grow(size)
}

func (c *Cache[K, V]) grow(size int) {
	for c.bytes += size; c.bytes > c.limit && c.entries.Len() > 0; {
		c.entries.RemoveOldest()
	}
}

// Remove removes the value of a key, if there is one.
func (c *Cache[K, V]) Remove(key K) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.entries.Remove(key)
}

// RemoveFunc removes the values whose keys match.
func (c *Cache[K, V]) RemoveFunc(match func(K) bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, key := range c.entries.Keys() {
		if match(key) {
			c.entries.Remove(key)
		}
	}
}

// Len returns the number of values.
func (c *Cache[K, V]) Len() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.entries.Len()
}

// Bytes returns the size of all values and reservations.
func (c *Cache[K, V]) Bytes() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.bytes
}
