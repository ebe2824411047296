package backup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/network/objectstore"
	"github.com/honua-io/honua-gitops/test/lib/s3server"
)

// bench makes Savers whose clock and reads the test controls.
type bench struct {
	t       *testing.T
	now     time.Time
	readErr error
	dir     string
	state   *fsm.State
}

func newBench(t *testing.T) *bench {
	return &bench{t: t, state: stateOf(t, labID), now: time.Date(2026, 11, 21, 14, 0, 0, 0, time.UTC), dir: filepath.Join(t.TempDir(), "backups")}
}

func (b *bench) saver(node string, change ...func(*Config)) *Saver {
	b.t.Helper()
	cfg := Config{
		Directory: b.dir, Interval: time.Hour, Keep: 3, ClusterName: "lab", NodeID: node,
		ClusterID: func() string { return labID },
		Read:      func(context.Context) (*fsm.State, error) { return b.state, b.readErr },
		Write:     writeBackup,
		Now:       func() time.Time { return b.now },
		Logger:    slog.New(slog.DiscardHandler),
	}
	for _, f := range change {
		f(&cfg)
	}
	s, err := New(cfg)
	if err != nil {
		b.t.Fatal(err)
	}
	return s
}

func (b *bench) once(s *Saver, want time.Duration) {
	b.t.Helper()
	if wait, err := s.once(b.t.Context()); err != nil || wait != want {
		b.t.Fatalf("the next is due in %s (%v), not %s", wait, err, want)
	}
}

// files returns the names of the backups, the newest first.
func (b *bench) files() []string {
	b.t.Helper()
	found, err := listScheduled(b.t.Context(), objectstore.Directory(b.dir), labID)
	if err != nil {
		b.t.Fatal(err)
	}
	var names []string
	for _, k := range found {
		names = append(names, k.Name)
	}
	return names
}

// A backup is made when the newest one is as old as the interval. It does not matter which node made that one or how
// often processes were restarted.
func TestSavesWhenDue(t *testing.T) {
	b := newBench(t)
	first := b.saver("node1")
	b.once(first, time.Hour)
	b.now = b.now.Add(20 * time.Minute)
	b.once(first, 40*time.Minute)
	b.once(b.saver("node1"), 40*time.Minute) // a restart
	other := b.saver("node2")                // another node with the same directory
	b.once(other, 40*time.Minute)
	if got := b.files(); len(got) != 1 || got[0] != "honua_lab_20261121T140000.000Z_node1_1_lab-id.snap" {
		t.Fatalf("there are %v", got)
	}
	b.now = b.now.Add(3 * time.Hour) // no node was running
	b.once(other, time.Hour)
	b.once(first, time.Hour)
	if got := b.files(); len(got) != 2 || !strings.Contains(got[0], "node2") {
		t.Fatalf("there are %v", got)
	}
	if s := first.Status(); s.Saved != 1 || !s.LastSuccess.Equal(b.now) {
		t.Errorf("%+v", s)
	}
}

