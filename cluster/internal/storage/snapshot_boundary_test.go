package storage

import (
	"bytes"
	"errors"
	"io"
	"log/slog"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/raftlog"
)

// discarded is a state machine that keeps nothing.
type discarded struct{}

func (discarded) Apply(*raft.Log) any                 { return nil }
func (discarded) Snapshot() (raft.FSMSnapshot, error) { return discarded{}, nil }
func (discarded) Restore(content io.ReadCloser) error { return content.Close() }
func (discarded) Persist(sink raft.SnapshotSink) error {
	_, err := sink.Write([]byte("snapshot"))
	return err
}
func (discarded) Release() {}

// follower is a real raft on this package's storage, and a leader that the test plays.
type follower struct {
	t    *testing.T
	disk *Disk
	raft *raft.Raft
	// commit is the commit index that the leader sends.
	commit     uint64
	leader     *raft.InmemTransport
	self       raft.ServerAddress
	group      raft.Configuration
	term       uint64
	leaderAddr raft.ServerAddress
}

func newFollower(t *testing.T) *follower {
	t.Helper()
	f := &follower{t: t, disk: openDisk(t, t.TempDir()), term: 2}
	var own *raft.InmemTransport
	f.self, own = raft.NewInmemTransport("follower")
	f.leaderAddr, f.leader = raft.NewInmemTransport("leader")
	f.leader.Connect(f.self, own)
	for _, id := range []string{"follower", "leader", "third"} {
		f.group.Servers = append(f.group.Servers, raft.Server{ID: raft.ServerID(id), Address: raft.ServerAddress(id)})
	}
	c := raft.DefaultConfig()
	c.LocalID = "follower"
	c.Logger = raftlog.New(slog.New(slog.DiscardHandler))
	c.HeartbeatTimeout = time.Hour
	c.ElectionTimeout = time.Hour
	c.LeaderLeaseTimeout = time.Hour
	r, err := raft.NewRaft(c, discarded{}, f.disk.Log, f.disk.Votes, f.disk.Snapshots, own)
	if err != nil {
		t.Fatal(err)
	}
	f.raft = r
	t.Cleanup(func() {
		if err := r.Shutdown().Error(); err != nil {
			t.Error(err)
		}
		if err := f.disk.Close(); err != nil {
			t.Error(err)
		}
	})
	return f
}

// install gives the follower a snapshot that ends with an entry.
func (f *follower) install(index, term uint64) {
	f.t.Helper()
	content := []byte("snapshot")
	var resp raft.InstallSnapshotResponse
	err := f.leader.InstallSnapshot("follower", f.self, &raft.InstallSnapshotRequest{
		RPCHeader: f.header(), SnapshotVersion: raft.SnapshotVersionMax, Term: f.term, LastLogIndex: index, LastLogTerm: term,
		Configuration: raft.EncodeConfiguration(f.group), ConfigurationIndex: 1, Size: int64(len(content)),
	}, &resp, bytes.NewReader(content))
	if err != nil || !resp.Success {
		f.t.Fatalf("a snapshot: %v, %+v", err, resp)
	}
}

// send sends count entries of a term that follow the entry (previous, previousTerm), and reports whether they are taken.
func (f *follower) send(previous, previousTerm uint64, count int, term uint64) bool {
	f.t.Helper()
	request := &raft.AppendEntriesRequest{RPCHeader: f.header(), Term: f.term, PrevLogEntry: previous, PrevLogTerm: previousTerm}
	for i := range count {
		request.Entries = append(request.Entries, &raft.Log{Index: previous + uint64(i) + 1, Term: term, Type: raft.LogNoop})
	}
	request.LeaderCommitIndex = f.commit
	f.disk.PrepareAppend(request) // as the transport does
	var resp raft.AppendEntriesResponse
	if err := f.leader.AppendEntries("follower", f.self, request, &resp); err != nil {
		f.t.Fatal(err)
	}
	return resp.Success
}

func (f *follower) header() raft.RPCHeader {
	return raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("leader"), Addr: []byte(f.leaderAddr)}
}

// When a response is lost, the leader sends the entries after a snapshot again. The follower must accept them again;
// otherwise it would need the snapshot again and again.
func TestEntriesAfterASnapshotAreTakenAgain(t *testing.T) {
	f := newFollower(t)
	f.install(100, 2)
	for range 3 {
		if !f.send(100, 2, 5, 2) {
			t.Fatal("the follower does not take what follows its snapshot")
		}
	}
	if !f.send(90, 2, 15, 2) {
		t.Error("entries that begin inside the snapshot were refused")
	}
	if f.send(104, 1, 5, 2) {
		t.Error("entries were taken that follow another entry than the log's")
	}
	if !f.send(105, 2, 1, 2) {
		t.Error("it does not go on")
	}
}

