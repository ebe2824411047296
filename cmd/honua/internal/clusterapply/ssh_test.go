//go:build linux

package clusterapply

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/installer"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
)

// localHost is an SSH whose hosts are shells of this machine, with a folder of its own for the lock and for stand-ins.
type localHost struct {
	SSH
	t   *testing.T
	dir string
}

func newLocalHost(t *testing.T) *localHost {
	t.Helper()
	h := &localHost{t: t, dir: filepath.Join(t.TempDir(), "with space")}
	if err := os.Mkdir(h.dir, 0o700); err != nil {
		t.Fatal(err)
	}
	h.standIn("ssh", `echo "$*" >>"${0%/*}/logins"; echo Welcome; PATH=${0%/*}:$PATH; exec "$2"`)
	h.standIn("id", "echo 1000")
	h.standIn("sudo", `shift; exec "$@"`)
	h.SSH = must(NewSSH("exec sh '"+h.dir+"/ssh'", io.Discard))
	h.directory = filepath.Join(h.dir, "run")
	h.temporary = []string{h.path("honua.upload")}
	return h
}

func (h *localHost) path(name string) string { return filepath.Join(h.dir, name) }

func (h *localHost) standIn(name, script string) {
	if err := os.WriteFile(h.path(name), []byte("#!/bin/sh\n"+script+"\n"), 0o700); err != nil {
		h.t.Fatal(err)
	}
}

// onlyTools hides all programs of this machine from the host, apart from these.
func (h *localHost) onlyTools(names ...string) {
	for _, name := range names {
		if err := os.Symlink(must(exec.LookPath(name)), h.path(name)); err != nil {
			h.t.Fatal(err)
		}
	}
	h.standIn("ssh", `PATH=${0%/*}; exec "$2"`)
}

func (h *localHost) connect() *Fleet {
	h.t.Helper()
	fleet, err := Connect(h.t.Context(), h.SSH, []nodearchive.Node{{Name: "n1", Host: "host1"}})
	if err != nil {
		h.t.Fatal(err)
	}
	h.t.Cleanup(fleet.Close)
	return fleet
}

func (h *localHost) locked() *Fleet {
	h.t.Helper()
	fleet := h.connect()
	if err := fleet.Lock(h.t.Context(), io.Discard); err != nil {
		h.t.Fatal(err)
	}
	return fleet
}

// binary returns a script of several chunks that passes for a binary.
func (h *localHost) binary() *Binary {
	content := append([]byte("#!/bin/sh\nexit 0\n"), bytes.Repeat([]byte("#"), 2*uploadChunk)...)
	if err := os.WriteFile(h.path("source"), content, 0o600); err != nil {
		h.t.Fatal(err)
	}
	return &Binary{Path: h.path("source"), Digest: nodearchive.Digest(content)}
}

func TestArgumentsAndInputStayText(t *testing.T) {
	h := newLocalHost(t)
	words := []string{"$(echo a)", "`echo b`", "it's", `"c" \ d`, "e; f", "*", "", "-g", "h\ni", "~", "j\n"}
	args := append([]string{"sh", "-c", `printf '%s|' "$@"; cat`, "sh"}, words...)
	output, err := h.connect().machines["n1"].outputOf(t.Context(), command{args: args, input: []byte("in\x00put\n\n")})
	if want := strings.Join(words, "|") + "|in\x00put\n\n"; err != nil || string(output) != want {
		t.Errorf("got %q, %v; want %q", output, err, want)
	}
}

