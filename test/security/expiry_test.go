package security

import (
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// The certificates that all nodes show each other expire on one day. Every node goes on serving, also after a restart, and
// says which file has expired. When the files are replaced, the cluster decides again without a restart.
func TestAllCertificatesExpire(t *testing.T) {
	t.Parallel()
	pki := func(n *harness.Node, name string) string { return filepath.Join(filepath.Dir(n.Dir), "pki", name) }
	c := harness.Start(t, harness.Options{Secure: true, Idle: true, Adjust: func(n *harness.Node, settings harness.Section) {
		// Clients see another certificate, which stays valid.
		settings["Api"].(harness.Section)["Tls"] = harness.Section{"CaFile": pki(n, "ca.pem"), "CertFile": pki(n, "api.pem"), "KeyFile": pki(n, "api.key")}
	}})
	harness.CLI(t, nil, "tls", "server", "--dir", filepath.Dir(c.CAFile()), "--cluster", harness.ClusterName, "--name", "api").Expect(t, 0)
	for _, n := range c.Nodes {
		n.Start()
	}
	c.AwaitServed(development, c.Repo.Commits()[0])

	stolen := stolenAuthority(t, c)
	role := "server." + harness.ClusterName + ".honua"
	expiring := func(from, to time.Duration) {
		for _, n := range c.Nodes {
			replace(t, c, c.NodeFiles(n), stolen.forge(t, role, time.Now().Add(from), time.Now().Add(to)))
		}
	}
	expiring(-time.Hour, 10*time.Second)
	expired := func() {
		t.Helper()
		for _, n := range c.Nodes {
			harness.Eventually(t, harness.StartWithin, func() error {
				return servesAndSays(t, n, "the certificate "+c.NodeFiles(n).Cert+" expired at")
			})
		}
	}
	expired()
	for _, n := range c.Nodes { // connections from before would outlive their certificates
		n.Stop()
	}
	for _, n := range c.Nodes {
		n.Start()
	}
	expired()
	if r := c.CLI("environment", "pause", development, "--reason", "nobody can decide", "--timeout", "3s"); r.Code == 0 || !strings.Contains(r.Out+r.Err, "certificate") {
		t.Errorf("a decision without valid certificates: exit code %d\n%s%s", r.Code, r.Out, r.Err)
	}

	commit := c.Repo.SetTitle(development, "after the certificates were replaced")
	expiring(-time.Hour, 24*time.Hour)
	c.AwaitServed(development, commit)
	c.CLI("environment", "pause", development, "--reason", "somebody can decide").Expect(t, 0)
	for _, n := range c.Nodes {
		if starts := strings.Count(n.Log(), "Honua GitOps starting"); starts != 2 {
			t.Errorf("%s started %d times", n.ID, starts)
		}
	}
	c.AwaitEqualStates()
}

// servesAndSays returns an error unless a node serves its layers and its health has a text.
func servesAndSays(t *testing.T, n *harness.Node, says string) error {
	layers, err := n.Get(t.Context(), "/ogc/collections")
	if err != nil {
		return err
	}
	health, err := n.Get(t.Context(), "/health/ready")
	if err != nil {
		return err
	}
	switch {
	case layers.Code != http.StatusOK || !strings.Contains(string(layers.Body), `"cities"`):
		err = errors.New("it does not serve its layers")
	case health.Code != http.StatusOK || !strings.Contains(string(health.Body), says):
		err = fmt.Errorf("its health does not say %q", says)
	default:
		return nil
	}
	return fmt.Errorf("%s: %w: %d %s", n.ID, err, health.Code, health.Body)
}
