package storage

import (
	"bytes"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// anonymousCandidate is no candidate's name: those are a host:port, or name a node and its process.
const anonymousCandidate = "-"

// anonymousVotes stores in which term the node voted, but keeps for whom in memory. The stored candidate never changes,
// which saves one of the three transactions of a vote.
//
// Raft needs the name only to repeat a vote. After a restart no name matches, so the node refuses every candidate of that
// term, which is stricter than I15 requires. Earlier releases read the file in the same way.
type anonymousVotes struct {
	raft.StableStore
	candidate atomic.Pointer[[]byte]
}

// Set stores a value.
func (v *anonymousVotes) Set(key, value []byte) error {
	if string(key) != candidateKey {
		return v.StableStore.Set(key, value)
	}
	if err := v.StableStore.Set(key, []byte(anonymousCandidate)); err != nil {
		return err
	}
	candidate := bytes.Clone(value)
	v.candidate.Store(&candidate)
	return nil
}

// Get reads a value.
func (v *anonymousVotes) Get(key []byte) ([]byte, error) {
	if candidate := v.candidate.Load(); candidate != nil && string(key) == candidateKey {
		return *candidate, nil
	}
	return v.StableStore.Get(key)
}
