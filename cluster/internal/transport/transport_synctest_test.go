package transport

import (
	"errors"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/identity"
)

func TestOnlyEmptyRequestsAreHeartbeats(t *testing.T) {
	for name, spoil := range map[string]func(*raft.AppendEntriesRequest){
		"": func(*raft.AppendEntriesRequest) {}, "an earlier entry": func(r *raft.AppendEntriesRequest) { r.PrevLogEntry = 1 },
		"its term": func(r *raft.AppendEntriesRequest) { r.PrevLogTerm = 1 }, "an entry": func(r *raft.AppendEntriesRequest) { r.Entries = []*raft.Log{{}} },
		"a commit": func(r *raft.AppendEntriesRequest) { r.LeaderCommitIndex = 1 },
	} {
		var r raft.AppendEntriesRequest
		spoil(&r)
		if isHeartbeat(&r) != (name == "") {
			t.Errorf("with %q it is one: %t", name, name != "")
		}
	}
}

// I15: a node sends no vote before its peers have confirmed that its disk is not stale.
func TestI15NothingLeavesBeforeTheDiskIsChecked(t *testing.T) {
	if _, err := (&streamLayer{}).dial(targetOf("b", "b:7701"), time.Second); !errors.Is(err, ErrDisabled) {
		t.Error(err)
	}
}

// A vote is requested a second time only if the first request failed at once, as it does on a dead connection.
func TestOnlyQuickFailuresAreRetried(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for name, test := range map[string]struct {
			err   error
			takes time.Duration
			calls int
		}{"it succeeds": {nil, 0, 1}, "it fails at once": {io.ErrClosedPipe, 0, 2}, "it fails late": {io.ErrClosedPipe, quickFailure, 1}} {
			calls := 0
			err := retryOnce(func() error {
				calls++
				time.Sleep(test.takes)
				return test.err
			})
			if calls != test.calls || !errors.Is(err, test.err) {
				t.Errorf("%s: %d calls, %v", name, calls, err)
			}
		}
	})
}

// Only committed entries of the leader's log count as progress, because others can still be replaced.
func TestResponseRevealsThePeersPosition(t *testing.T) {
	entries := make([]*raft.Log, 3)
	for name, test := range map[string]struct {
		args raft.AppendEntriesRequest
		resp raft.AppendEntriesResponse
		want identity.Position
	}{
		"a heartbeat":       {raft.AppendEntriesRequest{}, raft.AppendEntriesResponse{Term: 3, LastLog: 90, Success: true}, identity.Position{Term: 3, Index: 0}},
		"more than decided": {raft.AppendEntriesRequest{PrevLogEntry: 10, Entries: entries, LeaderCommitIndex: 11}, raft.AppendEntriesResponse{Term: 3, Success: true}, identity.Position{Term: 3, Index: 11}},
		"less than decided": {raft.AppendEntriesRequest{PrevLogEntry: 10, Entries: entries, LeaderCommitIndex: 99}, raft.AppendEntriesResponse{Term: 3, Success: true}, identity.Position{Term: 3, Index: 13}},
		"refused":           {raft.AppendEntriesRequest{PrevLogEntry: 10, LeaderCommitIndex: 99}, raft.AppendEntriesResponse{Term: 4, LastLog: 5}, identity.Position{Term: 4, Index: 0}},
	} {
		if got := positionOf(&test.args, &test.resp); got != test.want {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
