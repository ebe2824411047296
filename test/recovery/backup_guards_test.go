package recovery

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// The manual's nightly job always saves to the same file. It runs on while the server is lost, reinstalled and restored.
func TestNightlySaveKeepsTheBackupOfALostClusterUntilItIsRestored(t *testing.T) {
	t.Parallel()
	lost, _ := approved(t, 1)
	path := filepath.Join(t.TempDir(), "honua.snap")
	save := []string{"cluster", "snapshot", "save", path}
	lost.CLI(save...).Expect(t, 0)
	lost.CLI(save...).Expect(t, 0)
	only, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	isKept := func() bool {
		now, err := os.ReadFile(path)
		return err == nil && bytes.Equal(now, only)
	}

	reinstalled := harness.Start(t, harness.Options{Nodes: 1, Environments: []string{production}, Unready: true})
	reinstalled.Leader()
	refusal := reinstalled.CLI(save...).Expect(t, 1).Err
	if !isKept() || !strings.Contains(refusal, "snapshot restore") {
		t.Fatalf("the backup is kept: %t; the command says %q", isKept(), refusal)
	}

	reinstalled.CLI("cluster", "snapshot", "restore", path, "--reason", "the server was lost", "--yes").Expect(t, 0)
	reinstalled.CLI(save...).Expect(t, 0)
	if isKept() {
		t.Error("the job saves nothing after the restore")
	}

	// The first cluster lacks what has happened since, so it must not replace the file either.
	lost.CLI(save...).Expect(t, 1)
}
