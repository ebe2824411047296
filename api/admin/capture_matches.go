package admin

import (
	"hash/maphash"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/platform/lru"
)

const maxFilterMatches = 10_000

// filterMatches remembers which filters of erasures have matched which tables. An erasure deletes that evidence, and its
// repetition could not otherwise tell rows that are gone from a mistyped filter. Even the hash of a filter would reveal a
// person to somebody who guesses, so the hashes stay in this node's memory.
type filterMatches struct {
	seed   maphash.Seed
	hashes *lru.Cache[uint64, struct{}]
}

func newFilterMatches() *filterMatches {
	return &filterMatches{seed: maphash.MakeSeed(), hashes: lru.New[uint64, struct{}](maxFilterMatches, maxFilterMatches)}
}

// record notes the result of a search, and reports whether an earlier one matched.
func (m *filterMatches) record(table *fsm.CapturedTable, filter string, matches bool) bool {
	hash := maphash.Comparable(m.seed, [...]string{table.Environment, table.Name, filter})
	_, earlier := m.hashes.Get(hash)
	if matches {
		m.hashes.Add(hash, struct{}{}, 1)
	}
	return earlier
}
