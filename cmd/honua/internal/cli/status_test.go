package cli

import (
	"bytes"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/view"
)

func TestLeaderLine(t *testing.T) {
	server := []view.Server{{ID: "node1", Voter: true, Healthy: true}}
	for want, status := range map[string]view.ClusterStatus{
		"NO CLUSTER YET: node1 belongs to none":        {NodeID: "node1"},
		"STARTING: node1":                              {NodeID: "node1", ClusterID: "c1"},
		"NO LEADER: 2 voters have to reach each other": {NodeID: "node1", Quorum: 2, Servers: server},
		"NO CLUSTER YET":                               {NodeID: "node1", ClusterID: "c1", WaitsFor: "it was removed"},
		"Leader node1":                                 {NodeID: "node1", LeaderID: "node1", HasQuorum: true, Servers: server},
	} {
		var line bytes.Buffer
		PrintLeaderLine(&line, status)
		if !strings.HasPrefix(line.String(), want) {
			t.Errorf("%q, want %q", line.String(), want)
		}
	}
}
