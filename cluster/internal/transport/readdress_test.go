package transport

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/test/lib/wait"
)

const roundTrip = 100 * time.Millisecond

// replication reads the fields of a peer as raft does: with the lock before it sends, and without it after a response.
type replication struct {
	mu   sync.Mutex
	peer raft.Server
	// reads is true from the moment it sends until it has read the peer after the response.
	reads atomic.Bool
}

func (r *replication) run(t *Transport, until raft.ServerAddress) {
	for answered := raft.ServerAddress(""); answered != until; {
		r.mu.Lock()
		peer := r.peer
		r.mu.Unlock()
		if t.defersReplication(peer.ID, peer.Address) {
			<-time.After(10 * time.Millisecond)
			continue
		}
		r.reads.Store(true)
		<-time.After(roundTrip)
		answered = r.peer.Address
		r.reads.Store(false)
	}
}

// The address of a peer is changed only while replication to that peer stands still. Replication to other peers
// continues.
func TestReplicationStandsStillForAMove(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tr := &Transport{}
		b := &replication{peer: raft.Server{ID: "b", Address: "10.0.0.2:7701"}}
		moved := raft.Server{ID: "b", Address: "10.0.1.2:7701"}
		var group sync.WaitGroup
		group.Go(func() { b.run(tr, moved.Address) })
		<-time.After(roundTrip / 2)
		err := tr.Readdress(t.Context(), moved, func() error {
			if tr.defersReplication("c", "10.0.0.3:7701") || tr.defersReplication("b", moved.Address) {
				t.Error("another server, or the new address, was turned away")
			}
			if b.reads.Load() {
				t.Error("the peer was changed while raft may read it")
			}
			b.mu.Lock()
			defer b.mu.Unlock()
			b.peer = moved
			return nil
		})
		if err != nil {
			t.Error(err)
		}
		wait.Done(t, group.Wait)
		if tr.defersReplication("b", "10.0.0.2:7701") {
			t.Error("the move has not ended")
		}
	})
}

// The move does not wait long for a server to which nothing is sent, and it also ends if the change fails.
func TestMoveOfASilentServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tr := &Transport{}
		begun := time.Now()
		failed := errors.New("not the leader any more")
		if err := tr.Readdress(t.Context(), raft.Server{ID: "b", Address: "new"}, func() error { return failed }); !errors.Is(err, failed) {
			t.Errorf("%v", err)
		}
		if took := time.Since(begun); took != moveWait {
			t.Errorf("it took %v", took)
		}
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if err := tr.Readdress(ctx, raft.Server{ID: "b", Address: "new"}, func() error { return nil }); !errors.Is(err, context.Canceled) {
			t.Errorf("%v", err)
		}
		if tr.defersReplication("b", "old") {
			t.Error("the move has not ended")
		}
	})
}

// While a server moves, raft gets no response from it that would make it read the address.
func TestNoEntriesForAServerThatMoves(t *testing.T) {
	moving := &Transport{contacts: NewContacts(), stream: &streamLayer{}}
	moving.moving.Store(&move{id: "b", to: "10.0.1.2:7701"})
	if moving.awaitPeer("b", "10.0.0.2:7701", time.Now()) {
		t.Error("an attempt that failed before is repeated")
	}
	if err := moving.AppendEntries("b", "10.0.0.2:7701", &raft.AppendEntriesRequest{Term: 1, PrevLogEntry: 1}, nil); !errors.Is(err, errMoving) {
		t.Error(err)
	}
}

// Nobody waits for the response of a server that was removed, or that is sent nothing any more because this node does not
// lead.
func TestReplicationStopsWaitingForADepartedPeer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for name, test := range map[string]struct{ removed, asks bool }{"it was removed": {true, true}, "nobody asks it": {false, false}} {
			waits := &Transport{contacts: NewContacts(), stream: &streamLayer{}, hooks: Hooks{IsMember: func(raft.ServerID) bool { return !test.removed }}}
			waits.contacts.heartbeatSent("b")
			if !test.asks {
				waits.contacts.heartbeatEnded("b")
			}
			if waits.awaitPeer("b", "10.0.0.2:7701", time.Now()) {
				t.Errorf("%s, and it answers", name)
			}
		}
	})
}
