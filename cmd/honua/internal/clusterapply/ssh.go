package clusterapply

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/installer"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
)

// asRoot runs its arguments as root, or exits with exitSudoMissing or exitSudoRefused.
const asRoot = `[ "$(id -u)" != 0 ] || exec "$@"; command -v sudo >/dev/null || exit 76; ` +
	`LC_ALL=C sudo -n true </dev/null || exit 77; exec sudo -n "$@"`

// Exit codes of asRoot, of a shell, and of ssh itself.
const (
	exitSudoMissing = 76
	exitSudoRefused = 77
	exitNotFound    = 127
	exitUnreachable = 255
)

// defaultLease is how long a host keeps the session, and so the lock, of a silent workstation.
const defaultLease = time.Minute

var (
	errUnreachable    = errors.New("cannot be reached over SSH")
	errHostKeyChanged = errors.New("its SSH host key has changed")
	errNoSudo         = errors.New("needs sudo without a password")
	errRequireTTY     = errors.New("allows sudo only in a terminal")
	errMissingTool    = errors.New("lacks the program")
	errLocked         = errors.New("is locked by another honua cluster apply")
)

// SSH opens sessions on hosts.
type SSH struct {
	// command is followed by the host and the remote command.
	command []string
	// isDefault is set unless the user has given the command.
	isDefault bool
	// screen gets what ssh prints during a login, which may ask a person to do something.
	screen io.Writer
	// directory is on the host, and has the lock.
	directory string
	// temporary has the files that the host deletes when a session ends, however it ends.
	temporary []string
	lease     time.Duration
}

// NewSSH returns a client for the system's ssh, or for another command line, which a shell interprets if it has to.
func NewSSH(line string, screen io.Writer) (SSH, error) {
	command := strings.Fields(line)
	isDefault := len(command) == 0
	switch {
	case isDefault:
		command = []string{"ssh", "-T", "-o", "ServerAliveInterval=15"}
	case strings.ContainsAny(line, "\"'`$|&;<>()") || strings.Contains(command[0], "="):
		if _, err := exec.LookPath("sh"); err != nil {
			return SSH{}, errors.New("--ssh has quotes or other shell syntax, but this machine has no sh: put the options into ~/.ssh/config")
		}
		command = []string{"sh", "-c", line + ` "$@"`, "sh"}
	default:
		if err := expandHome(command); err != nil {
			return SSH{}, fmt.Errorf("--ssh: %w", err)
		}
	}
	temporary := []string{installer.UploadedBinary, installerBinary, installer.UndoFile}
	return SSH{command: command, isDefault: isDefault, screen: screen, directory: installer.RunDirectory, temporary: temporary, lease: defaultLease}, nil
}

// configTimeout is how long ssh may take to print its configuration.
const configTimeout = 10 * time.Second

// argumentsFor returns the arguments that precede a host. A short timeout finds a dead host quickly. But it would override the
// user's own, and it includes the whole login at a jump host, where a person may have to type.
func (s SSH) argumentsFor(ctx context.Context, host string) []string {
	arguments := slices.Clone(s.command[1:])
	if !s.isDefault {
		return arguments
	}
	ctx, cancel := context.WithTimeout(ctx, configTimeout)
	defer cancel()
	options, _ := exec.CommandContext(ctx, s.command[0], "-G", host).Output() // the login reports what is wrong
	for line := range strings.Lines(string(options)) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		if slices.Contains([]string{"proxyjump", "proxycommand", "connecttimeout"}, name) && value != "none" {
			return arguments
		}
	}
	return append(arguments, "-o", "ConnectTimeout=10")
}

// sshMessages collects the standard error of ssh, and shows it until the login is over.
type sshMessages struct {
	mu     sync.Mutex
	text   strings.Builder
	screen io.Writer
}

func (m *sshMessages) Write(p []byte) (int, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	_, _ = io.WriteString(m.screen, terminal.Sanitize(strings.ReplaceAll(string(p), "\r", ""))) // the login does not depend on it
	return m.text.Write(p)
}

// endLogin stops showing messages.
func (m *sshMessages) endLogin() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.screen = io.Discard
}

func (m *sshMessages) String() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.text.String()
}

// expandHome replaces a leading ~/ as a shell would, because Windows has none.
func expandHome(words []string) error {
	for i, word := range words {
		if rest, found := strings.CutPrefix(word, "~/"); found {
			home, err := os.UserHomeDir()
			if err != nil {
				return err
			}
			words[i] = home + "/" + rest
		}
	}
	return nil
}

func cleanOutput(text string) string {
	return terminal.Sanitize(strings.TrimSpace(strings.ReplaceAll(text, "\r", "")))
}

// explainLoginFailure says why ssh has exited before the session began. ssh and sudo have one exit code for all their
// failures, so their messages only refine the advice.
func explainLoginFailure(host string, err error, stderr string) error {
	code := 0
	if exit, exited := errors.AsType[*exec.ExitError](err); exited {
		code = exit.ExitCode()
	}
	switch {
	case code == exitUnreachable && strings.Contains(stderr, "REMOTE HOST IDENTIFICATION HAS CHANGED"):
		return fmt.Errorf("%s %w: %w. If you have replaced the machine, verify its new key, and remove the old one with: ssh-keygen -R %[1]s",
			host, errUnreachable, errHostKeyChanged)
	case code == exitUnreachable:
		return fmt.Errorf("%s %w: %s", host, errUnreachable, strings.Join(strings.Fields(stderr), " "))
	case code == exitSudoMissing:
		return fmt.Errorf("%s %w sudo: install it, or log in as root", host, errMissingTool)
	case code == exitSudoRefused && strings.Contains(stderr, "must have a tty"):
		return fmt.Errorf("%s %w: turn off requiretty for your user, with the line Defaults:USER !requiretty in sudoers", host, errRequireTTY)
	case code == exitSudoRefused:
		return fmt.Errorf("your user on %s %w: %s", host, errNoSudo, stderr)
	}
	return fmt.Errorf("the SSH command did not start a session on %s (exit status %d):\n%s", host, code, stderr)
}
