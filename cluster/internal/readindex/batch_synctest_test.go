package readindex

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/honua-io/honua-gitops/cluster/internal/task"
	"github.com/honua-io/honua-gitops/test/wait"
)

func TestConcurrentReadsAreBatched(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var tasks task.Group
		defer tasks.Close()
		rounds := 0
		var r batcher
		var callers sync.WaitGroup
		for range 200 {
			callers.Go(func() {
				_, err := r.join(t.Context(), &tasks, func(ctx context.Context) (uint64, error) {
					rounds++ // rounds never overlap
					time.Sleep(time.Millisecond)
					return 1, ctx.Err()
				})
				if err != nil {
					t.Error(err)
				}
			})
		}
		wait.Done(t, callers.Wait)
		if rounds > 3 {
			t.Errorf("200 reads at once took %d rounds", rounds)
		}
	})
}

// A read that arrives during an exchange with the leader waits for the next exchange, because the current one may not
// include writes that were acknowledged since it began (I8).
func TestLateReadWaitsForTheNextBatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var tasks task.Group
		defer tasks.Close()
		var shared batcher
		var committed atomic.Uint64
		called, response := make(chan struct{}), make(chan struct{})
		read := func() <-chan uint64 {
			found := make(chan uint64, 1)
			go func() {
				index, err := shared.join(t.Context(), &tasks, func(context.Context) (uint64, error) {
					index := committed.Load()
					if index == 0 {
						close(called)
						<-response
					}
					return index, nil
				})
				if err != nil {
					t.Error(err)
				}
				found <- index
			}()
			return found
		}
		first := read()
		wait.Receive(t, called)
		committed.Store(7)
		second, third := read(), read()
		synctest.Wait() // both have joined
		close(response)
		if index := <-first; index != 0 {
			t.Errorf("the first read is of index %d", index)
		}
		for _, late := range []<-chan uint64{second, third} {
			if index := <-late; index != 7 {
				t.Errorf("I8: index 7 was acknowledged, and a later read is of index %d", index)
			}
		}
	})
}

// Reads that arrive during an exchange share the next one. The response of the running one may be older than they are
// (I8).
func TestReadNeverJoinsABatchInProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var tasks task.Group
		defer tasks.Close()
		var shared batcher
		var exchanges uint64
		roundTrip := func(context.Context) (uint64, error) {
			exchanges++
			time.Sleep(time.Second)
			return exchanges, nil
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		var readers sync.WaitGroup
		for i, want := range []uint64{1, 2, 2, 3} { // at 0, 0.4, 0.8 and 1.2 seconds
			readers.Go(func() {
				if got, err := shared.join(ctx, &tasks, roundTrip); err != nil || got != want {
					t.Errorf("I8: read %d has the answer of exchange %d, want %d: %v", i, got, want, err)
				}
			})
			synctest.Wait()
			time.Sleep(400 * time.Millisecond)
		}
		wait.Done(t, readers.Wait)
	})
}
