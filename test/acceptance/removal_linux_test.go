package acceptance

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// I26: a removed node serves nothing. A restart readmits it, as the help says, but it serves no withdrawn data meanwhile.
func TestRemovedNodeServesNothingUntilItHasCaughtUp(t *testing.T) {
	t.Parallel()
	c := startUnattended(t, harness.Options{Nodes: 1})
	withdrawn := c.Repo.WriteCities(development, "Aosta", fewCities)
	replica := c.NewReplica(0)
	replica.Start()
	t.Cleanup(replica.Kill)
	replica.AwaitReady()
	fenced := func() error {
		for _, path := range []string{"/health/ready", "/ogc/collections", "/environments/development/ogc/collections/cities/items?f=html"} {
			r, err := replica.Get(t.Context(), path)
			if err != nil {
				return err
			}
			if r.Code != http.StatusServiceUnavailable || !strings.Contains(string(r.Body), "was removed") {
				return fmt.Errorf("%s: %d %.300s", path, r.Code, r.Body)
			}
		}
		return nil
	}
	c.CLI("cluster", "remove", replica.ID).Expect(t, 0)
	harness.Eventually(t, harness.DeployWithin, fenced)

	hold := replica.HoldImports(c.Repo.WriteCities(development, "Como", manyCities))
	await(t, c, development, c.Repo.Commit("Withdraw Aosta"), complete)
	if out := c.CLI("data", "remove", withdrawn, "--reason", "personal data").Expect(t, 0).Out; !strings.Contains(out, "nodes that were removed") {
		t.Errorf("data remove does not mention removed nodes:\n%s", out)
	}
	if help := c.CLI("cluster", "remove", "--help").Out; !strings.Contains(help, "If it is restarted") {
		t.Errorf("the help does not say that a restart readmits:\n%s", help)
	}

	replica.Kill()
	replica.Start()
	hold.Await()
	awaitStatusLine(t, c, replica.ID, "catching up")
	if err := fenced(); err != nil {
		t.Errorf("while it catches up: %v", err)
	}
	hold.Release()
	replica.AwaitReady()
	awaitCity(t, development, "Como", replica)
}
