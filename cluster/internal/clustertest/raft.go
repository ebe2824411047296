package clustertest

import (
	"io"
	"testing"

	"github.com/hashicorp/raft"
)

// StartRaft starts a Raft group in memory, and returns its leader, which is the first of the voters. Each voter's address
// is its id. The group is shut down when the test ends.
func StartRaft(t *testing.T, voters ...raft.ServerID) *raft.Raft {
	t.Helper()
	var members raft.Configuration
	var transports []*raft.InmemTransport
	for _, id := range voters {
		address, own := raft.NewInmemTransport(raft.ServerAddress(id))
		members.Servers = append(members.Servers, raft.Server{ID: id, Address: address})
		for _, other := range transports {
			own.Connect(other.LocalAddr(), other)
			other.Connect(address, own)
		}
		transports = append(transports, own)
	}
	var nodes []*raft.Raft
	for i, id := range voters {
		cfg := raft.DefaultConfig()
		cfg.LocalID = id
		cfg.LogOutput = io.Discard
		store := raft.NewInmemStore()
		r, err := raft.NewRaft(cfg, &raft.MockFSM{}, store, store, raft.NewInmemSnapshotStore(), transports[i])
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = r.Shutdown().Error() })
		nodes = append(nodes, r)
	}
	leader := nodes[0] // the others know no members yet, and so start no election
	if err := leader.BootstrapCluster(members).Error(); err != nil {
		t.Fatal(err)
	}
	<-leader.LeaderCh()
	return leader
}
