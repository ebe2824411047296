package fsm_test

import (
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
)

func TestSyncStatusOfAnEnvironment(t *testing.T) {
	for _, test := range []struct {
		env  fsm.Environment
		want fsm.SyncStatus
	}{
		{fsm.Environment{Operation: &fsm.Operation{Kind: fsm.Deploy}}, fsm.Syncing},
		{fsm.Environment{Operation: &fsm.Operation{Kind: fsm.Rollback}}, fsm.SyncUnknown},
		{fsm.Environment{LatestCommit: "c1", LatestDigest: "d1", Active: &fsm.Active{Digest: "d1"}}, fsm.Synced},
		{fsm.Environment{LatestCommit: "c1", Active: &fsm.Active{}}, fsm.OutOfSync},
	} {
		if got := fsm.SyncOf(&test.env); got != test.want {
			t.Errorf("%+v: %s", test.env, got)
		}
	}
}
