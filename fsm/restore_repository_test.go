package fsm_test

import (
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Nodes of 0.10.0 write no such record, so their state would differ (I11).
func TestReplayRestoreRecordsAnotherRepositoryOnlyFromFormat11(t *testing.T) {
	from := empty(t)
	moved := settings(environment("production", plainPolicy()))
	moved.RepositoryUrl = "file:///moved"
	from.ok(from.lead(&pb.InitCluster{ClusterId: "old", ClusterName: "lab", Settings: moved}))
	for format, want := range map[uint32]string{10: "", 11: "file:///config file:///moved"} {
		l := newRestoreLab(t, "new", "lab")
		l.raise(format)
		l.ok(l.restore(l.bringBackup(from.save(), 1000), false))
		got := ""
		for r := range l.state.Audit(0) {
			if r.Action == "settings.repository_kept" {
				got += r.Object + " " + r.Detail
			}
		}
		if got != want {
			t.Errorf("format %d records %q, want %q", format, got, want)
		}
	}
}
