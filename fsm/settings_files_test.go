package fsm_test

import (
	"testing"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// The leader records each voter's settings file with a RecordSettingsFile command. The command's Changes list the
// settings in the file that are not in effect yet. The state machine of 0.7.0 ignores Changes in the first such command
// for a node. To keep all replicas equal, newer nodes must ignore them too, until format.UnappliedSettings is enabled.
func TestReplayFirstReportOfAFileHasChangesOnlyFromItsFormatOn(t *testing.T) {
	for name, test := range map[string]struct {
		format  uint32
		digests []string
		want    bool
	}{
		"a first report before the format": {format.SettingsByKey, []string{"first"}, false},
		"a later report before the format": {format.SettingsByKey, []string{"first", "second"}, true},
		"a first report":                   {format.UnappliedSettings, []string{"first"}, true},
	} {
		l := newLab(t)
		l.raise(test.format)
		previous := ""
		for _, digest := range test.digests {
			l.ok(l.lead(&pb.RecordSettingsFile{
				NodeId: "a", Incarnation: "a1", Digest: digest, PreviousDigest: previous,
				Changes: map[string]string{"GitOps.HistoryLimit": "a change"},
			}))
			previous = digest
		}
		if got := l.state.SettingsFile("a").Changes; (len(got) > 0) != test.want {
			t.Errorf("%s has the changes %q", name, got)
		}
	}
}
