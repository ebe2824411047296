package cluster

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"
)

// A read at any node sees everything that was acknowledged before it (I8).
func TestReadsSeeWhatWasAcknowledged(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.three()
		for i := range 60 {
			written := ms[i%3].mustPropose(fmt.Sprintf("write-%d", i))
			state, err := ms[(i+1)%3].linear(time.Second)
			if err != nil {
				l.t.Fatal(err)
			}
			if state.Index() < written.Index {
				l.t.Fatalf("I8: the read is of index %d, the write of %d", state.Index(), written.Index)
			}
		}
	})
}

func TestReadsWhileTheLeaderChanges(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.three()
		for i := range 10 {
			written := ms[i%3].mustPropose(fmt.Sprintf("write-%d", i))
			if err := ms[0].node.Transfer(l.t.Context(), nil, ""); err != nil && !errors.Is(err, ErrUnknownOutcome) {
				l.t.Fatal(err)
			}
			state, err := ms[(i+1)%3].linear(3 * time.Second)
			if err != nil || state.Index() < written.Index {
				l.t.Fatalf("I8: %v, read %d, written %d", err, state.Index(), written.Index)
			}
		}
	})
}

// I8: a leader that reaches nobody confirms no read, also as long as it still takes itself for the leader.
func TestI8LeaderAloneConfirmsNothing(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		leader := l.awaitLeader()
		l.net.Down(leader.ip)
		ctx, cancel := context.WithTimeout(l.t.Context(), 50*time.Millisecond)
		defer cancel()
		if index, err := leader.node.reads.LeaderIndex(ctx); err == nil {
			l.t.Errorf("it confirms index %d", index)
		}
	})
}