// A follower has entries of an earlier leader that were never committed, and gets a snapshot that ends in the middle of
// them. It must replace them with the entries of the present leader. See https://github.com/hashicorp/raft/issues/697
func TestEntriesAfterASnapshotReplaceOthers(t *testing.T) {
	f := newFollower(t)
	f.term = 1
	if !f.send(0, 0, 10, 1) {
		t.Fatal("the first entries are not taken")
	}
	f.term = 3
	f.install(5, 3)
	if !f.send(5, 3, 3, 3) {
		t.Fatal("the follower does not take what follows its snapshot")
	}
	var got raft.Log
	if err := f.disk.Log.GetLog(8, &got); err != nil || got.Term != 3 {
		t.Errorf("entry 8 is of term %d, %v", got.Term, err)
	}
	if err := f.disk.Log.GetLog(9, &got); err == nil {
		t.Error("an entry of the other leader is left")
	}
}

// The follower has the entries 1 to 10 of term 1.
func TestSnapshotKeepsOnlyAMatchingLog(t *testing.T) {
	for name, test := range map[string]struct{ index, term, wantFirst uint64 }{
		"match inside the log":       {5, 1, 1},
		"match at the last entry":    {10, 1, 1},
		"conflict inside the log":    {5, 2, 6},
		"conflict at the last entry": {10, 2, 11},
		"gap after the log":          {15, 2, 16},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFollower(t)
			if !f.send(0, 0, 10, 1) {
				t.Fatal("the first entries were refused")
			}
			f.install(test.index, test.term)
			if !f.send(test.index, test.term, 1, 2) {
				t.Fatal("the entry after the snapshot was refused")
			}
			if first, err := f.disk.Log.FirstIndex(); err != nil || first != test.wantFirst {
				t.Errorf("the log begins at %d, want %d: %v", first, test.wantFirst, err)
			}
		})
	}
}

// A leader reads its last index before it backs off, and its commit index afterwards. So a request without entries can
// carry a commit index beyond the entries that the follower is known to share.
func TestStaleEntriesAfterASnapshotAreNotCommitted(t *testing.T) {
	f := newFollower(t)
	if !f.send(0, 0, 10, 1) {
		t.Fatal("the first entries were refused")
	}
	f.install(5, 2)
	f.commit = 7
	if !f.send(5, 2, 0, 2) {
		t.Fatal("the request without entries was refused")
	}
	if got := f.raft.CommitIndex(); got != 5 {
		t.Errorf("the follower committed up to %d, want 5", got)
	}
}

// I36: Raft would store the entries again, and return to the members that they name.
func TestLateEntriesInsideASnapshotAreNotStored(t *testing.T) {
	f := newFollower(t)
	f.install(100, 2)
	if !f.send(0, 0, 64, 2) {
		t.Error("the late request was refused")
	}
	if last, err := f.disk.Log.LastIndex(); err != nil || last != 0 {
		t.Errorf("the log ends at %d: %v", last, err)
	}
}

// I36: a snapshot that ends within the log is not needed, even if its entries are not applied yet.
func TestHasCommittedLooksInTheLogAndTheSnapshot(t *testing.T) {
	f := newFollower(t)
	f.install(100, 2)
	if !f.send(100, 2, 10, 2) {
		t.Fatal("the entries were refused")
	}
	for entry, want := range map[position]bool{{50, 1}: true, {100, 2}: true, {110, 2}: true, {110, 3}: false, {111, 2}: false} {
		if got, err := f.disk.HasCommitted(entry.index, entry.term); got != want || err != nil {
			t.Errorf("%+v: got %t, %v", entry, got, err)
		}
	}
}

// The entries of a deposed leader count for nothing after a snapshot, whether their term is lower or higher than its.
func TestSupersededEntriesAreNotTheEndOfTheLog(t *testing.T) {
	for _, staleTerm := range []uint64{1, 3} {
		f := newFollower(t)
		f.term = 4
		if !f.send(0, 0, 10, staleTerm) {
			t.Fatal("the first entries were refused")
		}
		for _, index := range []uint64{5, 7} {
			f.install(index, 2)
			if gotTerm, gotIndex := f.disk.LastEntry(); gotTerm != 2 || gotIndex != index {
				t.Errorf("after entries of term %d and a snapshot at %d, the log ends at %d in term %d", staleTerm, index, gotIndex, gotTerm)
			}
		}
		if !f.send(7, 2, 1, 4) {
			t.Error("the entry after the second snapshot was refused")
		}
	}
}

func TestOwnSnapshotAfterANewerOneIsDropped(t *testing.T) {
	f := newFollower(t)
	_, transport := raft.NewInmemTransport("")
	own, err := f.disk.Snapshots.Create(raft.SnapshotVersionMax, 50, 2, f.group, 1, transport)
	if err != nil {
		t.Fatal(err)
	}
	f.install(100, 2)
	if err := own.Close(); !errors.Is(err, errSuperseded) || f.disk.Failure() != nil {
		t.Errorf("closing the older snapshot: %v; the disk: %v", err, f.disk.Failure())
	}
	if index, _ := f.disk.SnapshotEnd(); index != 100 {
		t.Errorf("the newest snapshot ends at %d", index)
	}
}
