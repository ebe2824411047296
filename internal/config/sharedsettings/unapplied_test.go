package sharedsettings

import (
	"testing"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
)

// A node's settings file has a HistoryLimit that differs from the cluster's, and that the cluster must not adopt.
func TestUnappliedKeyIsRecorded(t *testing.T) {
	state := admintest.New(t).Store().State()
	file := ValueOf(state.Settings())
	file.HistoryLimit = 7
	changes, err := Changes(state, "n1", "another digest", reportOf(t, file).Settings)
	if err != nil {
		t.Fatal(err)
	}
	if _, found := changes["GitOps.HistoryLimit"]; !found {
		t.Errorf("the changes are %q", changes)
	}
}
