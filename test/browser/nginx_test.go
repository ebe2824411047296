//go:build system

package browser

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/honua-io/honua-gitops/test/lib/pages"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// proxied is a real nginx, with TLS, before two clusters of one node each. Both are below the path /geo.
type proxied struct {
	t   *testing.T
	dir string
	// documented is the public address of a node behind nginx as in the manual, and ingress that of one behind the
	// manual's Ingress.
	documented, ingress string
}

const (
	proxyToken    = "an-admin-token-for-this-test-alone"
	documentedURL = "https://gis.example.org/geo"
)

// startNginx runs nginx with the servers until the test ends.
func (p *proxied) startNginx(servers string) {
	t := p.t
	t.Helper()
	settings := fmt.Sprintf("user root;\npid nginx.pid;\nerror_log stderr warn;\ndaemon off;\nevents {}\nhttp {\naccess_log off;\nclient_body_temp_path body; proxy_temp_path proxy; fastcgi_temp_path fastcgi; uwsgi_temp_path uwsgi; scgi_temp_path scgi;\n%s}\n",
		servers)
	file := filepath.Join(p.dir, "nginx.conf")
	if err := os.WriteFile(file, []byte(settings), 0o600); err != nil {
		t.Fatal(err)
	}
	nginx := exec.CommandContext(t.Context(), "nginx", "-p", p.dir, "-c", file)
	nginx.Stderr = os.Stderr
	nginx.Cancel = func() error { return nginx.Process.Signal(syscall.SIGTERM) } // it ends its workers, too
	nginx.WaitDelay = wait.Limit
	if err := nginx.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = nginx.Wait() }) // the end of the test's context ends it
}

func (p *proxied) certificate() string { return filepath.Join(p.dir, "gis.crt") }

// ingressServer returns the server that ingress-nginx makes of the manual's Ingress: a location for each path, and the
// headers that it always sets.
func (p *proxied) ingressServer(node string, port int, key string) string {
	p.t.Helper()
	var ingress struct {
		Spec struct {
			Rules []struct {
				HTTP struct{ Paths []struct{ Path string } }
			}
		}
	}
	if err := yaml.Unmarshal([]byte(pages.One(p.t, "yaml ingress").Text), &ingress); err != nil {
		p.t.Fatal(err)
	}
	var locations strings.Builder
	for _, path := range ingress.Spec.Rules[0].HTTP.Paths {
		for _, location := range []string{path.Path + "/", "= " + path.Path} {
			fmt.Fprintf(&locations, `location %s {
proxy_set_header Host $http_host; proxy_set_header X-Real-IP $remote_addr; proxy_set_header X-Forwarded-For $remote_addr;
proxy_set_header X-Forwarded-Host $http_host; proxy_set_header X-Forwarded-Port $server_port; proxy_set_header X-Forwarded-Proto $scheme;
proxy_set_header X-Forwarded-Scheme $scheme; proxy_set_header X-Scheme $scheme; proxy_set_header X-Forwarded-Prefix /geo;
proxy_http_version 1.1; proxy_buffer_size 4k; proxy_pass http://%s; proxy_redirect off; }
`, location, node)
		}
	}
	return fmt.Sprintf("server {\nlisten 127.0.0.1:%d ssl http2;\nssl_certificate %s;\nssl_certificate_key %s;\n%s}\n", port, p.certificate(), key, &locations)
}

func (p *proxied) run(name string, args ...string) string {
	p.t.Helper()
	command := exec.CommandContext(p.t.Context(), name, args...)
	command.Env = append(os.Environ(), "CURL_CA_BUNDLE="+p.certificate(), "HOME="+p.dir, "QT_QPA_PLATFORM=offscreen")
	var messages strings.Builder
	command.Stderr = &messages
	out, err := command.Output()
	if err != nil {
		p.t.Fatalf("%s: %v\n%s%s", command, err, out, &messages)
	}
	return string(out)
}

// checkDocumentedCommands runs the manual's commands against nginx, and compares their output.
func (p *proxied) checkDocumentedCommands() {
	p.t.Helper()
	block := pages.One(p.t, "console proxy")
	for _, command := range block.Commands() {
		out := p.run("bash", "-o", "pipefail", "-c", strings.ReplaceAll(command, documentedURL, p.documented))
		block.CheckOutput(p.t, command, strings.ReplaceAll(out, p.documented, documentedURL))
	}
}

// checkPrograms follows links with GDAL, and the template of the tiles.
func (p *proxied) checkPrograms(address string) {
	t := p.t
	t.Helper()
	file := filepath.Join(t.TempDir(), "cities.geojson")
	p.run("ogr2ogr", file, "OAPIF:"+address+"/ogc", "cities")
	var copied struct{ Features []any }
	text, err := os.ReadFile(file)
	if err != nil || json.Unmarshal(text, &copied) != nil || len(copied.Features) < 10 {
		t.Errorf("ogr2ogr read %d features: %v", len(copied.Features), err)
	}
	if shown := strings.TrimSpace(p.run("/usr/bin/python3", "testdata/count_in_qgis.py", address+"/ogc", "cities", p.certificate())); shown != fmt.Sprint(len(copied.Features)) {
		t.Errorf("QGIS shows %s features of %d", shown, len(copied.Features))
	}
	var tiles struct{ Tiles []string }
	if err := json.Unmarshal([]byte(p.run("curl", "-s", address+"/ogc/collections/cities/tiles/WebMercatorQuad?f=tilejson")), &tiles); err != nil {
		t.Fatal(err)
	}
	tile := strings.NewReplacer("{z}", "0", "{x}", "0", "{y}", "0").Replace(tiles.Tiles[0])
	if code := p.run("curl", "-s", "-o", "/dev/null", "-w", "%{http_code}", tile); code != fmt.Sprint(http.StatusOK) {
		t.Errorf("%s: %s", tile, code)
	}
}
