package acceptance

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/scaffold"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// From a paused start to the loss of the majority, status names each cause once, and its exit code follows.
func TestStatusNamesEachCauseOnce(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{Environments: []string{development, "staging"}, Unready: true, Adjust: func(node *harness.Node, settings harness.Section) {
		own := filepath.Join(node.Dir, "layers")
		if err := scaffold.WriteCities(own); err != nil {
			t.Fatal(err)
		}
		settings["Registry"] = harness.Section{"DataDirectory": own, "ProbeInterval": "00:00:01"}
		settings["GitOps"].(harness.Section)["StartPaused"] = true
	}})
	says := func(code int, patterns ...string) {
		t.Helper()
		lines := regexp.MustCompile("^" + strings.Join(patterns, ".*\n") + ".*$")
		harness.Eventually(t, harness.DeployWithin, func() error {
			var status struct{ Attention []string }
			r := c.Nodes[0].CLI("status", "--exit-code", "-o", "json")
			if err := json.Unmarshal([]byte(r.Out), &status); err != nil || r.Code != code || !lines.MatchString(strings.Join(status.Attention, "\n")) {
				return fmt.Errorf("exit code %d and %q, want %d and %q: %s", r.Code, status.Attention, code, patterns, r.Err)
			}
			return nil
		})
	}
	says(2, "all environments are paused.*waits for a restore")
	if activations, err := c.Activations(development); err != nil || len(activations) > 0 {
		t.Fatalf("a cluster that began paused has activated %v (%v)", activations, err)
	}
	c.CLI("environment", "resume", "--all").Expect(t, 0)
	c.AwaitReady()
	says(0)

	file := filepath.Join(c.Nodes[2].Dir, "layers", "cities.geojson")
	content, err := os.ReadFile(file)
	if err := errors.Join(err, os.WriteFile(file, append(content, '\n'), 0o600)); err != nil {
		t.Fatal(err)
	}
	says(2, "development and staging: Degraded on node3: cities.geojson differs from the file on node1, node2; put the same file")
	if metrics, err := c.Nodes[2].Get(t.Context(), "/metrics"); err != nil || !strings.Contains(string(metrics.Body), `drift_open{environment="staging",kind="data"} 1`) {
		t.Errorf("the node's metrics show no drift (%v)", err)
	}

	c.Repo.Hide()
	c.Nodes[2].Kill()
	says(2, "node3: did not answer.*start it", "development and staging: the repository cannot be read")
	c.Nodes[1].Kill()
	says(5, "node1: there is no leader: .*start node2, node3(?s:.*)") // before node1 has asked the others, it names no node
	c.Nodes[0].CLI("status").Expect(t, 0)
}
