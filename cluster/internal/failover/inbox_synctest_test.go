package failover

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// consume plays raft's main loop. It needs a second for an AppendEntries request, which then raises the term.
func consume(inbox *Inbox, closed <-chan struct{}, term, elections *atomic.Uint64) {
	for {
		select {
		case <-closed:
			return
		case request := <-inbox.Requests():
			switch request.Command.(type) {
			case *raft.AppendEntriesRequest:
				time.Sleep(time.Second)
				term.Add(1)
			case *raft.TimeoutNowRequest:
				elections.Add(1)
			}
			request.Respond(nil, nil)
		}
	}
}

func TestTimeoutNowSeesTheRequestThatRaftIsHandling(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		closed := make(chan struct{})
		defer close(closed)
		inbox := NewInbox(closed)
		var term, elections atomic.Uint64
		go consume(inbox, closed, &term, &elections)

		inbox.Offer(localRequest(&raft.AppendEntriesRequest{}), time.Hour)
		if inbox.TimeoutNow(t.Context(), func() bool { return term.Load() == 0 }) {
			t.Error("delivered although the term has changed")
		}
		if !inbox.TimeoutNow(t.Context(), func() bool { return term.Load() == 1 }) {
			t.Error("not delivered although the term is unchanged")
		}
		synctest.Wait()
		if elections.Load() != 1 {
			t.Errorf("%d elections", elections.Load())
		}
	})
}

func TestNothingPassesBetweenCheckAndDelivery(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		closed := make(chan struct{})
		defer close(closed)
		inbox := NewInbox(closed)
		var term, elections, passed atomic.Uint64
		go consume(inbox, closed, &term, &elections)

		inbox.TimeoutNow(t.Context(), func() bool {
			go func() { inbox.Offer(localRequest(&raft.RequestVoteRequest{}), time.Hour); passed.Add(1) }()
			go func() { inbox.AwaitTurn(); passed.Add(1) }()
			synctest.Wait()
			if passed.Load() > 0 {
				t.Error("a request or a pre-vote passed")
			}
			return true
		})
		synctest.Wait()
		if passed.Load() != 2 {
			t.Errorf("%d of 2 passed afterwards", passed.Load())
		}
	})
}
