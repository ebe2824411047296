package lru

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/seed"
)

type modelEntry struct{ key, value, size int }

// model is a list with the least recently used entry first.
type model struct {
	entries                        []modelEntry
	maxEntries, maxBytes, reserved int
}

func (m *model) bytes() int {
	sum := m.reserved
	for _, e := range m.entries {
		sum += e.size
	}
	return sum
}

func (m *model) remove(key int) (removed modelEntry, found bool) {
	i := slices.IndexFunc(m.entries, func(e modelEntry) bool { return e.key == key })
	if i < 0 {
		return removed, false
	}
	removed = m.entries[i]
	m.entries = slices.Delete(m.entries, i, i+1)
	return removed, true
}

func (m *model) evict() {
	for len(m.entries) > 0 && (len(m.entries) > m.maxEntries || m.bytes() > m.maxBytes) {
		m.entries = m.entries[1:]
	}
}

// The limits are so low that most steps reach one.
func TestCacheAgainstModel(t *testing.T) {
	seed.Run(t, 50, func(t *testing.T, random *rand.Rand) {
		m := &model{maxEntries: 1 + random.IntN(5), maxBytes: 1 + random.IntN(10)}
		c := New[int, int](m.maxEntries, m.maxBytes)
		for step := range 200 {
			key := random.IntN(6)
			size := random.IntN(6)
			switch seed.Pick(random, "add", "add", "add", "get", "get", "remove", "remove odd", "reserve") {
			case "add":
				c.Add(key, step, size)
				m.remove(key)
				if size <= m.maxBytes {
					m.entries = append(m.entries, modelEntry{key, step, size})
				}
			case "get":
				want, found := m.remove(key)
				if found {
					m.entries = append(m.entries, want)
				}
				if got, ok := c.Get(key); ok != found || got != want.value {
					t.Fatalf("step %d: key %d has %d, %t in %+v", step, key, got, ok, m)
				}
			case "remove":
				c.Remove(key)
				m.remove(key)
			case "remove odd":
				c.RemoveFunc(func(key int) bool { return key%2 == 1 })
				m.entries = slices.DeleteFunc(m.entries, func(e modelEntry) bool { return e.key%2 == 1 })
			case "reserve":
				c.Reserve(size - m.reserved)
				m.reserved = size
			}
			m.evict()
			if c.Len() != len(m.entries) || c.Bytes() != m.bytes() {
				t.Fatalf("step %d: %d entries of %d bytes, want %+v", step, c.Len(), c.Bytes(), m)
			}
		}
	})
}
