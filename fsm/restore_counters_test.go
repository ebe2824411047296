package fsm_test

import (
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
)

func TestReplayRestoreKeepsTheCountersFromFormat12(t *testing.T) {
	for version, want := range map[uint32]uint64{format.RetainedCounters - 1: 1, format.RetainedCounters: 3} {
		l := newLab(t)
		l.raise(version)
		l.deploy("production", "c1")
		backup := l.save()
		l.deploy("production", "c2")
		l.deploy("production", "c3")
		l.ok(l.restore(l.bringBackup(backup, fsm.MaxChunk), false))
		if got := l.env("production").Counters.Success; got != want {
			t.Errorf("format %d: %d successful reconciliations, want %d", version, got, want)
		}
		l.replayed()
	}
}
