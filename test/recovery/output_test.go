package recovery

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

func makeFIFO(t *testing.T, path string) string {
	t.Helper()
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// startWithPipe starts a single node whose log goes to a pipe that is full, and that nobody reads.
func startWithPipe(t *testing.T) (c *harness.Cluster, reader *os.File) {
	fifo := makeFIFO(t, filepath.Join(t.TempDir(), "log"))
	reader, err := os.OpenFile(fifo, os.O_RDWR, 0) // with O_RDWR, opening a FIFO does not block
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { reader.Close() })
	filler, err := syscall.Open(fifo, syscall.O_WRONLY|syscall.O_NONBLOCK|syscall.O_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer syscall.Close(filler)
	for err == nil {
		_, err = syscall.Write(filler, []byte("\n"))
	}
	return harness.Start(t, harness.Options{Nodes: 1, Launch: func(_ *harness.Node, command *exec.Cmd) *exec.Cmd {
		return exec.Command("sh", append([]string{"-c", `exec "$@" 2>"$0"`, fifo}, command.Args...)...)
	}}), reader
}

func awaitStatusText(t *testing.T, c *harness.Cluster, text string) {
	t.Helper()
	harness.Eventually(t, harness.DeployWithin, func() error {
		if r := c.CLI("status"); !strings.Contains(strings.Join(strings.Fields(r.Out), " "), text) {
			return fmt.Errorf("status does not say %q:\n%s%s", text, r.Out, r.Err)
		}
		return nil
	})
}

// I32
func TestNodeWorksWhileItsLogOutputIsBlocked(t *testing.T) {
	t.Parallel()
	c, _ := startWithPipe(t)
	c.AwaitServed("development", c.Repo.SetTitle("development", "Towns"))
	c.AwaitSettled("development")
	c.CLI("deployment", "rollback", "-e", "development", "--reason", "wrong").Expect(t, 0)
	awaitStatusText(t, c, "log output is blocked")
	c.Nodes[0].Stop()
}

func TestNodeOutlivesTheReaderOfItsLog(t *testing.T) {
	t.Parallel()
	c, reader := startWithPipe(t)
	reader.Close()
	c.AwaitServed("development", c.Repo.SetTitle("development", "Towns"))
	awaitStatusText(t, c, "log messages cannot be written")
	r, err := c.Nodes[0].Get(t.Context(), "/metrics")
	if metrics := string(r.Body); err != nil || strings.Contains(metrics, "honua_log_dropped_messages_total 0") {
		t.Errorf("no message counts as dropped: %v", err)
	}
	wantText(t, string(r.Body), "honua_log_dropped_messages_total")
	c.Nodes[0].Stop()
}

// A SIGHUP during startup must not terminate a node. The test replaces the settings file with a FIFO, so that the node
// blocks while it reads its settings, and sends the signal at that point.
func TestHangupDuringTheStartDoesNotEndANode(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{Nodes: 1, Idle: true})
	n := c.Nodes[0]
	settings := readFile(t, n.SettingsFile())
	kept := n.SettingsFile() + ".kept"
	if err := os.Rename(n.SettingsFile(), kept); err != nil {
		t.Fatal(err)
	}
	makeFIFO(t, n.SettingsFile())
	n.Start()
	var pipe *os.File
	harness.Eventually(t, harness.StartWithin, func() (err error) {
		pipe, err = os.OpenFile(n.SettingsFile(), os.O_WRONLY|syscall.O_NONBLOCK, 0) // fails until the node has opened the FIFO
		return err
	})
	hangup := n.Signal(syscall.SIGHUP)
	_, err := pipe.WriteString(settings)
	if err := errors.Join(hangup, err, os.Rename(kept, n.SettingsFile()), pipe.Close()); err != nil {
		t.Fatal(err)
	}
	n.AwaitReady()
	n.Stop()
	wantText(t, n.Log(), "log levels were read again", "the node stopped in order")
}

func TestNodeThatLostItsLogKeepsARollback(t *testing.T) {
	t.Parallel()
	backups := t.TempDir()
	c := harness.Start(t, harness.Options{Nodes: 1, Adjust: func(_ *harness.Node, s harness.Section) {
		s["Backup"] = harness.Section{"Directory": backups}
	}})
	n := c.Nodes[0]
	good := c.AwaitSettled("development").GetActiveDigest()
	c.AwaitServed("development", c.Repo.SetTitle("development", "Wrong"))
	c.AwaitSettled("development")
	c.CLI("deployment", "rollback", "-e", "development", "--reason", "wrong").Expect(t, 0)
	backup := filepath.Join(t.TempDir(), "backup.snap")
	c.CLI("cluster", "snapshot", "save", backup).Expect(t, 0)
	n.Stop()
	if err := os.Remove(filepath.Join(n.Dir, "cluster", "raft.db")); err != nil {
		t.Fatal(err)
	}

	n.Start()
	marker := filepath.Join(n.Dir, "cluster", "new-cluster")
	harness.Eventually(t, 30*time.Second, func() error {
		r, err := n.Get(t.Context(), "/health/ready")
		if err != nil || !strings.Contains(string(r.Body), backups) || !strings.Contains(string(r.Body), marker) {
			return fmt.Errorf("the node does not name the backups and the marker: %s, %w", r.Body, err)
		}
		return n.Serves("development", good)
	})
	awaitStatusText(t, c, "has lost its Raft log")

	c.StopReader("a new cluster serves nothing before the restore")
	writeFile(t, marker, "")
	c.Leader()
	awaitStatusText(t, c, "restore the latest backup: honua cluster snapshot restore")
	c.CLI("cluster", "snapshot", "restore", backup, "--reason", "the log was lost", "--yes").Expect(t, 0)
	c.CLI("environment", "sync", "development")
	if e := c.AwaitSettled("development"); e.GetActiveDigest() != good || n.Serves("development", good) != nil {
		t.Errorf("the version that was rolled back is served again: %v", e)
	}
}
