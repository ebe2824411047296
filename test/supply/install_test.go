//go:build bulk

package supply

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// `go install github.com/honua-io/honua-gitops/cmd/honua@VERSION` works from any Git server that has the repository: Go accepts it as
// a module, and go.mod has nothing that keeps a program from being installed. Here the server is this repository itself.
func TestGoFetchesTheModule(t *testing.T) {
	const module = "github.com/honua-io/honua-gitops"
	run := func(env []string, name string, args ...string) []byte {
		t.Helper()
		command := exec.CommandContext(t.Context(), name, args...)
		command.Dir = root
		command.Env = append(os.Environ(), env...)
		out, err := command.Output()
		if err != nil {
			t.Fatalf("%s %s: %v\n%s", name, strings.Join(args, " "), err, out)
		}
		return out
	}
	repository := strings.TrimSpace(string(run(nil, "git", "rev-parse", "--path-format=absolute", "--git-common-dir")))
	var fetched struct{ Dir, GoMod, Error string }
	answer := run([]string{
		"GOMODCACHE=" + t.TempDir(), "GOFLAGS=-modcacherw", "GOPRIVATE=" + module, "GOWORK=off",
		"GIT_CONFIG_COUNT=2", "GIT_CONFIG_KEY_0=url.file://" + repository + ".insteadOf", "GIT_CONFIG_VALUE_0=https://" + module,
		"GIT_CONFIG_KEY_1=safe.directory", "GIT_CONFIG_VALUE_1=*",
	}, "go", "mod", "download", "-json", module+"@"+strings.TrimSpace(string(run(nil, "git", "rev-parse", "HEAD"))))
	if err := json.Unmarshal(answer, &fetched); err != nil || fetched.Error != "" {
		t.Fatalf("%v: %s", err, answer)
	}
	if _, err := os.Stat(filepath.Join(fetched.Dir, "cmd", "honua", "main.go")); err != nil {
		t.Error(err)
	}
	var file struct{ Replace, Exclude []any }
	if err := json.Unmarshal(run(nil, "go", "mod", "edit", "-json", fetched.GoMod), &file); err != nil || len(file.Replace)+len(file.Exclude) > 0 {
		t.Errorf("go install refuses a module with replace or exclude: %+v, %v", file, err)
	}
}
