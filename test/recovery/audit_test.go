package recovery

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

func readFile(t *testing.T, path string) string {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

func writeFile(t *testing.T, path, content string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
}

func wantText(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is missing in:\n%s", part, text)
		}
	}
}

// I16: after `honua audit export --append FILE`, the file must contain every audit record. If that is not possible, the
// command must fail without changing the file.
func TestAuditArchiveAcrossRestores(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{Nodes: 1})
	dir := t.TempDir()
	archive := filepath.Join(dir, "audit.jsonl")
	early := filepath.Join(dir, "early.jsonl")
	backup := filepath.Join(dir, "backup.snap")
	decide := func(c *harness.Cluster, reason string) {
		c.CLI("environment", "pause", "--all", "--reason", reason).Expect(t, 0)
		c.CLI("environment", "resume", "--all").Expect(t, 0)
	}
	wantComplete := func(c *harness.Cluster, file string) {
		t.Helper()
		c.CLI("audit", "export", "--append", file).Expect(t, 0)
		harness.CLI(t, nil, "audit", "verify", file).Expect(t, 0)
		if all := c.CLI("audit", "export").Expect(t, 0).Out; all != readFile(t, file) {
			t.Fatalf("the cluster has:\n%s\nthe archive has:\n%s", all, readFile(t, file))
		}
	}
	wantRefused := func(c *harness.Cluster) {
		t.Helper()
		before := readFile(t, archive)
		wantText(t, c.CLI("audit", "export", "--append", archive).Expect(t, 1).Err, "does not have the file's last record", "start a new one")
		if readFile(t, archive) != before {
			t.Error("the archive was changed")
		}
	}

	c.AwaitSettled("development")
	wantComplete(c, early)
	c.CLI("cluster", "snapshot", "save", backup).Expect(t, 0)
	decide(c, "after the backup, with \"quotes\", <tags> and Ümlauts")
	wantComplete(c, archive)
	wantComplete(c, archive)
	decide(c, "before the restore")
	c.CLI("cluster", "snapshot", "restore", backup, "--reason", "the first restore", "--yes").Expect(t, 0)
	decide(c, "after the restore")
	writeFile(t, archive, readFile(t, archive)+`{"sequence":9`) // a truncated line, as a full disk leaves
	wantComplete(c, archive)
	wantText(t, readFile(t, archive), "after the backup", "before the restore", "the first restore", "after the restore")
	c.CLI("audit", "export", "--append", archive, "-e", "development").Expect(t, 1)

	// A new cluster that is restored from the backup has only the audit records up to that backup. It can append to
	// early.jsonl, which was exported before the backup. It must refuse to append to audit.jsonl, whose later records
	// are missing from the new cluster's audit log.
	replacement := harness.Start(t, harness.Options{Nodes: 1, Unready: true, Adjust: func(_ *harness.Node, s harness.Section) {
		s["GitOps"].(harness.Section)["StartPaused"] = true
	}})
	replacement.Leader()
	wantRefused(replacement)
	replacement.CLI("cluster", "snapshot", "restore", backup, "--reason", "the second restore", "--yes").Expect(t, 0)
	wantRefused(replacement)
	records := strings.Count(readFile(t, archive), "\n")
	wantText(t, replacement.CLI("audit", "export", "--after", fmt.Sprint(records)).Expect(t, 1).Err, "before record")
	for range 5 { // until the new cluster's sequence numbers pass those of the archive
		decide(replacement, "in the new cluster")
	}
	wantRefused(replacement)
	replacement.AwaitSettled("development")
	wantComplete(replacement, early)

	// `honua audit verify` accepts an export that starts in the middle of the audit log, and detects tampering even in
	// the first record of that export.
	middle := c.CLI("audit", "export", "--after", "2").Expect(t, 0).Out
	writeFile(t, archive, middle)
	harness.CLI(t, nil, "audit", "verify", archive).Expect(t, 0)
	writeFile(t, archive, strings.Replace(middle, `"actor":"`, `"actor":"not `, 1))
	wantText(t, harness.CLI(t, nil, "audit", "verify", archive).Expect(t, 1).Err, "line 1: record 3")
}
