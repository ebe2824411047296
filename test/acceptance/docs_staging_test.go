//go:build unix

package acceptance

import (
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/pages"
)

// The guide leads from a new installation to a layer that staging serves privately, while production waits at its gate.
func TestDocumentedStaging(t *testing.T) {
	t.Parallel()
	origin := t.TempDir()
	clone := t.TempDir()
	c := harness.Start(t, harness.Options{
		Nodes: 1, Environments: []string{production}, Secure: true, Idle: true,
		RepositoryOf: func(string) string { return "file://" + origin },
	})
	node := c.Nodes[0]
	shell := pages.Shell{Dir: clone, Env: append(typist(harness.Programs(t)), "ORIGIN="+origin,
		"HONUA_ADDRESS="+node.GRPC, "HONUA_CA="+c.CAFile(), "HONUA_CERT="+c.Admin().Cert, "HONUA_KEY="+c.Admin().Key)}
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	run := func(command string) string {
		t.Helper()
		out, err := shell.Run(t, command)
		check(err)
		t.Logf("$ %s\n%s", command, out)
		return strings.TrimSpace(out)
	}
	run(`honua init . && git init -q --bare "$ORIGIN" && git remote add origin "$ORIGIN" && git push -u origin main`)
	run(`mkdir data && printf 'name,lon,lat\nHarbour,8.5,47.5\nPier,9,48\n' > data/stations.csv`)
	run(`env HONUA_CONTEXTS_FILE=.git/contexts.json honua cluster init --dir prod --repository "file://$ORIGIN" node1=127.0.0.1`)
	var settings harness.Section
	check(json.Unmarshal([]byte(run("cat prod/settings.json")), &settings))
	node.Start()
	c.Leader()
	run("honua deployment approve " + awaitState(t, c, production, run("git rev-parse HEAD"), "AwaitingApproval").ID)

	files := map[string]string{"yaml after": ".gitops/deployment-policy.yaml"}
	for _, block := range pages.Of(t, "docs/guides/staging.md") {
		if block.Info == "console tests" { // see TestDocumentedTestsAtAGate
			continue
		}
		if file := files[block.Info]; file != "" {
			check(os.WriteFile(filepath.Join(clone, file), []byte(block.Text), 0o600))
		} else if block.Info == "json sections" {
			pages.Merge(settings, pages.Settings(t, block))
			text, err := json.Marshal(settings)
			check(err)
			check(os.WriteFile(filepath.Join(clone, "prod", "settings.json"), text, 0o600))
		}
		for _, command := range block.Commands() {
			block.CheckOutput(t, command, run(command))
		}
	}

	head := run("git rev-parse HEAD")
	awaitState(t, c, "staging", head, "Completed")
	if shown := run("honua deployment show " + awaitState(t, c, production, head, "Pending").ID); !strings.Contains(shown, "staging") || strings.Contains(shown, "not tried") {
		t.Error("production does not wait for a change that staging tries")
	}
	for path, want := range map[string]int{
		"/ogc/collections/cities":                        http.StatusOK,
		"/environments/staging/ogc/collections/cities":   http.StatusUnauthorized,
		"/environments/staging/ogc/collections/stations": http.StatusUnauthorized,
	} {
		if got, err := node.Get(t.Context(), path); err != nil || got.Code != want {
			t.Errorf("%s: %d, %v; want %d", path, got.Code, err, want)
		}
	}
}
