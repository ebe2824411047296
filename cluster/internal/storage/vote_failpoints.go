package storage

import (
	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/internal/platform/failpoint"
)

// withVoteFailpoints returns the store as it is. In builds for the chaos tests it puts windows around the vote.
func withVoteFailpoints(store raft.StableStore) raft.StableStore {
	if failpoint.Enabled {
		return voteFailpoints{store}
	}
	return store
}

// voteFailpoints are windows around what a node stores of its vote.
type voteFailpoints struct{ raft.StableStore }

// Set stores a value.
func (v voteFailpoints) Set(key, value []byte) error {
	if string(key) != candidateKey { // the last thing that raft stores before it responds
		return v.StableStore.Set(key, value)
	}
	failpoint.Reach(failpoint.BeforeVote)
	err := v.StableStore.Set(key, value)
	failpoint.Reach(failpoint.AfterVote)
	return err
}
