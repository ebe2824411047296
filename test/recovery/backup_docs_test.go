package recovery

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/pages"
	"github.com/honua-io/honua-gitops/test/lib/s3server"
)

// backupShell returns a shell in an empty folder, whose CLI uses a cluster and a store. The scripts replace programs.
func backupShell(t *testing.T, c *harness.Cluster, store *s3server.Server, scripts map[string]string) *pages.Shell {
	t.Helper()
	programs := harness.Programs(t)
	for name, script := range scripts {
		if err := os.WriteFile(filepath.Join(programs, name), []byte("#!/bin/sh\n"+script+"\n"), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	env := append(store.Environ(), "PATH="+programs+":"+os.Getenv("PATH"), "HONUA_ADDRESS="+strings.Join(c.Addresses(), ","))
	return &pages.Shell{Dir: t.TempDir(), Env: env}
}

// expectShell runs a command, which must exit with a code and print all the texts.
func expectShell(t *testing.T, shell *pages.Shell, command string, code int, texts ...string) string {
	t.Helper()
	process := shell.Command(t.Context(), command)
	out, _ := process.CombinedOutput()
	missing := process.ProcessState.ExitCode() != code
	for _, text := range texts {
		missing = missing || !strings.Contains(string(out), text)
	}
	if missing {
		t.Fatalf("%s: want exit code %d and %q, got %d:\n%s", command, code, texts, process.ProcessState.ExitCode(), out)
	}
	return string(out)
}

// The commands that save or copy backups work as the manual has them. In the night after a loss, each fails, and leaves the
// earlier copies as they were.
func TestDocumentedBackupsSurviveAHostThatIsDown(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{Nodes: 1})
	shell := backupShell(t, c, s3server.New(t), map[string]string{"age": "cat", "ssh": "test ! -e down && echo files"})
	shell.Env = append(shell.Env, "RECIPIENT=age1example")
	const plain = "set +o pipefail; " // as in cron
	jobs := []string{"honua cluster snapshot save backup.snap", pages.One(t, "console systemd copy-backups").Commands()[0]}
	for _, job := range jobs {
		expectShell(t, shell, plain+job, 0)
	}
	for _, block := range pages.Marked(t, "backups") {
		for _, command := range block.Commands() {
			block.CheckOutput(t, command, expectShell(t, shell, plain+command, 0))
			if strings.Contains(command, "snapshot save") {
				jobs = append(jobs, command)
			}
		}
	}
	const copies = "cksum *.snap honua-*.age backups-*.tar; honua cluster snapshot inspect s3://gis-backups/production/before-the-move.snap"
	before := expectShell(t, shell, "cat honua-*.age | honua cluster snapshot inspect - >/dev/null; "+copies, 0)

	c.Nodes[0].Stop()
	expectShell(t, shell, "touch down", 0)
	for _, job := range jobs {
		expectShell(t, shell, plain+strings.Replace(job, "snapshot save", "snapshot save --timeout 1s", 1)+" && exit 0; exit 9", 9)
	}
	if after := expectShell(t, shell, copies, 0); after != before {
		t.Errorf("the copies were\n%s\nand are\n%s", before, after)
	}
}
