//go:build system

package system

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/pages"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// documentedHAProxy is the manual's HAProxy in front of a cluster.
type documentedHAProxy struct {
	address string
	client  *http.Client
}

func startDocumentedHAProxy(t *testing.T, c *harness.Cluster) documentedHAProxy {
	t.Helper()
	donor := httptest.NewTLSServer(http.NotFoundHandler()) // for a certificate, and a client that trusts it
	t.Cleanup(donor.Close)
	certificate := donor.TLS.Certificates[0]
	key, err := x509.MarshalPKCS8PrivateKey(certificate.PrivateKey)
	must(t, err)
	content := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate.Certificate[0]})
	content = append(content, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})...)
	file := filepath.Join(t.TempDir(), "gis.pem")
	must(t, os.WriteFile(file, content, 0o600))

	address := fmt.Sprintf("127.0.0.1:%d", harness.TakePorts(t).Base())
	local := strings.NewReplacer(
		":443", address, "/etc/haproxy/gis.pem", file,
		"10.0.0.1:5000", c.Nodes[0].HTTP, "10.0.0.2:5000", c.Nodes[1].HTTP, "10.0.0.3:5000", c.Nodes[2].HTTP,
	)
	harness.StartProxy(t, address, local.Replace(pages.One(t, "text haproxy").Text)+"\n", "haproxy", "-f")
	return documentedHAProxy{address, donor.Client()}
}

// get returns an error unless a path responds with the status.
func (p documentedHAProxy) get(ctx context.Context, path string, want int) error {
	_, err := p.contentOf(ctx, path, want)
	return err
}

// contentOf is like get, and returns the digest of the version that responded, followed by the body.
func (p documentedHAProxy) contentOf(ctx context.Context, path string, want int) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+p.address+path, nil)
	if err != nil {
		return "", err
	}
	response, err := p.client.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != want {
		err = fmt.Errorf("%s: %s: %s", path, response.Status, body)
	}
	return response.Header.Get("Honua-Digest") + " " + string(body), err
}

// proxiedItems is the path of a layer that every version serves.
const proxiedItems = "/geo/ogc/collections/cities/items"

// behindHAProxy sets the public URL that goes with the manual's configuration.
func behindHAProxy(_ *harness.Node, settings harness.Section) {
	settings["Api"].(harness.Section)["PublicUrl"] = "https://gis.example.org/geo"
}

// read requests proxiedItems until stop is called. The first failure fails the test, and so does a response with a
// withdrawn digest or value.
func (p documentedHAProxy) read(t *testing.T, withdrawn ...string) (stop func()) {
	reading, cancel := context.WithCancel(t.Context())
	var reader sync.WaitGroup
	reader.Go(func() {
		for clock.Sleep(reading, 20*time.Millisecond) {
			content, err := p.contentOf(t.Context(), proxiedItems, http.StatusOK)
			isWithdrawn := slices.ContainsFunc(withdrawn, func(text string) bool { return strings.Contains(content, text) })
			if err != nil || isWithdrawn {
				t.Errorf("a read failed or got withdrawn data: %.300s, %v", content, err)
				return
			}
		}
	})
	return func() {
		cancel()
		wait.Done(t, reader.Wait)
	}
}

func TestDocumentedHAProxyFailsNoRead(t *testing.T) {
	c := harness.Start(t, harness.Options{Adjust: behindHAProxy})
	backup := filepath.Join(t.TempDir(), "backup")
	before := c.AwaitSettled(development)
	c.CLI("cluster", "snapshot", "save", backup).Expect(t, 0)
	c.AwaitServed(development, c.Repo.AddLayer(development, "later"))
	proxy := startDocumentedHAProxy(t, c)
	for _, path := range []string{"/metrics", "/geo/metrics", "//metrics", "/geo//metrics", "/geo/%6detrics", "/geo//health/ready", "//geo/health/live"} {
		content, err := proxy.contentOf(t.Context(), path, http.StatusNotFound)
		must(t, err)
		if strings.Contains(content, "landing page") { // nodes of 0.12 would serve some of these
			t.Errorf("%s reaches a node", path)
		}
	}

	stop := proxy.read(t)
	defer stop()
	c.CLI("environment", "pause", "--all", "--reason", "a drill").Expect(t, 0)
	c.CLI("cluster", "snapshot", "restore", backup, "--yes", "--reason", "a drill").Expect(t, 0)
	for _, node := range c.Nodes {
		harness.Eventually(t, harness.DeployWithin, func() error { return node.Serves(development, before.GetActiveDigest()) })
	}
	leader := c.Leader()
	leader.Kill()
	stop()

	// A frozen node accepts connections, so only the health checks keep requests from it.
	resume := c.Freeze(c.Others(leader)[0])
	defer resume()
	harness.Eventually(t, harness.StartWithin, func() error {
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		for range len(c.Nodes) {
			if err := proxy.get(ctx, proxiedItems, http.StatusOK); err != nil {
				return err
			}
		}
		return nil
	})
}
