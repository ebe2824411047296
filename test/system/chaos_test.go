//go:build system

package system

import (
	"bytes"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/failpoint"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// chaosWithin is how long a short run of the chaos program may take.
const chaosWithin = 10 * time.Minute

// chaos runs the chaos program on real clusters, and expects that every promise held.
func chaos(t *testing.T, args ...string) {
	t.Parallel()
	dir := t.TempDir()
	honua := buildFor(t, dir, "honua", "-tags", "chaos", "github.com/honua-io/honua-gitops/cmd/honua")
	program := buildFor(t, dir, "honua-chaos", "github.com/honua-io/honua-gitops/test/chaos/cmd/honua-chaos")
	if content, err := os.ReadFile(honua); err != nil || !bytes.Contains(content, []byte(failpoint.BeforeVote)) {
		t.Fatalf("the binary has no window %q: %v", failpoint.BeforeVote, err)
	}
	left, err := os.MkdirTemp("", "honua-chaos-") // kept if the run fails
	must(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), chaosWithin)
	defer cancel()
	command := exec.CommandContext(ctx, program, append([]string{"run", "--honua", honua, "--dir", left, "--seed", strconv.FormatUint(harness.Seed(t), 10)}, args...)...)
	out, err := command.CombinedOutput()
	if err != nil || !strings.Contains(string(out), " lost=0 double=0\n") {
		t.Fatalf("%v: see %s\n%s", err, left, out)
	}
	t.Logf("%s", out)
	must(t, os.RemoveAll(left))
}

func buildFor(t *testing.T, dir, name string, args ...string) string {
	t.Helper()
	program := filepath.Join(dir, name)
	command := exec.CommandContext(t.Context(), "go", append([]string{"build", "-o", program}, args...)...)
	command.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := command.CombinedOutput(); err != nil {
		t.Fatalf("go build: %v\n%s", err, out)
	}
	return program
}
