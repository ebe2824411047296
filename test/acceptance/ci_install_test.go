//go:build unix

package acceptance

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/pages"
)

// releaseHost serves a good release 0.7.0, a tampered 0.7.1, a forbidden 0.7.2, and a 0.7.3 for other machines.
func releaseHost(t *testing.T) string {
	t.Helper()
	w := &workingTree{t: t, shell: pages.Shell{Dir: t.TempDir(), Env: os.Environ()}}
	name := "honua_0.7.0_" + runtime.GOOS + "_" + runtime.GOARCH
	w.run(fmt.Sprintf("mkdir -p %[1]s/bin && echo released > %[1]s/bin/honua && tar -czf archive %[1]s", name))
	archive, err := os.ReadFile(filepath.Join(w.shell.Dir, "archive"))
	if err != nil {
		t.Fatal(err)
	}
	files := map[string]string{"/download/v0.7.3/SHA256SUMS": "0  honua_0.7.3_plan9_386.tar.gz\n"}
	for folder, summed := range map[string][]byte{"/download/v0.7.0/": archive, "/latest/download/": archive, "/download/v0.7.1/": nil} {
		files[folder+"SHA256SUMS"] = fmt.Sprintf("0  %s.spdx.json\n%x  %[1]s.tar.gz\n", name, sha256.Sum256(summed))
		files[folder+name+".tar.gz"] = string(archive)
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, found := files[r.URL.Path]
		switch {
		case found:
			fmt.Fprint(w, body)
		case strings.Contains(r.URL.Path, "v0.7.2"):
			w.WriteHeader(http.StatusForbidden)
		default:
			http.NotFound(w, r)
		}
	}))
	t.Cleanup(server.Close)
	return server.URL
}

func TestCIInstallerVerifiesArchivesAndCompilesOnlyWithoutOne(t *testing.T) {
	t.Parallel()
	if !tools(t) {
		return
	}
	releases := releaseHost(t)
	const withFakeGo = `go() { echo "compiled ${2#*@}" > "$GOBIN/honua"; }; . "$0"`
	for version, want := range map[string]string{
		"0.7.0": "released", "v0.7.0": "released", "latest": "released", "0.7.1": "", "0.7.2": "", "": "",
		"0.7.3": "compiled v0.7.3", "0.5.0": "compiled v0.5.0", "2d39fc70": "compiled 2d39fc70",
	} {
		target := t.TempDir()
		command := exec.CommandContext(t.Context(), "bash", "-c", withFakeGo, filepath.Join(pages.Root(t), "deploy/ci/install-honua.sh"), target)
		command.Env = append(os.Environ(), "HONUA_VERSION="+version, "HONUA_RELEASES="+releases, "no_proxy=127.0.0.1")
		out, err := command.CombinedOutput()
		installed, _ := os.ReadFile(filepath.Join(target, "honua"))
		if strings.TrimSpace(string(installed)) != want || (err != nil) != (want == "") {
			t.Errorf("%q installs %q, want %q: %v\n%s", version, installed, want, err, out)
		}
	}
}
