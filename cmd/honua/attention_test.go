package main

import (
	"bytes"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/cmd/honua/view"
)

// Each problem is described with what the operator has to do.
func TestAttentionWithoutALeader(t *testing.T) {
	server := []view.Server{{ID: "node1", Voter: true, Healthy: true}}
	for _, tt := range []struct {
		name           string
		status         view.ClusterStatus
		line, remedies string
	}{
		{"before there is a cluster", view.ClusterStatus{NodeID: "node1"}, "NO CLUSTER YET: node1 belongs to none", "as many nodes as their Cluster.BootstrapExpect says"},
		{"right after a start", view.ClusterStatus{NodeID: "node1", ClusterID: "c1"}, "STARTING: node1", "ask again"},
		{"a quorum lost", view.ClusterStatus{NodeID: "node1", Quorum: 2, Servers: server}, "NO LEADER: 2 voters have to reach each other", "start nodes until 2 voters reach each other"},
		{"what a node waits for", view.ClusterStatus{NodeID: "node1", WaitsFor: "it was removed"}, "NO CLUSTER YET", "node1: it was removed"},
		{
			"a full disk, named once", view.ClusterStatus{NodeID: "node1", WaitsFor: "no space", Quorum: 1, Servers: []view.Server{{ID: "node1", Notices: []string{"serves what it has: no space; make room"}}}},
			"NO LEADER", "make room",
		},
		{
			"an upgrade to be finished", view.ClusterStatus{NodeID: "node1", LeaderID: "node1", HasQuorum: true, Format: 1, Servers: []view.Server{{ID: "node1", Healthy: true, Format: 2}}},
			"Leader node1", "honua cluster finish-upgrade",
		},
	} {
		var line bytes.Buffer
		leaderLine(&line, tt.status)
		if !strings.HasPrefix(line.String(), tt.line) {
			t.Errorf("%s: %q", tt.name, line.String())
		}
		if found := attention(overview{Cluster: tt.status}); len(found) != 1 || !strings.Contains(found[0], tt.remedies) {
			t.Errorf("%s: %q", tt.name, found)
		}
	}
}

// A target that gets no messages is named, with the reason and a remedy.
func TestAttentionForMessages(t *testing.T) {
	for want, n := range map[string]view.Notification{
		"":                                    {Name: "chat", Waiting: 3},
		"chat refused messages: not found;":   {Name: "chat", Waiting: 3, Problem: "busy", SetAside: []view.SetAsideEvent{{Problem: "gone"}, {Problem: "not found"}}},
		"messages for chat have waited since": {Name: "chat", Waiting: 3, Problem: "busy"},
		"the newest message for chat: 1 of 2 recipients did not get it": {Name: "chat", Problem: "1 of 2 recipients did not get it"},
	} {
		if got := notificationAttention(n); (want == "" && got != "") || !strings.Contains(got, want) {
			t.Errorf("%q lacks %q", got, want)
		}
	}
	if found := attention(overview{Cluster: view.ClusterStatus{NodeID: "n", WaitsFor: "w"}, Notifications: []view.Notification{{Name: "chat", Problem: "busy"}}}); len(found) != 2 {
		t.Errorf("%q", found)
	}
}

// A hold applies to a content. It also keeps back later commits with the same content, and status reports it for them
// too.
func TestAttentionForAHeldContent(t *testing.T) {
	e := view.Environment{
		Name: "production", LatestCommit: "2222222222", LatestDigest: "d1", DeployedCommit: "0000000000",
		Holds: []view.Hold{{Digest: "d0", Commit: "9999999999", Reason: "older"}, {Digest: "d1", Commit: "1111111111", Reason: "the title misleads"}},
	}
	lines := strings.Join(environmentAttention(e), "\n")
	for _, want := range []string{"2222222", "1111111", "the title misleads", "sync production --lift-hold"} {
		if !strings.Contains(lines, want) {
			t.Errorf("%q lacks %q", lines, want)
		}
	}
	e.LatestDigest = "d2"
	if len(environmentAttention(e)) != 0 {
		t.Errorf("another content: %q", environmentAttention(e))
	}
}

// One commit that fails in many environments is one line, and so is a repository that cannot be read.
func TestAttentionForManyEnvironments(t *testing.T) {
	var all []view.Environment
	for _, name := range []string{"a", "b", "c", "d", "e", "f", "g"} {
		all = append(all, view.Environment{
			Name: name, LatestCommit: "1111111111", PollError: "no answer", Holds: []view.Hold{{Commit: "1111111111", Reason: "failed"}},
			CurrentDeployment: &view.Deployment{ID: name + "-1", Commit: "1111111111", State: "Failed", ErrorMessage: "no title"},
		})
	}
	failed := func(who, environment, id string) string {
		return who + ": the newest commit 1111111 failed: no title; fix it with a new commit, or try it again: honua environment sync " +
			environment + " --lift-hold; details: honua deployment show " + id
	}
	for count, want := range map[int]string{
		1: failed("a", "a", "a-1"), 2: failed("a and b", "ENVIRONMENT", "ID"), 6: failed("a, b, c, d, e and f", "ENVIRONMENT", "ID"),
		7: failed("a, b, c, d, e and 2 more environments", "ENVIRONMENT", "ID"),
	} {
		lines := environmentsAttention(all[:count])
		if len(lines) != 2 || lines[1] != want {
			t.Errorf("%d environments: %q, want %q", count, lines, want)
		}
	}
	all[1].CurrentDeployment.ErrorMessage = "no id"
	if lines := environmentsAttention(all[:2]); len(lines) != 3 {
		t.Errorf("two faults: %q", lines)
	}
}

// A deployment that waits for another environment needs attention only if nothing goes on there by itself.
func TestGatesInStatus(t *testing.T) {
	for code, want := range map[string]struct {
		attention       int
		heading, begins string
	}{
		"gate":        {0, "Begins by itself", "begins as soon as it can: waits for staging"},
		"gate_closed": {1, "Stopped at the gate", "does not begin before somebody acts: waits for staging"},
	} {
		d := view.Deployment{ID: "production-1", State: "Pending", WaitingCode: code, WaitingFor: "waits for staging"}
		lines := environmentAttention(view.Environment{Name: "production", Waiting: []view.Deployment{d}})
		if len(lines) != want.attention || (len(lines) == 1 && lines[0] != "production: production-1 waits for staging") {
			t.Errorf("%s: %q", code, lines)
		}
		var shown bytes.Buffer
		printPending(&shown, []view.Deployment{d})
		if !strings.HasPrefix(shown.String(), "\n"+want.heading) || !strings.Contains(shown.String(), want.begins) {
			t.Errorf("%s: %s", code, shown.String())
		}
	}
}

// For a node that is behind, status shows the commit that it still serves.
func TestStatusOfANodeThatIsBehind(t *testing.T) {
	e := view.Environment{Name: "production", ActiveDigest: "d2", DeployedCommit: "2222222222", ServedBy: []view.Served{
		{NodeID: "n1", Digest: "d2", Commit: "2222222222"}, {NodeID: "n2", Digest: "d1", Commit: "1111111111"}, {NodeID: "n3", Digest: "d0"},
	}}
	for node, want := range map[string]string{"n1": "production@2222222", "n2": "production@1111111 (behind)", "n3": "production (behind)"} {
		if got := serves(view.Server{ID: node}, []view.Environment{e}); got != want {
			t.Errorf("%s: %q, want %q", node, got, want)
		}
	}
}
