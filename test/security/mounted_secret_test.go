package security

import (
	"crypto/tls"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// mountedSecret is a folder that changes as a Secret's volume does in Kubernetes. Its files are links into ..data, which is a
// link that is replaced atomically.
type mountedSecret struct {
	t   *testing.T
	dir string
}

// update replaces the content with copies of files, by key.
func (s mountedSecret) update(files map[string]string) {
	s.t.Helper()
	must := func(err error) {
		s.t.Helper()
		if err != nil {
			s.t.Fatal(err)
		}
	}
	data := filepath.Join(s.dir, "..data")
	old, err := os.Readlink(data)
	isFirst := err != nil
	content, err := os.MkdirTemp(s.dir, "..")
	must(err)
	for key, source := range files {
		text, err := os.ReadFile(source)
		must(err)
		must(os.WriteFile(filepath.Join(content, key), text, 0o400))
		if isFirst {
			must(os.Symlink(filepath.Join(data, key), filepath.Join(s.dir, key)))
		}
	}
	must(os.Symlink(content, data+"_tmp"))
	must(os.Rename(data+"_tmp", data))
	if !isFirst {
		must(os.RemoveAll(old))
	}
}

// This is the life of the Helm chart's pods: they share one certificate, pass their probe before the first approval, and get
// a renewed certificate with a new key.
func TestNodesAreReadyBeforeApprovalAndReloadAMountedCertificate(t *testing.T) {
	t.Parallel()
	secret := mountedSecret{t, t.TempDir()}
	c := harness.Start(t, harness.Options{
		Secure: true, Idle: true, Environments: []string{"production"},
		Adjust: func(_ *harness.Node, settings harness.Section) {
			files := harness.Section{"CaFile": secret.dir + "/ca.crt", "CertFile": secret.dir + "/tls.crt", "KeyFile": secret.dir + "/tls.key"}
			settings["Cluster"].(harness.Section)["Tls"] = files
			settings["Api"].(harness.Section)["Tls"] = files
		},
	})
	mount := func(files harness.Credentials) {
		secret.update(map[string]string{"ca.crt": c.CAFile(), "tls.crt": files.Cert, "tls.key": files.Key})
	}
	mount(c.NodeFiles(c.Nodes[0]))
	for _, node := range c.Nodes {
		node.Start()
	}
	awaitCode := func(path string, want int) {
		t.Helper()
		for _, node := range c.Nodes {
			harness.Eventually(t, harness.StartWithin, func() error {
				response, err := node.Get(t.Context(), path)
				if err == nil && response.Code != want {
					return fmt.Errorf("%s of %s: %d, want %d: %s", path, node.ID, response.Code, want, response.Body)
				}
				return err
			})
		}
	}
	awaitCode("/health/ready?for=rollout&emptyok=true", http.StatusOK)
	c.CLI("environment", "sync", "production").Expect(t, 0)
	awaitCode("/ogc/collections", http.StatusServiceUnavailable)
	c.CLI("deployment", "approve", "-e", "production", "--commit", c.Repo.Commits()[0]).Expect(t, 0)
	c.AwaitReady()

	reads := harness.Observe(t.Context(), "production", c.Nodes...)
	renewed := c.NodeFiles(c.Nodes[1])
	mount(renewed)
	want, err := tls.LoadX509KeyPair(renewed.Cert, renewed.Key)
	if err != nil {
		t.Fatal(err)
	}
	for _, node := range c.Nodes {
		harness.Eventually(t, harness.StartWithin, func() error {
			conn, err := tls.Dial("tcp", node.GRPC, c.TLS(c.Admin()))
			if err != nil {
				return err
			}
			defer conn.Close()
			if !conn.ConnectionState().PeerCertificates[0].Equal(want.Leaf) {
				return fmt.Errorf("%s presents the old certificate", node.ID)
			}
			return nil
		})
	}
	c.AwaitHealthy()
	if _, requests, failures := reads.Stop(); len(failures) > 0 {
		t.Errorf("%d of %d reads failed: %v", len(failures), requests, failures)
	}
}
