package diskmon

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/honua-io/honua-gitops/cluster/internal/clustertest"
	"github.com/honua-io/honua-gitops/cluster/internal/raftgroup"
	"github.com/honua-io/honua-gitops/cluster/internal/task"
)

func newMonitor(t *testing.T, delay *time.Duration) *Monitor {
	t.Helper()
	disk := clustertest.NewDisk(t, delay)
	tasks := &task.Group{}
	t.Cleanup(tasks.Close)
	m := New(Config{Group: raftgroup.New(raftgroup.Config{}), Disk: disk, Tasks: tasks})
	disk.AfterWrite(m.AfterWrite)
	return m
}

func TestMeasureWritesOnlyWithoutARecentWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		delay := 10 * time.Millisecond
		m := newMonitor(t, &delay)
		measure := func(want time.Duration) {
			t.Helper()
			if got, err := m.Measure(t.Context()); got != want || err != nil {
				t.Errorf("measured %s, want %s: %v", got, want, err)
			}
		}
		measure(10 * time.Millisecond)
		delay = 300 * time.Millisecond
		measure(10 * time.Millisecond)
		time.Sleep(freshWrite)
		measure(300 * time.Millisecond)
	})
}

func TestHungDiskIsReportedAndProbedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMonitor(t, new(time.Minute))
		for range 3 {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			if _, err := m.Measure(ctx); !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("Measure returned %v", err)
			}
			cancel()
		}
		if !m.Health().Hangs() {
			t.Errorf("the disk does not hang: %+v", m.Health())
		}
		time.Sleep(time.Minute - 2500*time.Millisecond) // only the first probe has had the time to finish
		if health := m.Health(); health.Writing != 0 || !health.Slow() {
			t.Errorf("after the first probe: %+v, want an idle and slow disk", health)
		}
	})
}
