package applier

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"runtime/debug"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/clustertest"
	"github.com/honua-io/honua-gitops/cluster/internal/failure"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func initialised(t *testing.T) *Applier {
	t.Helper()
	a := New(fsm.NewStore(fsm.New()))
	got := a.Apply(clustertest.Entry(t, 1, clustertest.Init())).(Outcome)
	if got.Err != nil || got.Result.Err() != nil {
		t.Fatal(got.Err, got.Result.Err())
	}
	return a
}

func TestHaltedNodeAppliesNothing(t *testing.T) {
	for name, damage := range map[string]func(*raft.Log){
		"a flipped bit": func(l *raft.Log) { l.Data = append([]byte{l.Data[0] ^ 1}, l.Data[1:]...) },
		"no checksum":   func(l *raft.Log) { l.Extensions = nil },
		"not a command": func(l *raft.Log) {
			*l = storage.Seal([]byte("?"))
			l.Index = 2
			l.Term = 1
		},
		"of an unknown kind": func(l *raft.Log) { *l = *clustertest.Entry(t, 2, &pb.Payload{}) },
	} {
		t.Run(name, func(t *testing.T) {
			a := initialised(t)
			before := a.store.State()
			bad := clustertest.Entry(t, 2, clustertest.Poll())
			damage(bad)
			got := a.Apply(bad).(Outcome)
			if fatal, ok := errors.AsType[*fsm.FatalError](got.Err); !ok || fatal.Index != 2 || !errors.Is(got.Err, failure.ErrHalted) {
				t.Fatalf("%v", got.Err)
			}
			select {
			case <-a.halted:
			default:
				t.Error("nobody is told")
			}
			if next := a.Apply(clustertest.Entry(t, 3, clustertest.Poll())).(Outcome); next.Err == nil || a.store.State() != before {
				t.Error("the node went on")
			}
			if _, err := a.Snapshot(); err == nil {
				t.Error("a halted node made a snapshot: it would claim what was not applied")
			}
		})
	}
}

// A batch of entries is published as one new state. Entries with a raft configuration are skipped, and entries after a
// poison entry are not executed (I11).
func TestBatchIsPublishedOnce(t *testing.T) {
	a := initialised(t)
	woken := a.store.Changed()
	poison := clustertest.Entry(t, 5, &pb.Payload{})
	configuration := &raft.Log{Index: 3, Term: 1, Type: raft.LogConfiguration, Data: []byte("raft's own")}
	responses := a.ApplyBatch([]*raft.Log{
		clustertest.Entry(t, 2, clustertest.Poll()), configuration, clustertest.Entry(t, 4, clustertest.Poll()), poison, clustertest.Entry(t, 6, clustertest.Poll()),
	})
	for i, wantErr := range map[int]bool{0: false, 2: false, 3: true, 4: true} {
		if got := responses[i].(Outcome); (got.Err != nil) != wantErr {
			t.Errorf("answer %d: %v", i, got.Err)
		}
	}
	if responses[1] != nil {
		t.Errorf("a configuration was executed: %v", responses[1])
	}
	select {
	case <-woken:
	default:
		t.Error("nobody is woken")
	}
	if index := a.store.State().Index(); index != 4 {
		t.Errorf("the state is that of %d", index)
	}
	for index := uint64(2); index <= 4; index += 2 {
		if _, known := a.hashes.at(index); !known {
			t.Errorf("the hash at %d is not known to peers that ask", index)
		}
	}
	unchanged := a.store.Changed()
	a.ApplyBatch([]*raft.Log{configuration})
	select {
	case <-unchanged:
		t.Error("woken by nothing")
	default:
	}
}

type sink struct {
	bytes.Buffer
	closed, cancelled bool
}

func (*sink) ID() string      { return "sink" }
func (s *sink) Close() error  { s.closed = true; return nil }
func (s *sink) Cancel() error { s.cancelled = true; return nil }

func TestSnapshotExcludesLaterEntries(t *testing.T) {
	a := initialised(t)
	captured, err := a.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	hash := a.store.State().Hash()
	a.Apply(clustertest.Entry(t, 2, clustertest.Poll()))
	var s sink
	if err := captured.Persist(&s); err != nil || !s.closed {
		t.Fatalf("%v, closed: %v", err, s.closed)
	}
	captured.Release()
	b := New(fsm.NewStore(fsm.New()))
	if err := b.Restore(io.NopCloser(&s.Buffer)); err != nil {
		t.Fatal(err)
	}
	if b.store.State().Hash() != hash { // I11
		t.Error("the restored state is another")
	}
	if err := b.Restore(io.NopCloser(strings.NewReader("garbage"))); err == nil || b.store.State().Hash() != hash {
		t.Errorf("garbage was restored: %v", err)
	}
}

type brokenSink struct{ sink }

func (*brokenSink) Write([]byte) (int, error) { return 0, io.ErrShortWrite }

func TestSnapshotOnAFullDisk(t *testing.T) {
	captured, err := initialised(t).Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	s := &brokenSink{}
	if err := captured.Persist(s); err == nil || !s.cancelled {
		t.Errorf("%v, cancelled: %v", err, s.cancelled)
	}
}

func TestPanicHalts(t *testing.T) {
	work := func() (err error) {
		defer recoverFatal(7, &err)
		panic("broken invariant")
	}
	err := work()
	if fatal, ok := errors.AsType[*fsm.FatalError](err); !ok || fatal.Index != 7 || !strings.Contains(fatal.Reason, "broken invariant") {
		t.Errorf("%v", err)
	}
}

// A snapshot of a later format ends the node, because the next attempt would get the same snapshot.
func TestLaterSnapshotHalts(t *testing.T) {
	var later bytes.Buffer
	if err := fsm.WriteSnapshot(&later, fsm.New()); err != nil {
		t.Fatal(err)
	}
	binary.BigEndian.PutUint32(later.Bytes()[8:], 99)
	a := New(fsm.NewStore(fsm.New()))
	if err := a.Restore(io.NopCloser(&later)); !errors.Is(err, fsm.ErrSnapshotFormat) || !errors.Is(err, failure.ErrHalted) {
		t.Fatalf("it says %v", err)
	}
	if a.Err() == nil {
		t.Fatal("it did not halt")
	}
}

// After overlapping restores, the garbage collector has the setting from before the first one.
// I36: the last guard.
func TestOlderSnapshotHalts(t *testing.T) {
	a := initialised(t)
	var older bytes.Buffer
	if err := fsm.WriteSnapshot(&older, a.State()); err != nil {
		t.Fatal(err)
	}
	index := a.State().Index() + 1
	a.Apply(clustertest.Entry(t, index, clustertest.Poll()))
	if err := a.Restore(io.NopCloser(&older)); !errors.Is(err, failure.ErrHalted) || a.State().Index() != index {
		t.Errorf("the state is at index %d, want %d: %v", a.State().Index(), index, err)
	}
}

func TestGarbageCollectionResumesAfterTheLastPause(t *testing.T) {
	const before = 77
	defer debug.SetGCPercent(debug.SetGCPercent(before))
	var p gcPause
	off := func() bool {
		now := debug.SetGCPercent(-1)
		debug.SetGCPercent(now)
		return now == -1
	}
	for step, do := range []func(){p.begin, p.begin, p.end, p.end} {
		do()
		if want := step < 3; off() != want {
			t.Errorf("after step %d collection is off: %t", step, !want)
		}
	}
	if now := debug.SetGCPercent(before); now != before {
		t.Errorf("it is at %d, not %d", now, before)
	}
}
