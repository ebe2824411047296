package transport

import (
	"fmt"
	"slices"
	"testing"

	"github.com/hashicorp/raft"
)

// Each call continues the one before, and commits nothing that it has not brought.
func TestBatchesAreBoundedInBytes(t *testing.T) {
	request := &raft.AppendEntriesRequest{Term: 9, PrevLogEntry: 10, PrevLogTerm: 1, LeaderCommitIndex: 20}
	for i, kib := range []int{128, 128, 1, 900, 1, 1} {
		request.Entries = append(request.Entries, &raft.Log{Index: uint64(11 + i), Term: uint64(2 + i), Data: make([]byte, kib<<10)})
	}
	want := []string{"2 after 1.10, commit 12", "1 after 3.12, commit 13", "1 after 4.13, commit 14", "2 after 5.14, commit 20"}
	for _, accepted := range []int{4, 1} {
		var calls []string
		var response raft.AppendEntriesResponse
		err := sendInBatches(request, &response, func(r *raft.AppendEntriesRequest, response *raft.AppendEntriesResponse) error {
			calls = append(calls, fmt.Sprintf("%d after %d.%d, commit %d", len(r.Entries), r.PrevLogTerm, r.PrevLogEntry, r.LeaderCommitIndex))
			if len(calls) <= accepted {
				response.Success = true
			}
			return nil
		})
		if err != nil || response.Success != (accepted == 4) || !slices.Equal(calls, want[:min(4, accepted+1)]) || len(request.Entries) != 6 {
			t.Errorf("%d are accepted: %q, success %t, %v", accepted, calls, response.Success, err)
		}
	}
}
