//go:build system

package defaults

import (
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/pages"
)

// stranger reads without credentials.
type stranger struct {
	site   *site
	client *http.Client
	// entrances are the URLs of the node itself and of both proxies.
	entrances []string
}

// newStranger starts the manual's nginx and HAProxy in front of the site's node.
func newStranger(s *site) *stranger {
	donor := httptest.NewTLSServer(http.NotFoundHandler()) // for a certificate, and a client that trusts it
	s.t.Cleanup(donor.Close)
	certificate := donor.TLS.Certificates[0]
	key, err := x509.MarshalPKCS8PrivateKey(certificate.PrivateKey)
	s.must(err)
	content := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate.Certificate[0]})
	content = append(content, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})...)
	file := s.path("gis.pem")
	s.must(os.WriteFile(file, content, 0o600))

	base := harness.TakePorts(s.t).Base()
	nginx := fmt.Sprintf("127.0.0.1:%d", base)
	haproxy := fmt.Sprintf("127.0.0.1:%d", base+1)
	local := strings.NewReplacer(
		"listen 443", "listen "+nginx, "/etc/nginx/tls/gis.crt", file, "/etc/nginx/tls/gis.key", file,
		"bind :443", "bind "+haproxy, "/etc/haproxy/gis.pem", file,
		"10.0.0.1:5000", s.httpAddress(), "10.0.0.2:5000", s.httpAddress(), "10.0.0.3:5000", s.httpAddress(),
	)
	harness.StartNginx(s.t, nginx, local.Replace(pages.One(s.t, "text nginx").Text))
	harness.StartProxy(s.t, haproxy, local.Replace(pages.One(s.t, "text haproxy").Text)+"\n", "haproxy", "-f")
	entrances := []string{"http://" + s.httpAddress(), "https://" + nginx + "/geo", "https://" + haproxy + "/geo"}
	return &stranger{site: s, client: donor.Client(), entrances: entrances}
}

func (r *stranger) get(url string) (body string, status int) {
	request, err := http.NewRequestWithContext(r.site.t.Context(), http.MethodGet, url, nil)
	r.site.must(err)
	response, err := r.client.Do(request)
	r.site.must(err)
	defer response.Body.Close()
	content, err := io.ReadAll(response.Body)
	r.site.must(err)
	return string(content), response.StatusCode
}

// pathsOf returns the paths that could show something of a layer, in any environment.
func pathsOf(layer string) []string {
	paths := []string{"/metrics", "/health/gitops", "/health/ready", "/ui/api/session"}
	for _, root := range []string{"", "/environments/production", "/environments/staging", "/environments/development"} {
		for _, path := range []string{"", "?f=html", "/api", "/collections", "/collections?f=html"} {
			paths = append(paths, root+"/ogc"+path)
		}
		for _, path := range []string{
			"", "?f=html", "/items", "/items?f=html", "/items?f=csv", "/items?f=gpkg", "/items/1", "/queryables", "/schema",
			"/tiles/WebMercatorQuad", "/tiles/WebMercatorQuad/0/0/0",
		} {
			paths = append(paths, root+"/ogc/collections/"+layer+path)
		}
	}
	return paths
}

// neverSees fails the test if any URL shows the secret.
func (r *stranger) neverSees(when, layer string) {
	r.site.t.Helper()
	r.sees("cities", "Tokyo") // or a proxy that avoids the node would pass for safe
	r.search(when, layer)
}

// search is neverSees for a site that may serve no public layer.
func (r *stranger) search(when, layer string) {
	r.site.t.Helper()
	for _, entrance := range r.entrances {
		for _, path := range pathsOf(layer) {
			if body, status := r.get(entrance + path); strings.Contains(body, secret) {
				r.site.t.Errorf("%s, a stranger finds the secret at %s (%d)", when, entrance+path, status)
			}
		}
	}
}

// sees waits until each entrance shows a text among the features of a layer in production.
func (r *stranger) sees(layer, text string) {
	r.site.t.Helper()
	for _, entrance := range r.entrances {
		harness.Eventually(r.site.t, harness.StartWithin, func() error {
			body, _ := r.get(entrance + "/ogc/collections/" + layer + "/items?limit=1000")
			return containsAll(body, []string{text})
		})
	}
}
