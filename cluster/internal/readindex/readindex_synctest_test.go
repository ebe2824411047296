package readindex

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
	"github.com/honua-io/honua-gitops/cluster/internal/raftgroup"
	"github.com/honua-io/honua-gitops/cluster/internal/task"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// I8.
func TestReadWithoutALeaderFailsAtOnce(t *testing.T) {
	resolver := New(Config{
		Group: raftgroup.New(raftgroup.Config{Self: "a"}),
		Tasks: new(task.Group),
		Fetch: func(context.Context) (uint64, error) { return 7, nil },
	})
	if index, err := resolver.Index(t.Context()); !errors.Is(err, failure.ErrNoLeader) {
		t.Errorf("index %d, error %v; want ErrNoLeader", index, err)
	}
}

// kinds is a log that only has the types of its entries, beginning with index 1.
type kinds []raft.LogType

const gap raft.LogType = 255

func (k kinds) GetLog(index uint64, log *raft.Log) error {
	if index == 0 || index > uint64(len(k)) || k[index-1] == gap {
		return raft.ErrLogNotFound
	}
	log.Type = k[index-1]
	return nil
}

func TestScanFindsTheNewestCommittedCommand(t *testing.T) {
	const (
		command = raft.LogCommand
		other   = raft.LogNoop
	)
	for _, test := range []struct {
		name            string
		log             kinds
		applied, commit uint64
		want            uint64
	}{
		{"a command is the last", kinds{other, command}, 0, 2, 2},
		{"raft's own follow", kinds{other, command, other, other}, 0, 4, 2},
		{"all are applied", kinds{other, command, command, other}, 3, 4, 3},
		{"no command at all", kinds{other, other}, 0, 2, 0},
		{"compacted before it was looked at", kinds{gap, gap, gap, other}, 3, 4, 3},
		{"not all is committed", kinds{command, command, command}, 0, 2, 2},
	} {
		var scan commandScan
		for pass := range 2 { // the second pass uses remembered results
			got, err := scan.last(test.log, test.applied, test.commit)
			if err != nil || got != test.want {
				t.Errorf("%s, pass %d: %d, %v; want %d", test.name, pass, got, err, test.want)
			}
		}
	}
}
func (kinds) FirstIndex() (uint64, error)      { return 1, nil }
func (k kinds) LastIndex() (uint64, error)     { return uint64(len(k)), nil }
func (kinds) StoreLog(*raft.Log) error         { return errors.ErrUnsupported }
func (kinds) StoreLogs([]*raft.Log) error      { return errors.ErrUnsupported }
func (kinds) DeleteRange(uint64, uint64) error { return errors.ErrUnsupported }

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
		called := make(chan struct{})
		response := make(chan struct{})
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
		second := read()
		third := read()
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
