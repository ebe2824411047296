package sharedsettings

import (
	"testing"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
	"github.com/honua-io/honua-gitops/internal/format"
)

// A node's settings file has a HistoryLimit that differs from the cluster's, and that the cluster must not adopt. `Changes`
// must leave this key out of its result until the cluster has finished the upgrade to 0.8.0 (format.UnappliedSettings). A
// 0.7.0 leader would assume that someone had edited the key, and would apply the file's value.
func TestUnappliedKeyIsRecordedOnlyFromItsFormatOn(t *testing.T) {
	for enabled, want := range map[uint32]bool{format.SettingsByKey: false, format.UnappliedSettings: true} {
		node := admintest.New(t)
		node.Raise(enabled)
		state := node.Store().State()
		file := ValueOf(state.Settings())
		file.HistoryLimit = 7
		changes, err := Changes(state, "n1", "another digest", reportOf(t, file).Settings)
		if err != nil {
			t.Fatal(err)
		}
		if _, got := changes["GitOps.HistoryLimit"]; got != want {
			t.Errorf("in format %d, the changes are %q", enabled, changes)
		}
	}
}
