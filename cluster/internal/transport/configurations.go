package transport

import (
	"errors"
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

const (
	// A replication waits up to commitWait for a configuration to be committed, and checks every commitPoll.
	commitWait = time.Second
	commitPoll = time.Millisecond
)

var errUncommitted = errors.New("a configuration in which the peer has no vote is not committed yet")

// awaitConfigurations holds back a configuration in which a peer has no vote, until it is committed (I14).
//
// If only the voter that it removes had the entry when the leader is lost, nobody could be elected: the others need that
// vote, and have shorter logs. The algorithm lets such a server campaign, but hashicorp/raft does not (raft.go, runFollower).
func (t *Transport) awaitConfigurations(id raft.ServerID, args *raft.AppendEntriesRequest) error {
	isVoter := func(s raft.Server) bool { return s.ID == id && s.Suffrage == raft.Voter }
	for _, entry := range args.Entries {
		uncommitted := entry.Type == raft.LogConfiguration && entry.Index > args.LeaderCommitIndex
		if !uncommitted || slices.ContainsFunc(raft.DecodeConfiguration(entry.Data).Servers, isVoter) {
			continue
		}
		for begun := time.Now(); t.hooks.CommitIndex() < entry.Index; {
			if time.Since(begun) > commitWait || !t.sleep(commitPoll) {
				return errUncommitted
			}
		}
	}
	return nil
}