// A remote command of one plain word means the same in every login shell, including tcsh.
func TestEachHostHasOneLoginAndTheyDoNotOverlap(t *testing.T) {
	h := newLocalHost(t)
	h.standIn("ssh", `cd "${0%/*}"; mkdir prompt || exit 1; echo "$*" >>logins; sleep 0.1; rmdir prompt; PATH=$PWD:$PATH; exec "$2"`)
	fleet, err := Connect(t.Context(), h.SSH, []nodearchive.Node{{Name: "n1", Host: "host1"}, {Name: "n2", Host: "host2"}})
	if err != nil {
		t.Fatal(err)
	}
	defer fleet.Close()
	for _, node := range []string{"n1", "n2", "n1"} {
		must(fleet.machines[node].outputOf(t.Context(), command{args: []string{"true"}}))
	}
	if logins := string(must(os.ReadFile(h.path("logins")))); logins != "host1 sh\nhost2 sh\n" {
		t.Errorf("the logins are %q", logins)
	}
}

func TestLoginFailuresAreToldApart(t *testing.T) {
	for name, test := range map[string]struct {
		arrange func(*localHost)
		want    error
		text    string
	}{
		"down": {func(h *localHost) { h.standIn("ssh", "echo refused >&2; exit 255") }, errUnreachable, "refused"},
		"host key": {func(h *localHost) {
			h.standIn("ssh", "echo '@    WARNING: REMOTE HOST IDENTIFICATION HAS CHANGED!     @' >&2; exit 255")
		}, errHostKeyChanged, "ssh-keygen -R host1"},
		"password": {func(h *localHost) { h.standIn("sudo", "echo a password is required >&2; exit 1") }, errNoSudo, "required"},
		"requiretty": {func(h *localHost) {
			h.standIn("sudo", "echo 'sudo: sorry, you must have a tty to run sudo' >&2; exit 1")
		}, errRequireTTY, "requiretty"},
		"no flock": {func(h *localHost) { h.onlyTools("sh", "true", "base64") }, errMissingTool, "flock"},
		"no sudo":  {func(h *localHost) { h.onlyTools("sh"); _ = os.Remove(h.path("sudo")) }, errMissingTool, "sudo"},
	} {
		t.Run(name, func(t *testing.T) {
			h := newLocalHost(t)
			test.arrange(h)
			if _, err := h.open(t.Context(), "host1"); !errors.Is(err, test.want) || !strings.Contains(err.Error(), test.text) {
				t.Errorf("got %v, want %v with %q", err, test.want, test.text)
			}
		})
	}
}

func TestFailedCommandShowsItsMessagesButNotItsOutput(t *testing.T) {
	m := newLocalHost(t).connect().machines["n1"]
	_, err := m.outputOf(t.Context(), command{args: []string{"sh", "-c", "echo secret; echo cause >&2; exit 1"}})
	if err == nil || strings.Contains(err.Error(), "secret") || !strings.Contains(err.Error(), "cause") {
		t.Errorf("got %v", err)
	}
	if _, err := m.outputOf(t.Context(), command{args: []string{"no-such-program"}}); !errors.Is(err, errMissingTool) {
		t.Errorf("got %v", err)
	}
}

func TestCommandThatHangsSaysWhatWasAwaited(t *testing.T) {
	m := newLocalHost(t).connect().machines["n1"]
	_, err := m.run(t.Context(), command{args: []string{"sleep", "1"}, purpose: "wake up", timeout: time.Millisecond})
	if err == nil || !strings.Contains(err.Error(), "waiting for host1 to wake up") {
		t.Errorf("got %v", err)
	}
}

func TestHostIsNotChangedWithoutItsLock(t *testing.T) {
	for name, open := range map[string]func(*localHost) *Fleet{
		"never taken": (*localHost).connect,
		"lost with the connection": func(h *localHost) *Fleet {
			fleet := h.locked()
			_, _ = fleet.machines["n1"].run(t.Context(), command{args: []string{"sh", "-c", `kill $(cat "$1")`, "sh", h.path("pid")}})
			h.locked() // another run has it now
			return fleet
		},
	} {
		t.Run(name, func(t *testing.T) {
			h := newLocalHost(t)
			h.standIn("ssh", `echo $$ >"${0%/*}/pid"; PATH=${0%/*}:$PATH; exec "$2"`)
			h.standIn("honua", `touch "$0.ran"; echo {}`)
			fleet := open(h)
			fleet.machines["n1"].installer = h.path("honua")
			_, err := fleet.Perform(t.Context(), "n1", installer.Request{Operation: installer.Apply})
			if _, statErr := os.Stat(h.path("honua.ran")); err == nil || statErr == nil || !strings.Contains(err.Error(), "lock") {
				t.Errorf("got %v; the installer's trace: %v", err, statErr)
			}
		})
	}
}

