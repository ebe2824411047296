package backup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/network/objectstore"
	"github.com/honua-io/honua-gitops/internal/platform/diskspace"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/s3server"
)

var errInjected = errors.New("an injected fault")

// faultyStore fails one operation of a job, or all from that one on, as if the process had been killed there.
type faultyStore struct {
	Store

	// left counts the operations before the fault.
	left int
	// killed makes the fault last. applied means that the operation takes effect, and only its response is lost.
	killed, applied bool
	// stored is called for each file that was stored.
	stored func(name string)
}

func (f *faultyStore) do(operation func() error) error {
	f.left--
	switch {
	case f.left == -1 && f.applied:
		return errors.Join(operation(), errInjected)
	case f.left == -1 || (f.left < 0 && f.killed):
		return errInjected
	}
	return operation()
}

func (f *faultyStore) List(ctx context.Context) (objects []objectstore.Object, err error) {
	err = f.do(func() (err error) {
		objects, err = f.Store.List(ctx)
		return err
	})
	return objects, err
}

func (f *faultyStore) Open(ctx context.Context, name string) (io.ReadCloser, error) {
	if err := f.do(func() error { return nil }); err != nil {
		return nil, err
	}
	return f.Store.Open(ctx, name)
}

func (f *faultyStore) Put(ctx context.Context, name string, write func(io.Writer) error) error {
	return f.do(func() error {
		err := f.Store.Put(ctx, name, write)
		if err == nil {
			f.stored(name)
		}
		return err
	})
}

func (f *faultyStore) Remove(ctx context.Context, name string) error {
	return f.do(func() error { return f.Store.Remove(ctx, name) })
}

// job is one run of a schedule or of a nightly command. The model predicts its result without reading file names.
type job struct {
	cluster          string
	manual, complete bool
}

// model has what must be in a store that several clusters with the same name share.
type model struct {
	t     *testing.T
	store Store
	now   time.Time
	// writers has the job that stored each file, and contents its whole backup.
	writers  map[string]job
	contents map[string][]byte
	// newest has the file of the last complete backup of each job.
	newest map[job]string
}

// Whatever fails, and wherever a job is killed, each cluster keeps its newest complete backup. A job never touches the files of
// another cluster, and an incomplete backup displaces no complete one.
func TestNewestCompleteBackupOfEachClusterSurvives(t *testing.T) {
	// Each cluster has a later state at each step, and one with a lost file.
	const steps = 12
	states := map[string][]*fsm.State{}
	lost := map[string]*fsm.State{}
	for _, id := range []string{"first", "second"} {
		lost[id] = stateWithLostFile(t, id)
		var commands []*pb.Payload
		for step := range steps {
			node := fmt.Sprint("n", step)
			commands = append(commands, &pb.Payload{Command: &pb.Payload_RegisterNode{RegisterNode: &pb.RegisterNode{NodeId: node, Incarnation: node}}})
			states[id] = append(states[id], stateOf(t, id, commands...))
		}
	}
	server := s3server.New(t)
	runs := 0
	rapid.Check(t, func(r *rapid.T) {
		runs++
		m := &model{t: t, now: newBench(t).now, writers: map[string]job{}, contents: map[string][]byte{}, newest: map[job]string{}}
		m.store = objectstore.Directory(t.TempDir())
		if rapid.IntRange(0, 9).Draw(r, "store") == 5 { // uploads are slower
			m.store = server.Open(t, fmt.Sprint("run", runs))
		}
		for step := range steps {
			j := job{
				cluster: rapid.SampledFrom([]string{"first", "second"}).Draw(r, "cluster"),
				manual:  rapid.IntRange(0, 2).Draw(r, "manual") == 2, complete: rapid.IntRange(0, 2).Draw(r, "lost") < 2,
			}
			state := states[j.cluster][step]
			if !j.complete {
				state = lost[j.cluster]
			}
			m.run(r, j, state)
		}
	})
}

func (m *model) run(r *rapid.T, j job, state *fsm.State) {
	content := backupOf(m.t, state)
	m.now = m.now.Add(rapid.SampledFrom([]time.Duration{time.Hour, 2 * time.Hour, time.Minute, -5*time.Hour - time.Second}).Draw(r, "time"))
	faulty := &faultyStore{
		Store: m.store, left: 10 - rapid.IntRange(0, 10).Draw(r, "fault"), killed: rapid.Bool().Draw(r, "killed"), applied: rapid.Bool().Draw(r, "applied"),
	}
	faulty.stored = func(name string) {
		if earlier, taken := m.writers[name]; taken && earlier != j {
			r.Fatalf("%+v replaced %s of %+v", j, name, earlier)
		}
		m.writers[name] = j
		m.contents[name] = content
		if j.complete {
			m.newest[j] = name
		}
	}
	write := writing(content)
	if rapid.IntRange(0, 5).Draw(r, "cut") == 5 {
		write = writing(content[:len(content)/2])
	}

	before := namesIn(m.t, m.store)
	if j.manual { // both clusters use the same name
		_, _ = Save(m.t.Context(), faulty, "nightly.snap", write)
	} else {
		m.runSchedule(r, j, state, faulty, write)
	}
	m.check(r, j, before)
}

func (m *model) runSchedule(r *rapid.T, j job, state *fsm.State, faulty Store, write func(io.Writer) error) {
	cfg := Config{
		Interval: time.Hour, Keep: rapid.IntRange(1, 4).Draw(r, "keep"), ClusterName: "honua", NodeID: "node1",
		ClusterID: func() string { return j.cluster }, Leads: func() bool { return true },
		Read:  func(context.Context) (*fsm.State, error) { return state, nil },
		Write: func(_ context.Context, w io.Writer, _ *fsm.State) error { return write(w) },
		Now:   func() time.Time { return m.now }, Logger: slog.New(slog.DiscardHandler),
	}
	switch in := m.store.(type) {
	case *objectstore.Bucket:
		cfg.Bucket = in
	case objectstore.Directory:
		cfg.Directory = string(in)
		// A process that was killed while it wrote has left this.
		leftover := in.Path("." + scheduledName("honua", j.cluster, "node2", m.now, 1) + ".1.new")
		if err := os.WriteFile(leftover, []byte("HONUASNP"), 0o600); err != nil {
			r.Fatal(err)
		}
	}
	s := newSaver(cfg)
	s.store = faulty
	free := rapid.SampledFrom([]uint64{1 << 20, 15 << 10, 0}).Draw(r, "free")
	s.statfs = func() (diskspace.Space, error) { return diskspace.Space{Size: 100 << 10, Free: free}, nil }
	_, _ = s.once(m.t.Context())
}

func (m *model) check(r *rapid.T, j job, before []string) {
	after := namesIn(m.t, m.store)
	for _, name := range before {
		writer := m.writers[name]
		mayDelete := writer.cluster == j.cluster && writer.manual == j.manual && (j.complete || !writer.complete)
		if !slices.Contains(after, name) && !mayDelete {
			r.Fatalf("%+v deleted %s of %+v", j, name, writer)
		}
		if !slices.Contains(after, name) {
			delete(m.writers, name)
		}
	}
	for writer, name := range m.newest {
		if !slices.Contains(after, name) {
			r.Fatalf("after %+v, %s of %+v is gone: %q", j, name, writer, after)
		}
	}
	for _, name := range after {
		writer := m.writers[name]
		if !bytes.Equal(contentOf(m.t, m.store, name), m.contents[name]) || strings.HasSuffix(name, ".snap") != writer.complete {
			r.Fatalf("%s is not the backup of %+v", name, writer)
		}
	}
}
