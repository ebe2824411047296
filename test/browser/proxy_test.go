//go:build system && slow

package browser

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/api/auth/authtest"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/pages"
)

const citiesFile = "/ogc/collections/cities/files/cities.gpkg"

// newProxied starts the nodes. The settings tell the first one its public address, and the other one its proxy.
func newProxied(t *testing.T) *proxied {
	t.Helper()
	ports := harness.TakePorts(t)
	issuer := authtest.New(t, authtest.Products()["Keycloak"], time.Now)
	p := &proxied{t: t, dir: t.TempDir()}
	p.documented = fmt.Sprintf("https://localhost:%d/geo", ports.Base())
	p.ingress = fmt.Sprintf("https://localhost:%d/geo", ports.Base()+1)
	start := func(sections harness.Section) string {
		c := harness.Start(t, harness.Options{Nodes: 1, Adjust: func(_ *harness.Node, settings harness.Section) {
			pages.Merge(settings, harness.Section{"Auth": harness.Section{"AdminToken": proxyToken, "Oidc": harness.Section{
				"Issuer": issuer.URL, "ClientId": authtest.ClientID, "ClientSecret": authtest.ClientSecret,
				"Groups": harness.Section{"gis": harness.Section{"Roles": []string{"deployer"}}},
			}}})
			pages.Merge(settings, sections)
		}})
		c.Repo.WriteCities("development", "Tokyo", 60) // a file of the repository has editions
		c.Repo.Commit("Publish the cities")
		harness.Eventually(t, harness.StartWithin, func() error {
			return exec.CommandContext(t.Context(), "curl", "-sfI", "http://"+c.Nodes[0].HTTP+citiesFile).Run()
		})
		return c.Nodes[0].HTTP
	}
	settled := pages.Settings(t, pages.One(t, "json proxy"))
	pages.Translate(settled, documentedURL, p.documented)
	first := start(settled)
	second := start(harness.Section{"Api": harness.Section{"TrustedProxies": []string{"127.0.0.1"}}})
	key := filepath.Join(p.dir, "gis.key")
	p.run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-keyout", key, "-out", p.certificate(),
		"-days", "2", "-subj", "/CN=localhost", "-addext", "subjectAltName=DNS:localhost")
	down := fmt.Sprintf("127.0.0.1:%d", ports.Base()+2) // nothing listens there
	manual := strings.NewReplacer(
		"10.0.0.1:5000", down, "10.0.0.2:5000", first, "10.0.0.3:5000", first,
		"listen 443", fmt.Sprintf("listen 127.0.0.1:%d", ports.Base()), "gis.example.org", "localhost",
		"/etc/nginx/tls/gis.crt", p.certificate(), "/etc/nginx/tls/gis.key", key,
	).Replace(pages.One(t, "text nginx").Text)
	const cache = "proxy_cache_path cache keys_zone=added:1m;\nserver {\nproxy_cache added;" // an operator may add one
	manual = strings.Replace(manual, "server {", cache, 1)
	p.startNginx(manual + "\n" + p.ingressServer(second, ports.Base()+1, key))
	return p
}

// GIS programs, the pages of the layers, the console and signing in work behind nginx and behind an Ingress, with TLS and a path, as
// the manual describes both.
func TestBehindAProxy(t *testing.T) {
	p := newProxied(t)
	browser := openBrowser(t)
	for name, address := range map[string]string{"nginx": p.documented, "Ingress": p.ingress} {
		t.Run(name, func(t *testing.T) {
			harness.Eventually(t, harness.StartWithin, func() error {
				return exec.CommandContext(t.Context(), "curl", "-sf", "--cacert", p.certificate(), address+"/ogc").Run()
			})
			here := *p
			here.t = t
			here.checkPrograms(address)
			tab := browser.tab()
			tab.t = t
			checkPages(tab, address)
			checkConsole(tab, address)
			checkSignIn(tab, address)
		})
	}
	if out := p.run("curl", "-s", "-o", "/dev/null", "-w", "%{http_code}", p.documented+"/metrics"); out != "404" {
		t.Errorf("the public can read the metrics: %s", out)
	}
	if out := p.run("curl", "-sf", "-r", "0-5", p.documented+citiesFile); out != "SQLite" {
		t.Errorf("a request for six bytes gets %d", len(out))
	}
	p.checkDocumentedCommands()
}

// checkPages opens a layer as somebody with a link does.
func checkPages(tab *page, address string) {
	tab.t.Helper()
	tab.open(address + "/ogc")
	tab.press("Browse all layers")
	// The landing page has cards too, so wait for the list before clicking one.
	tab.await("the list of layers", "location.pathname === '/geo/ogc/collections' && document.querySelector('a.card')")
	// If the navigation discards the result of the click, await evaluates this again on the layer's page.
	tab.await("the layer", `(() => {
		const found = document.querySelector('a.card');
		found?.click();
		return found || location.pathname === '/geo/ogc/collections/cities';
	})()`)
	tab.await("the features on the map", "document.querySelector('[data-map]')?.dataset.features > 0")
	if !evaluate[bool](tab, "[...document.styleSheets].length > 0 && getComputedStyle(document.querySelector('header.bar')).display === 'flex'") {
		tab.t.Error("the page has no styles")
	}
	tab.press("Features as a table")
	tab.await("the table", "document.querySelectorAll('tbody tr').length > 0")
}

// checkConsole signs in, changes something, and reads the stream of events.
func checkConsole(tab *page, address string) {
	tab.t.Helper()
	tab.open(address + "/ui/environments/development")
	tab.shows("Sign in to Honua")
	tab.fill("Token", proxyToken)
	tab.press("Sign in")
	tab.await("the page that was asked for", "location.pathname === '/geo/ui/environments/development'")
	tab.shows("Healthy")
	tab.press("Pause")
	tab.fill("Reason", "a test")
	tab.press("Pause")
	tab.press("Resume")
	tab.await("that it goes on", "[...document.querySelectorAll('button')].some(b => b.textContent === 'Pause')")
	tab.press("Layers")
	tab.await("the layers", "location.pathname === '/geo/ui/layers'")
	tab.await("the layer", `(() => { const found = document.querySelector('a.card'); found?.click(); return found; })()`)
	tab.await("the features on the map", "document.querySelector('#map')?.dataset.features > 0")
	tab.press("Sign out")
	tab.shows("Sign in to Honua")
}

// checkSignIn signs in at the issuer, and changes something as that person.
func checkSignIn(tab *page, address string) {
	tab.t.Helper()
	tab.open(address + "/ui/environments/development")
	tab.press("Sign in with your organisation")
	tab.await("the page that was asked for", "location.pathname === '/geo/ui/environments/development'")
	tab.shows(authtest.Olga)
	tab.press("Sync now")
	tab.shows("The leader looks at Git now.")
	tab.press("Sign out")
	tab.shows("Sign in to Honua")
}
