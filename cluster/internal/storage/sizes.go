package storage

import (
	"slices"
	"sort"
	"sync"

	"github.com/hashicorp/raft"
)

// sizes knows how many bytes the entries of the log have. Raft itself only counts the entries.
type sizes struct {
	mu sync.Mutex
	// entries are in the order of the log.
	entries []cumulativeSize
	// before is the sum up to the first entry.
	before int64
}

// cumulativeSize is an entry of the log, and the sum of the bytes up to its end.
type cumulativeSize struct {
	index uint64
	sum   int64
}

// add records entries that were stored.
func (s *sizes) add(logs ...*raft.Log) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, log := range logs {
		s.entries = append(s.entries, cumulativeSize{log.Index, s.sum(len(s.entries)) + int64(len(log.Data)+len(log.Extensions))})
	}
}

// remove records that entries were deleted, at the beginning of the log or at its end.
func (s *sizes) remove(first, last uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	first = max(first, 1) // Raft passes 0 if it found the log empty
	from := s.after(first - 1)
	to := s.after(last)
	if from == 0 {
		s.before = s.sum(to)
	}
	s.entries = slices.Delete(s.entries, from, to)
}

// between returns the bytes of the entries after one index and up to another one.
func (s *sizes) between(after, last uint64) int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return max(0, s.sum(s.after(last))-s.sum(s.after(after)))
}

// newest returns how many of the newest entries have at most so many bytes together.
func (s *sizes) newest(bytes int64) uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	least := s.sum(len(s.entries)) - bytes
	return uint64(len(s.entries) - sort.Search(len(s.entries), func(i int) bool { return s.sum(i) >= least }))
}

// sum returns the bytes up to the end of the first count entries.
func (s *sizes) sum(count int) int64 {
	if count == 0 {
		return s.before
	}
	return s.entries[count-1].sum
}

// after returns the place of the first entry after an index.
func (s *sizes) after(index uint64) int {
	return sort.Search(len(s.entries), func(i int) bool { return s.entries[i].index > index })
}