func TestLockLastsWhileItsRunSendsHeartbeats(t *testing.T) {
	h := newLocalHost(t)
	h.lease = 2 * time.Second
	first := h.locked()
	var progress strings.Builder
	if err := h.connect().Lock(t.Context(), &progress); !errors.Is(err, errLocked) || !strings.Contains(progress.String(), "lock on host1") {
		t.Errorf("got %v after %q", err, &progress)
	}
	first.Close()
	h.locked()
}

func TestStalledUploadLosesItsLockAndItsFile(t *testing.T) {
	h := newLocalHost(t)
	h.lease = 2 * time.Second
	stalled := h.locked().machines["n1"]
	h.standIn("honua.upload", "the first chunks")
	stalled.mu.Lock() // as during a command, so that no heartbeat is sent
	fmt.Fprint(stalled.input, "1000 dHJ1ZQ==\nless than announced")
	defer stalled.mu.Unlock()

	h.lease = defaultLease
	h.locked()
	if _, err := os.Stat(h.path("honua.upload")); err == nil {
		t.Error("the partial upload is left")
	}
}

func TestUploadLeavesOnlyACompleteBinary(t *testing.T) {
	h := newLocalHost(t)
	m := h.locked().machines["n1"]
	binary := h.binary()
	target := h.path("honua.upload")

	h.standIn("cat", "head -c 10; echo No space left on device >&2; exit 1")
	err := m.upload(t.Context(), binary, target)
	if _, statErr := os.Stat(target); err == nil || !strings.Contains(err.Error(), "No space left") || statErr == nil {
		t.Errorf("on a full disk: %v; the file: %v", err, statErr)
	}
	h.standIn("cat", "head -c 10")
	if err := m.upload(t.Context(), binary, target); err == nil || !strings.Contains(err.Error(), "differs") {
		t.Errorf("a truncated copy: %v", err)
	}
	_ = os.Remove(h.path("cat"))
	if err := m.upload(t.Context(), binary, target); err != nil || nodearchive.Digest(must(os.ReadFile(target))) != binary.Digest {
		t.Errorf("a good upload: %v", err)
	}
}

func TestSSHOptionNeedsNoShellForTheHomeDirectory(t *testing.T) {
	t.Setenv("HOME", "/home/ada")
	t.Setenv("PATH", t.TempDir())
	if ssh, err := NewSSH("ssh -i ~/.ssh/prod", io.Discard); err != nil || strings.Join(ssh.command, " ") != "ssh -i /home/ada/.ssh/prod" {
		t.Errorf("got %q, %v", ssh.command, err)
	}
	if _, err := NewSSH("ssh -o 'User ada'", io.Discard); err == nil || !strings.Contains(err.Error(), "has no sh") {
		t.Errorf("got %v", err)
	}
}

func TestShortTimeoutIsOnlyForADirectLoginWithoutOneOfItsOwn(t *testing.T) {
	h := newLocalHost(t)
	t.Setenv("PATH", h.dir)
	for options, short := range map[string]bool{
		"connecttimeout none": true, "proxycommand none": true,
		"connecttimeout 120": false, "proxyjump bastion": false, "proxycommand open-browser %h": false,
	} {
		h.standIn("ssh", "echo 'user ada'; echo '"+options+"'")
		arguments := must(NewSSH("", io.Discard)).argumentsFor(t.Context(), "host")
		if strings.Contains(strings.Join(arguments, " "), "ConnectTimeout") != short {
			t.Errorf("with %s, the arguments are %q", options, arguments)
		}
	}
}

