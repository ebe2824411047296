package cluster

import (
	"testing"

	"github.com/hashicorp/raft"
)

func TestWhatIsAHeartbeat(t *testing.T) {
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
