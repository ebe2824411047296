package storage

import (
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// slowStore takes a second for each batch of entries, and then returns err.
type slowStore struct {
	*raft.InmemStore
	err error
}

func (s *slowStore) StoreLogs(entries []*raft.Log) error {
	time.Sleep(time.Second)
	if s.err != nil {
		return s.err
	}
	return s.InmemStore.StoreLogs(entries)
}

func leaderDisk(t *testing.T, store *slowStore) *Disk {
	t.Helper()
	votes, err := openLogFile(t.TempDir() + "/" + LogFile)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = votes.Close() })
	d, err := OpenWith(store, votes, t.TempDir(), slog.New(slog.DiscardHandler), nil)
	if err != nil {
		t.Fatal(err)
	}
	d.Replicates = func() bool { return true }
	return d
}

func noop(index uint64) *raft.Log { return &raft.Log{Index: index, Term: 1, Type: raft.LogNoop} }

// I3: nothing that relies on an entry happens before it is durable.
func TestBackgroundWriteEndsBeforeAnythingReliesOnIt(t *testing.T) {
	for name, next := range map[string]func(*Disk) error{
		"a commit":       func(d *Disk) error { return d.AwaitStored(1, nil) },
		"a term":         func(d *Disk) error { return d.Votes.SetUint64([]byte(currentTermKey), 2) },
		"a vote":         func(d *Disk) error { return d.Votes.Set([]byte(candidateKey), []byte("b")) },
		"a truncation":   func(d *Disk) error { return d.Log.DeleteRange(2, 2) },
		"the next batch": func(d *Disk) error { return d.Log.StoreLog(noop(2)) },
	} {
		for _, failure := range []error{nil, errors.New("input/output error")} {
			synctest.Test(t, func(t *testing.T) {
				store := &slowStore{InmemStore: raft.NewInmemStore(), err: failure}
				d := leaderDisk(t, store)
				defer d.Flush()
				if err := d.Log.StoreLog(noop(1)); err != nil {
					t.Fatal(err)
				}
				err := next(d)
				durable, _ := store.LastIndex()
				if (err == nil) != (failure == nil) || (err == nil && durable != 1) {
					t.Errorf("%s: %v, with %d entries on disk; want %v", name, err, durable, failure)
				}
			})
		}
	}
}

func TestEntryIsReadableWhileItIsWritten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := leaderDisk(t, &slowStore{InmemStore: raft.NewInmemStore()})
		defer d.Flush()
		start := time.Now()
		var entry raft.Log
		err := errors.Join(d.Log.StoreLogs([]*raft.Log{noop(5), noop(6)}), d.background.GetLog(6, &entry), d.AwaitStored(4, nil))
		first, _ := d.Log.FirstIndex()
		last, _ := d.Log.LastIndex()
		if err != nil || entry.Index != 6 || first != 5 || last != 6 || time.Since(start) > 0 {
			t.Errorf("entry %d of %d to %d after %s: %v", entry.Index, first, last, time.Since(start), err)
		}
	})
}

// I3: where the leader's copy alone may be a majority, it is durable before raft counts it.
func TestWritesThatMayCommitAloneAreNotInTheBackground(t *testing.T) {
	for name, c := range map[string]struct {
		replicates bool
		kind       raft.LogType
	}{"the only voter, or a follower": {false, raft.LogNoop}, "a configuration": {true, raft.LogConfiguration}} {
		synctest.Test(t, func(t *testing.T) {
			store := &slowStore{InmemStore: raft.NewInmemStore()}
			d := leaderDisk(t, store)
			d.Replicates = func() bool { return c.replicates }
			err := d.Log.StoreLog(&raft.Log{Index: 1, Term: 1, Type: c.kind})
			if durable, _ := store.LastIndex(); err != nil || durable != 1 {
				t.Errorf("%s: %d entries are on disk: %v", name, durable, err)
			}
		})
	}
}
