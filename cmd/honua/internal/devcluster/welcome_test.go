//go:build unix

package devcluster

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestSuggestedCommandsCanBePasted(t *testing.T) {
	layout, err := NewLayout(Options{Nodes: 1, Dir: t.TempDir(), BaseHTTP: DefaultBaseHTTP, BasePort: DefaultBasePort}, func(string) bool { return false })
	if err != nil {
		t.Fatal(err)
	}
	executable := filepath.Join(t.TempDir(), "my honua")
	if err := os.Symlink("/bin/echo", executable); err != nil {
		t.Fatal(err)
	}
	var printed strings.Builder
	New(layout, Config{Executable: executable}).next(&printed)
	script := []string{"PATH=; curl() { :; }\n"}
	for line := range strings.Lines(printed.String()) {
		if strings.HasPrefix(line, "  ") {
			script = append(script, line)
		}
	}
	out, err := exec.CommandContext(t.Context(), "sh", "-ec", strings.Join(script, "")).CombinedOutput()
	if err != nil || strings.Count(string(out), "--address") != 4 {
		t.Errorf("%v: %s", err, out)
	}
}
