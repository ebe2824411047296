package storage

import (
	"errors"
	"log/slog"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// voter runs the library on a directory, and returns a function that requests its vote. votes chooses its view of the disk.
func voter(t *testing.T, dir string, votes func(*Disk) raft.StableStore) (ask func(string, uint64) (granted bool, writes int), stop func()) {
	t.Helper()
	d, err := Open(dir, slog.New(slog.DiscardHandler), nil)
	if err != nil {
		t.Fatal(err)
	}
	writes := 0
	d.AfterWrite(func() { writes++ })
	config := raft.DefaultConfig()
	config.LocalID = "voter"
	config.Logger = hclog.NewNullLogger()
	config.HeartbeatTimeout = time.Hour
	config.ElectionTimeout = time.Hour
	address, transport := raft.NewInmemTransportWithTimeout("", time.Minute)
	transport.Connect(address, transport)
	r, err := raft.NewRaft(config, &raft.MockFSM{}, d.Log, votes(d), d.Snapshots, transport)
	if err != nil {
		t.Fatal(err)
	}
	ask = func(candidate string, term uint64) (bool, int) {
		writes = 0
		header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, Addr: []byte(candidate)}
		var response raft.RequestVoteResponse
		if err := transport.RequestVote("voter", address, &raft.RequestVoteRequest{RPCHeader: header, Term: term}, &response); err != nil {
			t.Fatal(err)
		}
		return response.Granted, writes
	}
	return ask, func() {
		if err := errors.Join(r.Shutdown().Error(), d.Close()); err != nil {
			t.Error(err)
		}
	}
}

// I15, also across an upgrade and a downgrade.
func TestNodeVotesOncePerTermAcrossRestarts(t *testing.T) {
	current := func(d *Disk) raft.StableStore { return d.Votes }
	released := func(d *Disk) raft.StableStore { return d.Votes.(*anonymousVotes).StableStore }
	type request struct {
		candidate string
		term      uint64
		granted   bool
		writes    int
	}
	dir := t.TempDir()
	for i, process := range []struct {
		votes    func(*Disk) raft.StableStore
		requests []request
	}{
		{current, []request{{"a", 1, true, 3}, {"a", 1, true, 0}, {"b", 1, false, 0}, {"b", 2, true, 2}, {"a", 2, false, 0}}},
		{current, []request{{"a", 2, false, 0}, {"a", 3, true, 2}}},
		{released, []request{{"b", 3, false, 0}, {"b", 4, true, 3}}},
		{current, []request{{"a", 4, false, 0}, {"b", 4, true, 0}, {"a", 5, true, 3}}},
		{current, []request{{"b", 5, false, 0}}},
	} {
		ask, stop := voter(t, dir, process.votes)
		for _, want := range process.requests {
			if granted, writes := ask(want.candidate, want.term); granted != want.granted || writes != want.writes {
				t.Errorf("process %d: granted %t after %d writes, want %+v", i, granted, writes, want)
			}
		}
		stop()
	}
}

func TestProbeChangesNothing(t *testing.T) {
	dir := t.TempDir()
	want := usedLog(t, dir)
	d := openDisk(t, dir)
	defer d.Close()
	before := d.file.store.Stats()
	if err := d.Probe(); err != nil {
		t.Fatal(err)
	}
	if after := d.file.store.Stats(); after.TxStats.GetWrite() == before.TxStats.GetWrite() {
		t.Error("the probe did not reach the disk")
	}
	if got, err := contents(d); err != nil || got != want {
		t.Errorf("%v\n%s", err, got)
	}
}
