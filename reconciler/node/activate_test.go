package node

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/durable"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/prototest"
)

// counting is a disk that counts the syncs of the journal, and fails the one whose number is refused.
type counting struct {
	durable.Disk
	syncs, refused int
}

var errNoSpace = errors.New("no space left on device")

func (c *counting) OpenFile(name string, flag int, mode os.FileMode) (durable.File, error) {
	file, err := c.Disk.OpenFile(name, flag, mode)
	if err != nil || filepath.Base(name) != "journal.jsonl" {
		return file, err
	}
	return &countedJournal{file, c}, nil
}

type countedJournal struct {
	durable.File
	disk *counting
}

func (j *countedJournal) Sync() error {
	j.disk.syncs++
	if j.disk.syncs == j.disk.refused {
		return errNoSpace
	}
	return j.File.Sync()
}

// severalActivated returns a lab in which some environments wait to be activated.
func severalActivated(t *testing.T, count int) (*lab, *counting) {
	t.Helper()
	var names []string
	for i := range count {
		names = append(names, fmt.Sprintf("env-%03d", i))
	}
	l := newLabOf(t, names...)
	disk := &counting{}
	l.disk = disk
	for _, name := range names {
		l.focus = name
		l.begin("points.geojson", "cities")
		l.activate()
	}
	return l, disk
}

// If a commit changes many environments, their activations share a few syncs of the disk. Each still has its Intent on
// disk before it is served, and its Active after that (I2). After a restart one sync is enough for each batch.
func TestManyEnvironmentsShareTheirWaits(t *testing.T) {
	const count = activationBatch + 6
	l, disk := severalActivated(t, count)
	n := l.open()
	if behind, err := n.CatchUp(t.Context(), l.store.State()); behind || err != nil {
		t.Fatal(behind, err)
	}
	if disk.syncs != 4 {
		t.Errorf("%d syncs of the journal for %d environments, not 4", disk.syncs, count)
	}
	var want []string
	for _, size := range []int{activationBatch, count - activationBatch} {
		want = append(want, slices.Repeat([]string{"Intent 1"}, size)...)
		want = append(want, slices.Repeat([]string{"Active 1"}, size)...)
	}
	wantPhases(t, l, want...)
	if served := n.Serves(); len(served) != count || slices.ContainsFunc(served, func(s Serving) bool { return s.Problem != "" }) {
		t.Errorf("%+v", served)
	}
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}
	disk.syncs = 0
	n = l.open()
	defer func() { _ = n.Close() }()
	if served := n.Serves(); len(served) != count || disk.syncs != 2 {
		t.Errorf("after a restart: %d served, %d syncs", len(served), disk.syncs)
	}
}

// A journal that cannot be written ends the node: before anything is served if the first sync fails, and after it if
// the second one does. The next process resumes what is on disk.
func TestJournalThatFailsUnderMany(t *testing.T) {
	for refused, recovered := range map[int]bool{1: true, 2: false} {
		t.Run(fmt.Sprint(refused), func(t *testing.T) {
			l, disk := severalActivated(t, 3)
			disk.refused = refused
			n := l.open()
			if _, err := n.CatchUp(t.Context(), l.store.State()); !errors.Is(err, errJournal) || !errors.Is(err, errNoSpace) {
				t.Fatalf("the node goes on: %v", err)
			}
			if _, _, serves := l.registry.Current("env-000"); serves == (refused == 1) {
				t.Errorf("sync %d fails; served: %v", refused, serves)
			}
			if served := n.Serves(); len(served) > 0 {
				t.Errorf("it reports %+v", served)
			}
			_ = n.Close()
			n = l.open()
			defer func() { _ = n.Close() }()
			if served := n.Serves(); len(served) != 3 {
				t.Errorf("the next process serves %+v", served)
			}
			phases := l.phases()
			want := "Resumed 1"
			if recovered {
				want += " recovered"
			}
			if got := phases[len(phases)-1]; got != want {
				t.Errorf("the journal ends with %q, not %q", got, want)
			}
		})
	}
}

// A state from before a staging began does not make the node drop that staging.
func TestAnOldStateDropsNoNewStaging(t *testing.T) {
	l := newLab(t)
	n := l.open()
	defer func() { _ = n.Close() }()
	before := l.store.State()
	l.begin("points.geojson", "cities")
	response, err := n.Stage(t.Context(), l.question())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := n.CatchUp(t.Context(), before); err != nil {
		t.Fatal(err)
	}
	if again, err := n.Stage(t.Context(), l.question()); err != nil || again != response {
		t.Errorf("asked again, it staged anew: %v, %v", again, err)
	}
}

// fullDisk is a disk that takes no new files from some moment on.
type fullDisk struct {
	durable.Disk
	full bool
}

func (d *fullDisk) CreateTemp(directory, pattern string) (string, durable.File, error) {
	if d.full {
		return "", nil, syscall.ENOSPC
	}
	return d.Disk.CreateTemp(directory, pattern)
}

// A node that cannot store what it has to activate must stop, and not continue with the next environment.
func TestActivationOnAFullDisk(t *testing.T) {
	l := newLab(t)
	disk := &fullDisk{}
	l.disk = disk
	n := l.open()
	defer func() { _ = n.Close() }()
	l.begin("points.geojson", "cities")
	l.activate()
	disk.full = true
	if _, err := n.CatchUp(t.Context(), l.store.State()); !errors.Is(err, errDisk) || !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("it goes on: %v", err)
	}
}

func TestJournalSaysWhatWasActivatedAndWhen(t *testing.T) {
	l := newLab(t)
	l.alter = func(c *Config) { c.Now = func() time.Time { return time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC) } }
	n := l.open()
	defer n.Close()
	l.begin("points.geojson", "cities")
	l.activate()
	l.catchUp(n)
	active := l.environment().Active
	journal, err := os.ReadFile(filepath.Join(l.dir, "node", "journal.jsonl"))
	if err != nil || len(journal) == 0 {
		t.Fatal(err)
	}
	for line := range bytes.Lines(journal) {
		e, err := ParseEntry(line)
		if err != nil || !strings.HasPrefix(e.Time, "2026-01-02T03:04:05") || e.Term != 1 || e.Deployment != active.DeploymentID || e.Commit != "b" {
			t.Errorf("%+v, %v", e, err)
		}
	}
	want := Serving{Environment: labEnvironment, ActivationIndex: 1, DeploymentID: active.DeploymentID, Commit: "b", Digest: active.Digest, Epoch: active.Epoch}
	if got := n.Serves(); !slices.Equal(got, []Serving{want}) {
		t.Errorf("%+v", got)
	}
}

func TestVersionThatCannotBeBuiltLeavesTheNodeBehind(t *testing.T) {
	l := newLab(t)
	n := l.open()
	defer n.Close()
	for i, served := range []int{0, 1} {
		l.beginRecorded(l.recordFiles("{}", fmt.Sprint("no JSON ", i)))
		l.activate()
		l.finish()
		if behind, err := n.CatchUp(t.Context(), l.store.State()); !behind || err != nil || len(n.Serves()) != served || (served > 0 && n.Serves()[0].Problem == "") {
			t.Fatalf("behind: %t, %v, %+v", behind, err, n.Serves())
		}
		if served > 0 {
			got, _ := n.InspectDrift(t.Context(), &pb.InspectDriftRequest{Environment: labEnvironment})
			prototest.Has(t, got, `findings { kind: "catalog" object: %q message: %q }`, labEnvironment, n.Serves()[0].Problem)
		}
		l.begin("points.geojson", fmt.Sprint("cities", i))
		l.activate()
		l.finish()
		l.catchUp(n)
	}
}
