//go:build system

package system

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/pages"
)

// host is like a separate machine, with its own files and network. It sees /etc, /var, /usr/local/bin and the
// module's folder of this machine, but what it writes there is deleted after the test. All hosts of a test share
// /srv. A host does not see the state that make run or make dev-postgis has left in the module's folder.
type host struct {
	t   *testing.T
	pid int
	// module is the folder of the module, in which the shells of the host begin.
	module string
}

const hostSetup = `
ip link set lo up
mount -t tmpfs tmpfs "$1"
number=0
for place in /etc /var /usr/local/bin "$2"; do
  mkdir -p "$1/upper$number" "$1/work$number" "$place"
  mount -t overlay overlay -o "lowerdir=$place,upperdir=$1/upper$number,workdir=$1/work$number" "$place"
  number=$((number + 1))
done
rm -rf "$2/.honua-dev" "$2/.honua-postgis"
mkdir -p /srv
mount --bind "$3" /srv
mkdir -p /etc/honua /var/honua
rm -f /usr/local/bin/sudo
printf '#!/bin/sh\nexec "$@"\n' >/usr/local/bin/sudo
chmod 755 /usr/local/bin/sudo
`

func newHost(t *testing.T, shared string) *host {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Fatal("hosts with files and a network of their own need root")
	}
	dir := t.TempDir()
	process, err := harness.StartProcess(exec.Command("unshare", "--mount", "--net", "--propagation", "private", "sleep", "infinity"), filepath.Join(dir, "log"))
	must(t, err)
	t.Cleanup(process.Kill)
	h := &host{t: t, pid: process.PID, module: pages.Root(t)}
	harness.Eventually(t, harness.StartWithin, func() error {
		name, err := os.ReadFile(filepath.Join("/proc", strconv.Itoa(h.pid), "comm"))
		if err == nil && strings.TrimSpace(string(name)) != "sleep" {
			err = errors.New("the namespaces are not made yet")
		}
		return err
	})
	files := filepath.Join(dir, "files")
	must(t, os.Mkdir(files, 0o755))
	command(t, "nsenter", append(h.enter(), "bash", "-euc", hostSetup, "-", files, h.module, shared)[1:]...)
	return h
}

// enter returns the beginning of a command line that runs a command on the host.
func (h *host) enter() []string { return []string{"nsenter", "-t", strconv.Itoa(h.pid), "-m", "-n"} }

// shell returns a shell that begins in the module's folder of the host.
func (h *host) shell() *pages.Shell {
	return &pages.Shell{
		Wrap: append(h.enter(), "--wdns="+h.module),
		Env:  []string{"GIT_AUTHOR_NAME=Ada", "GIT_AUTHOR_EMAIL=ada@example.com", "GIT_COMMITTER_NAME=Ada", "GIT_COMMITTER_EMAIL=ada@example.com"},
	}
}

// run runs a command in a new shell.
func (h *host) run(line string) string {
	h.t.Helper()
	out, err := h.shell().Run(h.t, line)
	must(h.t, err)
	return out
}

// typeAll runs the commands of blocks, each block in a new shell.
func (h *host) typeAll(blocks []pages.Block) {
	h.t.Helper()
	for _, block := range blocks {
		shell := h.shell()
		for _, line := range block.Commands() {
			h.typed(block, shell, line)
		}
	}
}

// lasting reports whether a command runs until Ctrl-C, and returns what it prints when the next command can follow.
func lasting(line string) (says string, is bool) {
	if strings.Contains(line, "&& honua dev ") {
		return "waits for your approval", true
	}
	for begin, says := range map[string]string{"make run": "\nready", "make dev-postgis": "PostgreSQL is ready", "honua server": "", "honua deployment watch": ""} {
		if strings.HasPrefix(line, begin) {
			return says, true
		}
	}
	return "", false
}

// typed runs one command, and returns its output. If it asks for something over HTTP, the answer must not be empty.
func (h *host) typed(block pages.Block, shell *pages.Shell, line string) string {
	h.t.Helper()
	if says, is := lasting(line); is {
		h.start(shell, line, says)
		return ""
	}
	out, err := shell.Run(h.t, line)
	if _, file, ok := strings.Cut(line, " -o /tmp/"); ok && err == nil { // the answer is in the file
		out, err = shell.Run(h.t, "du -b /tmp/"+file)
		if strings.HasPrefix(out, "0") {
			err = errors.New("the file is empty")
		}
	}
	if err != nil || (strings.HasPrefix(line, "curl") && (strings.TrimSpace(out) == "" || strings.Contains(out, "null\n"))) {
		h.t.Errorf("%s: %s: %v\n%s", block.Place(), line, err, out)
	}
	block.CheckOutput(h.t, line, out)
	return out
}

// startWithin is how long a command may take until it is ready. It is long because make run builds the program first.
const startWithin = 5 * time.Minute

// interruptWithin is how long a command may take to end after Ctrl-C.
const interruptWithin = 30 * time.Second

// start starts a command that runs until Ctrl-C, and waits until it prints something. The command is interrupted when
// the test ends.
func (h *host) start(shell *pages.Shell, line, says string) {
	h.t.Helper()
	output := filepath.Join(h.t.TempDir(), "output")
	ctx := context.WithoutCancel(h.t.Context()) // the test's own context ends before the cleanup
	process, err := harness.StartProcess(shell.Command(ctx, line), output)
	must(h.t, err)
	h.t.Cleanup(func() {
		interrupt(h.t, process, line)
		if h.t.Failed() {
			h.t.Logf("%s said\n%s", line, tail(read(h.t, output)))
		}
	})
	harness.Eventually(h.t, startWithin, func() error {
		if said := read(h.t, output); !strings.Contains(said, says) {
			return fmt.Errorf("%s does not say %q", line, says)
		}
		return nil
	})
}

// interrupt does what Ctrl-C does: it sends the signal to every process of the command.
func interrupt(t *testing.T, process *harness.Process, line string) {
	t.Helper()
	if !process.Running() {
		t.Errorf("%s ended by itself", line)
		return
	}
	must(t, syscall.Kill(-process.PID, syscall.SIGINT))
	select {
	case <-process.Ended():
	case <-time.After(interruptWithin):
		process.Kill()
		t.Errorf("%s went on after Ctrl-C", line)
	}
}

func tail(text string) string {
	const limit = 4000
	return text[max(0, len(text)-limit):]
}

// connect connects the hosts to one network, in which they have the addresses from 10.0.0.1 on. The first host has
// the bridge.
func connect(t *testing.T, hosts []*host) {
	t.Helper()
	hosts[0].run("ip link add wire type bridge && ip addr add 10.0.0.1/24 dev wire && ip link set wire up")
	for i, h := range hosts[1:] {
		hosts[0].run(fmt.Sprintf("ip link add to%[1]d type veth peer name eth0 netns %[2]d && ip link set to%[1]d master wire up", i+2, h.pid))
		h.run(fmt.Sprintf("ip addr add 10.0.0.%d/24 dev eth0 && ip link set eth0 up", i+2))
	}
}