// Backups are complete and private. Only the configured number of backups of this cluster is kept, and other files are
// not touched.
func TestKeepsTheNewest(t *testing.T) {
	b := newBench(t)
	s := b.saver("node1")
	b.once(s, time.Hour)
	others := []string{"notes.txt", "honua_lab_2_20200101T000000.000Z_x_1.snap", "honua_lab_by-hand.snap"}
	for _, name := range append(others, ".honua_lab_20200101T000000.000Z_x_1.snap.77.new") {
		if err := os.WriteFile(filepath.Join(b.dir, name), []byte("x"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for range 5 {
		b.now = b.now.Add(time.Hour)
		b.once(s, time.Hour)
	}
	names := b.files()
	if len(names) != 3 || names[0] != "honua_lab_20261121T190000.000Z_node1_1_lab-id.snap" || names[2] != "honua_lab_20261121T170000.000Z_node1_1_lab-id.snap" {
		t.Fatalf("there are %v", names)
	}
	for _, name := range names {
		path := filepath.Join(b.dir, name)
		data, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		state, err := fsm.ReadSnapshot(bytes.NewReader(data))
		if err != nil || state.Hash() != b.state.Hash() {
			t.Errorf("%s: %v", name, err)
		}
		if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("%s: %v, %v", name, info, err)
		}
	}
	all, err := os.ReadDir(b.dir)
	if err != nil || len(all) != 3+len(others)+1 { // and the lock file
		t.Errorf("there are %v, %v", all, err)
	}
	if info, err := os.Stat(b.dir); err != nil || info.Mode().Perm() != 0o700 {
		t.Errorf("the directory: %v, %v", info, err)
	}
}

// A failed attempt is reported, leaves no file behind, and is repeated soon. Existing backups are kept.
func TestFailures(t *testing.T) {
	b := newBench(t)
	s := b.saver("node1")
	b.once(s, time.Hour)
	saved := b.now
	b.now = b.now.Add(time.Hour)
	b.readErr = errors.New("no quorum")
	wait, err := s.once(t.Context())
	if wait != retryAfter || err == nil || !strings.Contains(err.Error(), "no quorum") {
		t.Fatalf("%s, %v", wait, err)
	}
	if st := s.Status(); st.Failed != 1 || st.Err == nil || !st.LastSuccess.Equal(saved) || len(b.files()) != 1 {
		t.Errorf("%+v, %v", st, b.files())
	}
	b.readErr = nil
	b.once(s, time.Hour)
	if st := s.Status(); st.Err != nil || st.Saved != 2 {
		t.Errorf("%+v", st)
	}
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := b.saver("node1", func(c *Config) { c.Directory = filepath.Join(file, "in") }).once(t.Context()); err == nil {
		t.Error("a directory that cannot be is no error")
	}
}

// While one process saves, another one waits, and that does not count as a failure.
func TestTurns(t *testing.T) {
	b := newBench(t)
	unlock, err := lockDirectory(b.dir)
	if err != nil {
		t.Fatal(err)
	}
	s := b.saver("node1")
	b.once(s, busyPause)
	if st := s.Status(); st.Err != nil || st.Failed != 0 || len(b.files()) != 0 {
		t.Errorf("%+v", st)
	}
	unlock()
	b.once(s, time.Hour)
}

// A backup with a time in the future, made while a clock was wrong, does not prevent new backups.
func TestClockThatWasWrong(t *testing.T) {
	b := newBench(t)
	b.now = b.now.Add(1000 * time.Hour)
	b.once(b.saver("node1"), time.Hour)
	b.now = b.now.Add(-999 * time.Hour)
	b.once(b.saver("node1"), time.Hour)
	b.once(b.saver("node1"), time.Hour)
	if got := b.files(); len(got) != 2 {
		t.Errorf("there are %v", got)
	}
}

// Backups that were made while the clock was ahead are deleted before any later one.
func TestFutureBackupsDoNotPushOutNewOnes(t *testing.T) {
	for _, keep := range []int{1, 3} {
		b := newBench(t)
		s := b.saver("node1", func(c *Config) { c.Keep = keep })
		right := b.now
		b.now = b.now.AddDate(0, 0, 90)
		for range keep {
			b.now = b.now.Add(time.Hour)
			b.once(s, time.Hour)
		}
		var want []string
		for i := range keep {
			b.now = right.Add(time.Duration(i) * time.Hour)
			b.once(s, time.Hour)
			want = slices.Insert(want, 0, fmt.Sprintf("honua_lab_20261121T%d0000.000Z_node1_1_lab-id.snap", 14+i))
			if got := b.files(); len(got) != keep || !slices.Equal(got[keep-len(want):], want) {
				t.Fatalf("keep %d: there are %v, which should end with %v", keep, got, want)
			}
		}
	}
}

// Two nodes share a directory, and their cluster clocks differ a little. Whichever looks first, and however often, no
// two backups are dated within one interval.
func TestNodesWithUnequalClocksKeepTheInterval(t *testing.T) {
	for _, skew := range []time.Duration{time.Microsecond, 2 * time.Millisecond, -2 * time.Millisecond, 700 * time.Millisecond, 10 * time.Second} {
		b := newBench(t)
		often := func(c *Config) {
			c.Interval = time.Second
			c.Keep = 100
		}
		savers := []*Saver{b.saver("node1", often), b.saver("node2", often, func(c *Config) { c.Now = func() time.Time { return b.now.Add(skew) } })}
		for step := range 24 {
			for _, i := range []int{step % 2, 1 - step%2} {
				if _, err := savers[i].once(t.Context()); err != nil {
					t.Fatal(err)
				}
			}
			b.now = b.now.Add(333300 * time.Microsecond)
		}
		found, err := listScheduled(b.t.Context(), objectstore.Directory(b.dir), labID)
		if err != nil || len(found) < 6 {
			t.Fatalf("skew %s: there are %v: %v", skew, b.files(), err)
		}
		for i, older := range found[1:] {
			if found[i].Time.Sub(older.Time) < time.Second {
				t.Errorf("skew %s: %s follows %s", skew, found[i].Name, older.Name)
			}
		}
	}
}

// A node that starts with a wrong clock learns the time while it waits for a leader. Its peer's backup is then fresh.
func TestClockThatIsSetDuringReadSavesNothing(t *testing.T) {
	for _, wrong := range []time.Duration{24 * time.Hour, -24 * time.Hour} {
		b := newBench(t)
		b.once(b.saver("node1"), time.Hour)
		s := b.saver("node2", func(c *Config) {
			c.Now = func() time.Time { return b.now.Add(wrong) }
			c.Read = func(context.Context) (*fsm.State, error) {
				wrong = 0
				return b.state, nil
			}
		})
		b.once(s, busyPause)
		b.once(s, time.Hour)
		if got := b.files(); len(got) != 1 || s.Status().Failed != 0 {
			t.Errorf("there are %v, and the status is %+v", got, s.Status())
		}
	}
}

func TestRunEndsWithItsContext(t *testing.T) {
	b := newBench(t)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := b.saver("node1").Run(ctx); err != nil {
		t.Fatal(err)
	}
}

func TestConfigIsChecked(t *testing.T) {
	for field, change := range map[string]func(*Config){
		"Directory": func(c *Config) { c.Directory = "" }, "Interval": func(c *Config) { c.Interval = time.Millisecond },
		"Keep": func(c *Config) { c.Keep = 0 }, "NodeID": func(c *Config) { c.NodeID = "" },
	} {
		cfg := newBench(t).saver("node1").cfg
		change(&cfg)
		if _, err := New(cfg); !errors.Is(err, errConfig) || !strings.Contains(err.Error(), field) {
			t.Errorf("%s: %v", field, err)
		}
	}
}

func TestFirstBackupWaitsForTheFirstDeployment(t *testing.T) {
	b := newBench(t)
	empty := true
	s := b.saver("node1", func(c *Config) { c.Postpone = func() bool { return empty } })
	b.once(s, time.Second)
	if files := b.files(); len(files) != 0 || s.Status().Failed != 0 {
		t.Fatalf("before the first deployment: %v, %+v", files, s.Status())
	}
	empty = false
	b.once(s, time.Hour)
	if files := b.files(); len(files) != 1 {
		t.Errorf("there are %v, want one backup", files)
	}
}

func TestRebuiltClusterLeavesTheBackupsOfItsPredecessor(t *testing.T) {
	b := newBench(t)
	lost := b.saver("node1")
	for range 3 {
		b.once(lost, time.Hour)
		b.now = b.now.Add(time.Hour)
	}
	want := b.files()

	b.state = stateOf(t, "rebuilt")
	rebuilt := b.saver("node1", func(c *Config) { c.ClusterID = func() string { return "rebuilt" } })
	for range 4 {
		b.once(rebuilt, time.Hour)
		b.now = b.now.Add(time.Hour)
	}
	if got := b.files(); !slices.Equal(got, want) {
		t.Errorf("there are %v, want %v", got, want)
	}
	if status := rebuilt.Status(); status.Saved != 4 || status.Kept != 3 {
		t.Errorf("the status is %+v", status)
	}
}

// Earlier releases did not put the cluster's id into the name.
func TestBackupsOfEarlierReleasesCountByTheirHeader(t *testing.T) {
	b := newBench(t)
	own := "honua_lab_20261121T133000.000Z_node_1_7.snap"
	foreign := "honua_lab_20261121T135900.000Z_node1_7.snap"
	unreadable := "honua_lab_20261121T135901.000Z_node1_7.snap"
	directory := objectstore.Directory(b.dir)
	if err := os.MkdirAll(b.dir, 0o700); err != nil {
		t.Fatal(err)
	}
	store(t, directory, own, backupOf(t, b.state))
	store(t, directory, foreign, backupOf(t, stateOf(t, "other")))
	store(t, directory, unreadable, []byte("x"))
	s := b.saver("node1", func(c *Config) { c.Keep = 1 })
	b.once(s, 30*time.Minute)
	b.now = b.now.Add(time.Hour)
	b.once(s, time.Hour)
	want := []string{foreign, unreadable, "honua_lab_20261121T150000.000Z_node1_1_lab-id.snap"}
	if got := namesIn(t, directory); !slices.Equal(got, want) {
		t.Errorf("there are %q, want %q", got, want)
	}
}

func TestIncompleteBackupIsAFailureAndDisplacesOnlyItsLike(t *testing.T) {
	b := newBench(t)
	s := b.saver("node1", func(c *Config) { c.Keep = 1 })
	b.once(s, time.Hour)
	complete := b.files()[0]
	savedAt := b.now
	b.state = stateWithLostFile(t, labID)
	for _, step := range []struct {
		after time.Duration
		dated string
	}{{time.Hour, "T1500"}, {time.Minute, "T1500"}, {time.Hour, "T1601"}} {
		b.now = b.now.Add(step.after)
		if _, err := s.once(t.Context()); !errors.Is(err, errIncomplete) {
			t.Errorf("the attempt returns %v", err)
		}
		got := b.files()
		if len(got) != 2 || got[1] != complete || !strings.Contains(got[0], step.dated) || !strings.HasSuffix(got[0], ".snap.incomplete") {
			t.Fatalf("there are %q", got)
		}
	}
	if status := s.Status(); !status.LastSuccess.Equal(savedAt) || status.Saved != 1 || status.Failed != 3 || status.Kept != 1 {
		t.Errorf("the status is %+v", status)
	}

	b.state = stateOf(t, labID) // the file is back
	b.now = b.now.Add(time.Minute)
	b.once(s, time.Hour)
	if got := b.files(); !slices.Equal(got, []string{"honua_lab_20261121T160200.000Z_node1_1_lab-id.snap"}) {
		t.Errorf("there are %q", got)
	}
}

func TestOnlyTheLeaderUploadsAndEveryVoterReportsTheBucket(t *testing.T) {
	b := newBench(t)
	server := s3server.New(t)
	leader := "node1"
	savers := map[string]*Saver{}
	for _, node := range []string{"node1", "node2"} {
		savers[node] = b.saver(node, func(c *Config) {
			c.Directory = ""
			c.Bucket = server.Open(t, "prod")
			c.Leads = func() bool { return leader == node }
			c.Keep = 1
		})
	}
	b.once(savers["node2"], retryAfter)
	b.once(savers["node1"], time.Hour)
	leader = "node2"
	b.once(savers["node2"], time.Hour)
	if status := savers["node2"].Status(); status.Saved != 0 || !status.LastSuccess.Equal(b.now) || status.Location != "s3://gis-backups/prod/" {
		t.Errorf("the status is %+v", status)
	}
	b.now = b.now.Add(time.Hour)
	b.once(savers["node1"], retryAfter)
	b.once(savers["node2"], time.Hour)
	if got := namesIn(t, server.Open(t, "prod")); !slices.Equal(got, []string{"honua_lab_20261121T150000.000Z_node2_1_lab-id.snap"}) {
		t.Errorf("there are %q", got)
	}
}

// The state of a restarted node is empty until it has applied the log, which needs a leader.
func TestRestartedNodeReportsAndThenSavesADueBackup(t *testing.T) {
	b := newBench(t)
	b.once(b.saver("node1"), time.Hour)
	b.now = b.now.Add(time.Hour)

	applied := false
	b.readErr = errors.New("no leader")
	s := b.saver("node1", func(c *Config) {
		c.Postpone = func() bool { return !applied }
		c.Read = func(context.Context) (*fsm.State, error) {
			applied = b.readErr == nil
			return b.state, b.readErr
		}
	})
	if _, err := s.once(t.Context()); !errors.Is(err, b.readErr) {
		t.Errorf("without a leader, the attempt returns %v", err)
	}
	b.readErr = nil
	b.once(s, time.Hour)
	if files := b.files(); len(files) != 2 {
		t.Errorf("there are %v, want two backups", files)
	}
}

func TestFailedCleanupSaysThatTheBackupWasSaved(t *testing.T) {
	b := newBench(t)
	leftover := filepath.Join(b.dir, "."+scheduledName("lab", labID, "node1", b.now, 0)+".77.new")
	if err := os.MkdirAll(filepath.Join(leftover, "content"), 0o700); err != nil { // os.Remove refuses it
		t.Fatal(err)
	}
	_, err := b.saver("node1").once(t.Context())
	if err == nil || !strings.HasPrefix(err.Error(), "the backup was saved, but") || len(b.files()) != 1 {
		t.Errorf("got %v, and the backups %q", err, b.files())
	}
}
