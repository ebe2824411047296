package cluster

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/api/admin"
	"github.com/honua-io/honua-gitops/cmd/honua/view"
)

// A rolling restart goes on while the settings files of the nodes differ, because it is how people put new ones in force. Any
// other problem of a node stops it.
func TestWhatStopsARollingRestart(t *testing.T) {
	settings := admin.SettingsNotice + " in GitOps.DryRun: make the files equal and restart it"
	for _, tt := range []struct {
		name   string
		server view.Server
		reason string
	}{
		{"healthy", view.Server{Voter: true, Healthy: true}, ""},
		{"other settings", view.Server{Voter: true, Notices: []string{settings}}, ""},
		{"other settings, and a fault", view.Server{Voter: true, Notices: []string{settings, "unavailable"}}, "node1: unavailable"},
		{"a fault without words", view.Server{Voter: true}, "node1: not healthy"},
		{"a silent replica", view.Server{Notices: []string{"did not answer"}}, ""},
		{"a replica with a fault", view.Server{Started: &view.Time{}, Notices: []string{"halted"}}, "node1: halted"},
	} {
		tt.server.ID = "node1"
		status := view.ClusterStatus{ClusterID: "c", NodeID: "node1", LeaderID: "node1", HasQuorum: true, Quorum: 1, Servers: []view.Server{tt.server}}
		if reason := unwell(status, false); reason != tt.reason || strings.Contains(reason, "settings") {
			t.Errorf("%s: %q", tt.name, reason)
		}
	}
}
