package recovery

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/s3server"
)

func TestOutputGoesToAPipeOrARegularFile(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{Nodes: 1})
	shell := backupShell(t, c, s3server.New(t), nil)
	const save = "honua cluster snapshot save "
	expectShell(t, shell, save+"- 2>summary | honua cluster snapshot restore - --reason drill --yes", 0, "the piped backup is restored")
	expectShell(t, shell, "cat summary", 0, "the piped backup is intact")
	expectShell(t, shell, save+"- -o json 2>summary >piped.snap; honua cluster snapshot inspect <(cat piped.snap); cat summary", 0, "is intact", `"file": "-"`)
	expectShell(t, shell, save+"- 1<piped.snap", 1) // it cannot write there
	expectShell(t, shell, "honua debug bundle - 2>summary | tar -tz; cat summary", 0, "honua-debug-", "look into it")
	expectShell(t, shell, "honua plan "+c.Repo.Dir+" -e development --output-file - | grep -c .", 0)

	expectShell(t, shell, "mkfifo fifo; mkdir folder; ln -s piped.snap link", 0)
	for _, target := range []string{"fifo", "folder", "link"} {
		expectShell(t, shell, save+target, 1, "not a regular file")
		expectShell(t, shell, "honua debug bundle "+target, 1, "is there already")
	}
	for _, target := range []string{"-", "fifo"} {
		expectShell(t, shell, "honua audit export --append "+target, 1, "needs a regular file")
	}
	for _, target := range []string{"folder/", "s3://gis-backups", "s3://gis-backups/prod/"} {
		expectShell(t, shell, save+target, 1, "names no file")
	}
	expectShell(t, shell, save+"gs://gis-backups/honua.snap", 1, "not supported")
	expectShell(t, shell, "honua cluster snapshot list missing", 1, "missing")
	expectShell(t, shell, "test -p fifo -a -L link -a ! -e ./-; honua cluster snapshot list .", 0, "piped.snap")
}

func TestNightlySaveKeepsTheCompleteBackupAfterADiskError(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{Nodes: 1})
	var hashes []string
	for _, city := range []string{"Aosta", "Bari", "Como"} {
		commit, hash := commitCity(c.Repo, city)
		c.AwaitServed(development, commit)
		hashes = append(hashes, hash)
	}
	shell := backupShell(t, c, s3server.New(t), nil)
	const save = "honua cluster snapshot save honua.snap"
	complete := expectShell(t, shell, save+" >/dev/null; cksum honua.snap", 0)

	// The oldest version is neither served nor the target of a rollback, and the head of the branch lacks its file.
	damaged := filepath.Join(c.Nodes[0].Dir, "cluster", "data", hashes[0])
	intact := storedFile(t, c.Nodes[0], hashes[0])
	replace := func(content []byte) {
		_ = os.Remove(damaged) // it is read-only, or the node has deleted it
		if err := os.WriteFile(damaged, content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	replace(make([]byte, len(intact)))
	expectShell(t, shell, save, 1)
	awaitStatus(t, c, "backups are incomplete")
	expectShell(t, shell, save, 1, "honua.snap.incomplete is incomplete", hashes[0])
	expectShell(t, shell, "honua cluster snapshot save - >/dev/null", 1, "the piped backup is incomplete")
	expectShell(t, shell, "cksum honua.snap", 0, complete)

	c.CLI("data", "remove", hashes[0], "--reason", "no copy is left").Expect(t, 0)
	expectShell(t, shell, save+"; test ! -e honua.snap.incomplete; honua status --exit-code", 0, "honua.snap is intact")
}

// awaitStatus waits until honua status has all the texts, and returns it.
func awaitStatus(t *testing.T, c *harness.Cluster, texts ...string) (out string) {
	t.Helper()
	harness.Eventually(t, harness.StartWithin, func() error {
		out = c.CLI("status").Out
		for _, text := range texts {
			if !strings.Contains(strings.Join(strings.Fields(out), " "), text) {
				return fmt.Errorf("%q is missing in:\n%s", text, out)
			}
		}
		return nil
	})
	return out
}

func TestCredentialsWithTheRoleBackupOnlySaveBackups(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{Nodes: 1, Secure: true})
	var created struct{ Token string }
	c.CLI("token", "create", "--identity", "nightly", "--role", "backup", "-o", "json").Expect(t, 0).Decode(t, &created)
	certificate := c.IssueClient("nightly", "--role", "backup")
	shell := backupShell(t, c, s3server.New(t), nil)
	shell.Env = append(shell.Env, "HONUA_CA="+c.CAFile(), "HONUA_TOKEN="+created.Token)
	expectShell(t, shell, "honua cluster snapshot save honua.snap; honua whoami", 0, "is intact", "Roles:    backup")
	expectShell(t, shell, "honua cluster snapshot restore honua.snap --reason no --yes", 4)
	expectShell(t, shell, "honua status", 4)
	c.As(certificate, "cluster", "snapshot", "save", filepath.Join(shell.Dir, "other.snap")).Expect(t, 0)
	c.As(certificate, "status").Expect(t, 4)
}
