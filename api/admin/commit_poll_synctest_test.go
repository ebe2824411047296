package admin

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

type countingProposer struct{ atomic.Uint64 }

func (p *countingProposer) Propose(context.Context, string, int64, *pb.Caller, *pb.Payload) (fsm.Result, error) {
	return fsm.Result{Value: p.Add(1)}, nil
}

func TestWaitingClientsShareAPollThatBeginsAfterThem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var polls pollRequests
		var proposer countingProposer
		for range 1000 {
			before := proposer.Load()
			go func() {
				if generation, err := polls.request(t.Context(), "production", &proposer); err != nil || generation <= before {
					t.Errorf("a client that came after poll %d relies on poll %d: %v", before, generation, err)
				}
			}()
			time.Sleep(9 * time.Millisecond)
		}
		time.Sleep(time.Minute)
		if got := proposer.Load(); got != 6 {
			t.Errorf("nine seconds of clients caused %d polls, want one every two seconds", got)
		}
	})
}
