//go:build unix

package clusterapply

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// localSSH returns an SSH whose host is a shell of this machine, for a user whose sudo is the given script.
func localSSH(t *testing.T, sudo, script string) SSH {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "with space")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	for name, content := range map[string]string{
		"ssh":  `[ "$1" != down ] || exit 255; PATH=${0%/*}:$PATH; exec sh -c "$2"`,
		"id":   "echo 1000",
		"sudo": sudo,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"+content+"\n"), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	ssh := NewSSH("sh '" + dir + "/ssh'")
	ssh.script = script
	return ssh
}

const permissiveSudo = `shift; exec "$@"`

func TestRemoteArgumentsStayText(t *testing.T) {
	ssh := localSSH(t, permissiveSudo, `printf '%s|' "$@"; cat`)
	words := []string{"$(echo a)", "`echo b`", "it's", `"c" \ d`, "e; f", "*", "", "-g", "h\ni", "~"}
	output, _, err := ssh.run(t.Context(), "host", strings.NewReader("input"), words...)
	if want := strings.Join(words, "|") + "|input"; err != nil || string(output) != want {
		t.Errorf("got %q, %v; want %q", output, err, want)
	}
}

func TestRemoteFailuresAreToldApart(t *testing.T) {
	for want, test := range map[error]struct{ host, sudo, script string }{
		errUnreachable: {"down", permissiveSudo, "true"},
		errNoSudo:      {"host", "exit 1", "true"},
		errLocked:      {"host", permissiveSudo, "exit 75"},
	} {
		if _, err := localSSH(t, test.sudo, test.script).lock(t.Context(), test.host); !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
	}
}

func TestFailedCommandDoesNotShowItsReport(t *testing.T) {
	_, _, err := localSSH(t, permissiveSudo, "echo secret; echo cause >&2; exit 1").run(t.Context(), "host", nil)
	if err == nil || strings.Contains(err.Error(), "secret") || !strings.Contains(err.Error(), "cause") {
		t.Errorf("got %v", err)
	}
}

func TestTruncatedReportIsNoEmptyHost(t *testing.T) {
	const report = "Welcome!\nhonua-fact machine TGludXggYWFyY2g2NA==\r\nhonua-fact log eWVz\n"
	if _, err := parseHost([]byte(report)); err == nil {
		t.Error("a truncated report is accepted")
	}
	host, err := parseHost([]byte(report + "honua-fact complete eWVz\n"))
	if err != nil || host.Platform != "linux/arm64" || !host.HasState {
		t.Errorf("got %+v, %v", host, err)
	}
}

func TestReadBinaryRefusesOtherPrograms(t *testing.T) {
	for _, name := range []string{must(os.Executable()), "agent.sh"} {
		if _, err := ReadBinary(name); err == nil || !strings.Contains(err.Error(), "not a honua binary") {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
