package fsm_test

import (
	"bytes"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
)

func TestSnapshotContinuesOnlyABackupWhoseNewestRecordItHas(t *testing.T) {
	origin := newLab(t)
	origin.deploy("production", "c1")
	older := origin.save()
	origin.deploy("production", "c2")
	newer := origin.save()
	rebuilt := newRestoreLab(t, "other", "lab")
	blank := rebuilt.save()
	rebuilt.ok(rebuilt.restore(rebuilt.bringBackup(older, 1<<20), false))
	restored := rebuilt.save()

	for name, test := range map[string]struct {
		later, earlier []byte
		want, fails    bool
	}{
		"the same backup":               {later: older, earlier: older, want: true},
		"a later backup":                {later: newer, earlier: older, want: true},
		"an earlier backup":             {later: older, earlier: newer},
		"a new cluster":                 {later: blank, earlier: older},
		"the restored backup":           {later: restored, earlier: older, want: true},
		"a backup after the restored":   {later: restored, earlier: newer},
		"a later one that is cut off":   {later: newer[:len(newer)-1], earlier: older, fails: true},
		"an earlier one that's cut off": {later: newer, earlier: older[:len(older)-1], fails: true},
	} {
		got, err := fsm.SnapshotContinues(bytes.NewReader(test.later), bytes.NewReader(test.earlier))
		if got != test.want || (err != nil) != test.fails {
			t.Errorf("%s: got %t, %v", name, got, err)
		}
	}
	for want, file := range map[string][]byte{"id": older, "other": restored, "": []byte("name,population")} {
		if got := fsm.SnapshotCluster(bytes.NewReader(file)); got != want {
			t.Errorf("the cluster is %q, want %q", got, want)
		}
	}
}