// follower is a person who creates a file on reading anything.
type follower struct{ file string }

func (f follower) Write(p []byte) (int, error) { return len(p), os.WriteFile(f.file, p, 0o600) }

func TestLoginCanWaitForAPersonWhoReadsItsMessage(t *testing.T) {
	h := newLocalHost(t)
	h.standIn("ssh", `printf 'Open the link\033[2J' >&2; until [ -s "${0%/*}/opened" ]; do sleep 0.01; done; PATH=${0%/*}:$PATH; exec "$2"`)
	h.screen = follower{h.path("opened")}
	must(h.SSH.open(t.Context(), "host")).close()
	if got := string(must(os.ReadFile(h.path("opened")))); !strings.HasPrefix(got, "Open the link") || strings.Contains(got, "\x1b") {
		t.Errorf("the person reads %q", got)
	}
}

// failingAt is a host with a running node, on which the command with one number fails.
type failingAt struct{ number, calls int }

func (f *failingAt) run(_ context.Context, c command) (result, error) {
	f.calls++
	line := strings.Join(c.args, " ")
	if f.calls == f.number {
		return result{}, errUnreachable
	}
	for _, response := range [][2]string{
		{"%Y", "100 1:1 /run/systemd/system\n100 1:2 /etc/honua/appsettings.Production.json\n201 1:3 /etc/honua/honua.env\n" +
			"200 1:4 /etc/honua/files/a b\n100 1:5 /etc/systemd/system/honua.service\n100 1:6 /var/honua/cluster/raft.db\n"},
		{"uname", "Linux aarch64"}, {"stat -f", "10 20 4096"}, {"ActiveState", "refreshing"}, {"UnitFileState", "disabled"},
		{"date", "200"}, {"sha256sum", "abc  file"}, {"honua.service", "Restart=no"},
	} {
		if strings.Contains(line, response[0]) {
			return result{Stdout: []byte(response[1])}, nil
		}
	}
	return result{}, nil
}

func TestInspectionIsCompleteOrFails(t *testing.T) {
	whole := &failingAt{}
	host, err := inspect(t.Context(), whole, []string{"files/a b"})
	got := fmt.Sprint(host.Platform, host.Service == Running, host.Disabled, host.UnitEdited, host.HasState, host.NotLoaded, host.Disk, host.Digests)
	if want := "linux/arm64true true true true [honua.env] {40960 81920} map[files/a b:abc honua.env:abc]"; err != nil || got != want {
		t.Errorf("got  %s, %v\nwant %s", got, err, want)
	}
	for number := 1; number <= whole.calls; number++ {
		if _, err := inspect(t.Context(), &failingAt{number: number}, []string{"files/a b"}); !errors.Is(err, errUnreachable) {
			t.Errorf("command %d failed, and the inspection returned %v", number, err)
		}
	}
}

func TestReadBinaryRefusesOtherPrograms(t *testing.T) {
	for _, name := range []string{must(os.Executable()), "session.sh"} {
		if _, err := ReadBinary(name); err == nil || !strings.Contains(err.Error(), "not a honua binary") {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestReleaseHasItsFormats(t *testing.T) {
	for output, want := range map[string]Release{
		`{"version": "0.12.0"}`: {Version: "0.12.0"},
		`{"version": "1.4.0", "oldestFormat": 14, "newestFormat": 15}`: {Version: "1.4.0", OldestFormat: 14, NewestFormat: 15},
		`{"version": "our-build"}`:                                     {Version: "our-build"},
		`Segmentation fault`:                                           {},
	} {
		if got, err := parseRelease([]byte(output)); got != want || (err != nil) != (want == Release{}) {
			t.Errorf("%s: got %+v, %v", output, got, err)
		}
	}
}
