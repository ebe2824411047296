package deploy

import (
	"bytes"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/view"
)

// A deployment that waits for another environment is listed separately if that environment cannot proceed without intervention.
func TestGatesInStatus(t *testing.T) {
	for code, want := range map[string]struct {
		heading, begins string
	}{
		"gate":        {"Starts automatically", "begins as soon as it can: waits for staging"},
		"gate_closed": {"Stopped at the gate", "does not begin before somebody acts: waits for staging"},
	} {
		d := view.Deployment{ID: "production-1", State: "Pending", WaitingCode: code, WaitingFor: "waits for staging"}
		var shown bytes.Buffer
		printPending(&shown, []view.Deployment{d}, nil)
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

func TestStatusNamesWaitsWithoutACode(t *testing.T) {
	var o overview
	o.addWaiting(view.Environment{
		Waiting:           []view.Deployment{{ID: "production-2", State: "Pending", WaitingFor: "its files are on hold; also: paused"}},
		CurrentDeployment: &view.Deployment{ID: "production-1", State: "Completed", WaitingFor: "table gis:wells is locked"},
	})
	var shown bytes.Buffer
	if err := printOverview(&cli.Session{Out: &shown}, &shown, o, nil); err != nil {
		t.Fatal(err)
	}
	_, waiting, _ := strings.Cut(shown.String(), "\nWaiting:\n")
	for _, want := range []string{"production-2", "on hold; also: paused", "production-1", "is locked"} {
		if !strings.Contains(waiting, want) {
			t.Errorf("want %q under Waiting:\n%s", want, shown.String())
		}
	}
}
