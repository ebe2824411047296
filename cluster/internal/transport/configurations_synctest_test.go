package transport

import (
	"errors"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"
)

// I14. The entries have the indexes from 11 on, and "b" is the peer.
func TestEveryConfigurationWithoutThePeersVoteWaitsForItsCommit(t *testing.T) {
	const (
		command = "command"
		voter   = "voter"
		replica = "replica"
		removed = "removed"
	)
	for name, test := range map[string]struct {
		entries []string
		// told is the commit index in the request, and committed the one that the leader reaches meanwhile.
		told, committed uint64
		sent            bool
	}{
		"commands":                 {[]string{command, command}, 10, 10, true},
		"the peer keeps its vote":  {[]string{voter}, 10, 10, true},
		"it loses its vote":        {[]string{replica}, 10, 10, false},
		"it is removed":            {[]string{removed}, 10, 10, false},
		"committed before":         {[]string{removed}, 11, 0, true},
		"committed meanwhile":      {[]string{removed}, 10, 11, true},
		"behind other entries":     {[]string{command, voter, removed}, 10, 12, false},
		"the second of two":        {[]string{replica, removed}, 10, 11, false},
		"two, which are committed": {[]string{replica, removed}, 10, 12, true},
	} {
		request := &raft.AppendEntriesRequest{LeaderCommitIndex: test.told}
		for i, kind := range test.entries {
			entry := &raft.Log{Index: 11 + uint64(i), Type: raft.LogCommand}
			if kind != command {
				servers := map[string][]raft.Server{voter: {{ID: "b"}}, replica: {{ID: "b", Suffrage: raft.Nonvoter}}}[kind]
				entry.Type = raft.LogConfiguration
				entry.Data = raft.EncodeConfiguration(raft.Configuration{Servers: append(servers, raft.Server{ID: "a"})})
			}
			request.Entries = append(request.Entries, entry)
		}
		synctest.Test(t, func(t *testing.T) {
			hooks := Hooks{CommitIndex: func() uint64 { return test.committed }}
			transport := &Transport{stream: &streamLayer{}, hooks: hooks}
			err := transport.awaitConfigurations("b", request)
			if (err == nil) != test.sent || errors.Is(err, errUncommitted) == test.sent {
				t.Errorf("%s: %v", name, err)
			}
		})
	}
}
