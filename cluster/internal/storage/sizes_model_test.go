package storage

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// The log grows, is compacted at its beginning, and loses its end to a new leader. The model adds up its entries again.
func TestSizesAgainstModel(t *testing.T) {
	seed.Run(t, 50, func(t *testing.T, random *rand.Rand) {
		var s sizes
		// the sizes of the entries from first on
		first := uint64(1)
		model := []int64(nil)
		for range 60 {
			next := first + uint64(len(model))
			count := 1 + random.IntN(max(1, len(model)))
			dice := random.IntN(8)
			switch {
			case dice > 1 || len(model) == 0:
				entry := &raft.Log{Index: next, Data: make([]byte, random.IntN(4)), Extensions: make([]byte, random.IntN(2))}
				s.add(entry)
				model = append(model, int64(len(entry.Data)+len(entry.Extensions)))
			case dice == 0:
				from := first * random.Uint64N(2) // 0 if Raft found the log empty, just before it grew
				s.remove(from, first+uint64(count)-1)
				first += uint64(count)
				model = model[count:]
			default:
				s.remove(next-uint64(count), next-1)
				model = model[:len(model)-count]
			}
			after := random.Uint64N(next + 1)
			last := random.Uint64N(next + 1)
			limit := random.Int64N(12)
			var between, fromEnd int64
			var newest uint64
			for i, m := range slices.Backward(model) {
				if index := first + uint64(i); after < index && index <= last {
					between += m
				}
				fromEnd += m
				if fromEnd <= limit {
					newest++
				}
			}
			if got := s.between(after, last); got != between {
				t.Fatalf("%v from %d: (%d, %d] has %d bytes, want %d", model, first, after, last, got, between)
			}
			if got := s.newest(limit); got != newest {
				t.Fatalf("%v: the newest %d entries fit into %d bytes, want %d", model, got, limit, newest)
			}
		}
	})
}
