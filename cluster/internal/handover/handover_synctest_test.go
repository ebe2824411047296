package handover

import (
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/honua-io/honua-gitops/cluster/internal/clustertest"
	"github.com/honua-io/honua-gitops/cluster/internal/raftgroup"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	"github.com/honua-io/honua-gitops/cluster/internal/task"
)

// I32.
func TestOnlyAnUnplannedHandoverBeginsTheHoldDown(t *testing.T) {
	for trigger, want := range map[Trigger]bool{Planned: false, Stalled: true} {
		synctest.Test(t, func(t *testing.T) {
			tasks := &task.Group{}
			defer tasks.Close()
			group := raftgroup.New(raftgroup.Config{
				Self: "a", Timeouts: raftgroup.Timeouts{Multiplier: 1}, Disk: storage.None(), Tasks: tasks,
			})
			group.SetRaft(clustertest.StartRaft(t, "a", "b"))
			successor, _ := group.Server("b")
			survey := &Survey{voters: 2, responses: []voterReport{{server: successor, upToDate: true}}}
			holdDown := &HoldDown{}
			m := New(Config{
				Group: group, Disk: storage.None(), HoldDown: holdDown, Logger: slog.New(slog.DiscardHandler),
				RollbackWaits: func() bool { return false },
			})
			if err := m.HandOver(t.Context(), Request{Trigger: trigger, Successor: &successor, Survey: survey}); err != nil {
				t.Fatal(err)
			}
			if got := holdDown.Active(time.Now()); got != want {
				t.Errorf("trigger %d: held down %t", trigger, got)
			}
		})
	}
}
