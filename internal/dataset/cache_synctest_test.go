package dataset

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/scheduler"
)

func TestPruneKeepsWhatIsNeeded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t)
		previous := l.commit(pointsFile(1))
		forgotten := l.commit(pointsFile(2))
		served := l.commit(pointsFile(3))
		planned := l.commit(pointsFile(4))
		replaced := l.commit(pointsFile(5))
		earlier := l.start(Config{})
		c := l.start(Config{})
		l.must(errors.Join(earlier.Import(t.Context(), previous, nil), earlier.Import(t.Context(), forgotten, nil), c.Import(t.Context(), planned, nil), c.Import(t.Context(), replaced, nil)))
		l.must(os.WriteFile(filepath.Join(l.indexes, previous.Key()+".1"+temporaryEnding), nil, 0o600))
		x := l.open(c, served)
		l.must(c.Prune(keep(previous, replaced), nil))
		l.expectOnDisk(previous, served, planned, replaced)
		l.must(c.Prune(keep(previous), nil))
		l.expectOnDisk(previous, served, planned)
		time.Sleep(grace)
		l.must(c.Prune(keep(previous), nil))
		l.expectOnDisk(previous, served)
		if x.Revoked() {
			t.Error("the served index is revoked")
		}
	})
}

func TestRemovalReachesEveryIndex(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t)
		secret := pointsFile(1)
		served := l.commit(secret)
		unopened := l.commit(pointsFile(2), secret)
		waiting := l.commit(pointsFile(large), secret)
		other := l.commit(pointsFile(2))
		l.must(l.start(Config{}).Import(t.Context(), unopened, nil))
		c := l.start(Config{})
		deleted := l.open(c, served)
		l.must(os.Remove(deleted.Path()))
		rebuilt := l.open(c, served)
		innocent := l.open(c, other)
		defer l.occupy(c.Jobs())()
		outcome := make(chan error, 1)
		go func() { outcome <- c.Import(t.Context(), waiting, nil) }()
		synctest.Wait()
		l.must(c.Prune(keep(served, unopened, waiting), func(hash string) bool { return hash == served.Files[0].SHA256 }))
		if err := <-outcome; !errors.Is(err, errRemoved) || !deleted.Revoked() || !rebuilt.Revoked() || innocent.Revoked() {
			t.Errorf("%v; revoked: %t, %t, %t", err, deleted.Revoked(), rebuilt.Revoked(), innocent.Revoked())
		}
		if err := c.Import(t.Context(), unopened, nil); !errors.Is(err, errRemoved) {
			t.Errorf("an import that begins later: %v", err)
		}
		l.expectOnDisk(other)
	})
}

// An import waits for a slot, unless it is tiny. A caller that gives up takes no other with it.
func TestImportsWaitForTheScheduler(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t)
		c := l.start(Config{})
		heavy := l.commit(pointsFile(large))
		small := l.commit(pointsFile(1))
		release := l.occupy(c.Jobs())
		impatient, cancel := context.WithCancel(t.Context())
		outcomes := make(chan error, 2)
		for _, ctx := range []context.Context{impatient, t.Context()} {
			go func() { outcomes <- c.Import(ctx, heavy, nil) }()
			synctest.Wait()
		}
		l.open(c, small)
		l.expectOnDisk(small)
		cancel()
		if !errors.Is(<-outcomes, context.Canceled) {
			t.Error("the first caller was not cancelled")
		}
		release()
		l.must(<-outcomes)
		l.expectOnDisk(small, heavy)
	})
}

func TestRemovalSparesTheSameFileInTheDataDirectory(t *testing.T) {
	l := newLab(t)
	c := l.start(Config{})
	committed := l.commit(pointsFile(1))
	moved := Spec{Type: committed.Type, Files: committed.Files}
	gone := l.open(c, committed)
	served := l.open(c, moved)
	l.must(c.Prune(nil, func(string) bool { return true }))
	l.expectOnDisk(moved)
	if !gone.Revoked() || served.Revoked() {
		t.Errorf("revoked: %t, %t", gone.Revoked(), served.Revoked())
	}
}

// occupy takes the slots that a requester without an environment can get, until release is called.
func (l *lab) occupy(jobs *scheduler.Scheduler) (release func()) {
	released := make(chan struct{})
	for _, class := range []scheduler.Class{scheduler.Bulk, scheduler.Small} {
		go func() {
			_ = jobs.Run(l.Context(), &scheduler.Job{Class: class}, func(ctx context.Context) error {
				select {
				case <-released:
				case <-ctx.Done():
				}
				return nil
			})
		}()
	}
	synctest.Wait()
	return func() { close(released) }
}

// I22: a rollback needs a file whose import is queued for something less urgent.
func TestCallerThatWaitsForAnImportLendsItsPriorityAndSeesItsProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t)
		c := l.start(Config{Jobs: scheduler.New(scheduler.Config{BulkSlots: 1})})
		spec := l.commit(pointsFile(large))
		defer l.occupy(c.Jobs())()
		outcomes := make(chan error, 2)
		var reports atomic.Int64
		staging := scheduler.Requester{Priority: scheduler.Staging, OnProgress: func(scheduler.Progress) { reports.Add(1) }}
		for _, requester := range []scheduler.Requester{{}, staging} {
			go func() { outcomes <- c.Import(scheduler.WithRequester(t.Context(), requester), spec, nil) }()
			synctest.Wait()
		}
		time.Sleep(10 * time.Second)
		if len(outcomes) > 0 || reports.Load() < 9 {
			t.Fatalf("%d imports ended, and the second caller got %d reports", len(outcomes), reports.Load())
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		l.must(c.Import(scheduler.WithRequester(ctx, scheduler.Requester{Priority: scheduler.Rollback}), spec, nil))
		l.must(errors.Join(<-outcomes, <-outcomes))
	})
}
