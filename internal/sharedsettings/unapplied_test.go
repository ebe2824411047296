package sharedsettings

import (
	"testing"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
	"github.com/honua-io/honua-gitops/internal/format"
)

// A node's settings file has a key that differs from the cluster's settings, and that does not take effect. Before
// format.UnappliedSettings the key must not be recorded, because a 0.7.0 leader would mistake it for an edit and apply it.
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
