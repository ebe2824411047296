package dataset

import (
	"context"
	"errors"
	"os"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/scheduler"
)

func TestImportOutlivesItsCallersWhileItIsWanted(t *testing.T) {
	for _, staysWanted := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			l := newLab(t)
			var wanted atomic.Bool
			wanted.Store(true)
			jobs := scheduler.New(scheduler.Config{BulkSlots: 1})
			c := l.start(Config{Jobs: jobs, Wanted: func(Spec) bool { return wanted.Load() }})
			spec := l.commit(pointsFile(large))
			release := l.occupy(c.Jobs())
			for range 11 {
				ctx, cancel := context.WithTimeout(t.Context(), 12*time.Second)
				err := c.Import(ctx, spec, func(int64) { t.Error("a caller got progress after it gave up") })
				cancel()
				if !errors.Is(err, context.DeadlineExceeded) {
					t.Fatal(err)
				}
			}
			wanted.Store(staysWanted)
			time.Sleep(time.Minute)
			release()
			synctest.Wait()
			if starts := l.reads.Load(); starts != 1 {
				t.Errorf("the import started %d times", starts)
			}
			if staysWanted {
				l.expectOnDisk(spec)
			} else {
				l.expectOnDisk()
			}
		})
	}
}

func TestImportBacksOffDuringAShortage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t)
		l.must(os.WriteFile(l.indexes, nil, 0o600))
		c := l.start(Config{MaxHeapBytes: 1})
		spec := l.commit(pointsFile(1))
		var attempts []int
		for second := range 200 {
			if err := c.Import(t.Context(), spec, nil); !errors.Is(err, ErrNoRoom) {
				t.Fatal(err)
			}
			if l.reads.Swap(0) > 0 {
				attempts = append(attempts, second)
			}
			time.Sleep(time.Second)
		}
		if want := []int{0, 2, 6, 14, 30, 62, 122, 182}; !slices.Equal(attempts, want) {
			t.Errorf("attempts after %v seconds, want %v", attempts, want)
		}
		l.must(os.Remove(l.indexes))
		time.Sleep(time.Minute)
		l.open(c, spec)
	})
}
