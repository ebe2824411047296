package clusterapply

import (
	"bufio"
	"bytes"
	"context"
	_ "embed" // for the agent
	"errors"
	"fmt"
	"io"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/syntax/shell"
)

//go:embed agent.sh
var agent string

// asRoot runs its arguments as root, or exits with exitNoSudo.
const asRoot = `[ "$(id -u)" != 0 ] || exec "$@"; sudo -n true || exit 77; exec sudo -n "$@"`

// Exit codes of the agent, of asRoot and of ssh itself.
const (
	exitLocked      = 75
	exitNoSudo      = 77
	exitUnreachable = 255
)

const (
	// heartbeatInterval is well below the minute after which a host releases the lock of a silent workstation.
	heartbeatInterval = 10 * time.Second
	// exitDelay limits the wait for the children of an ssh command that has exited, such as a shared connection.
	exitDelay = 2 * time.Second
)

var (
	errUnreachable = errors.New("cannot be reached over SSH")
	errNoSudo      = errors.New("needs sudo without a password")
	errLocked      = errors.New("is locked by another honua cluster apply; try again when that has finished")
)

// SSH runs the agent on hosts.
type SSH struct {
	// command is followed by the host and the remote command.
	command []string
	script  string
}

// NewSSH returns a runner for the system's ssh, or for another command line, which a shell interprets if it has to.
func NewSSH(line string) SSH {
	command := strings.Fields(line)
	switch {
	case len(command) == 0:
		command = []string{"ssh", "-T", "-o", "ConnectTimeout=10", "-o", "ServerAliveInterval=15"}
	case strings.ContainsAny(line, "\"'`$~|&;<>()") || strings.Contains(command[0], "="):
		command = []string{"sh", "-c", line + ` "$@"`, "sh"}
	}
	return SSH{command: command, script: strings.ReplaceAll(agent, "\r", "")} // Git on Windows adds carriage returns
}

// prepare returns the process that runs the agent. ssh hands one string to a remote shell, so every word is quoted.
func (s SSH) prepare(ctx context.Context, host string, args ...string) *exec.Cmd {
	words := append([]string{"sh", "-c", asRoot, "sh", "sh", "-c", s.script, "sh"}, args...)
	for i, word := range words {
		words[i] = shell.QuoteIfNeeded(word)
	}
	// A valid host never begins with a hyphen, so ssh cannot take it for an option.
	process := exec.CommandContext(ctx, s.command[0], slices.Concat(s.command[1:], []string{host, strings.Join(words, " ")})...)
	process.WaitDelay = exitDelay
	return process
}

// run runs the agent, and returns its two outputs. Only the second one may be shown: the first can have secrets.
func (s SSH) run(ctx context.Context, host string, input io.Reader, args ...string) (stdout []byte, stderr string, err error) {
	var output, messages bytes.Buffer
	process := s.prepare(ctx, host, args...)
	process.Stdin = input
	process.Stdout = &output
	process.Stderr = &messages
	err = process.Run()
	if ctx.Err() != nil {
		return nil, "", fmt.Errorf("gave up waiting for %s, where the command may still be running: %w", host, context.Cause(ctx))
	}
	stderr = cleanOutput(messages.String())
	return output.Bytes(), stderr, explainExit(host, err, stderr)
}

func cleanOutput(text string) string {
	return terminal.Sanitize(strings.TrimSpace(strings.ReplaceAll(text, "\r", "")))
}

func explainExit(host string, err error, stderr string) error {
	if err == nil || errors.Is(err, exec.ErrWaitDelay) {
		return nil
	}
	exit, exited := errors.AsType[*exec.ExitError](err)
	switch {
	case !exited:
		return fmt.Errorf("%w; name an SSH client with --ssh", err)
	case exit.ExitCode() == exitUnreachable:
		return fmt.Errorf("%s %w: %s", host, errUnreachable, stderr)
	case exit.ExitCode() == exitNoSudo:
		return fmt.Errorf("your user on %s %w: %s", host, errNoSudo, stderr)
	case exit.ExitCode() == exitLocked:
		return fmt.Errorf("%s %w", host, errLocked)
	}
	return fmt.Errorf("the command on %s failed (%w):\n%s", host, err, stderr)
}

// hostLock keeps other runs off a host. It is a session of its own, so it ends with the run, however that ends.
type hostLock struct {
	input io.Closer
	// ended is closed once the session has ended.
	ended chan struct{}
}

func (s SSH) lock(ctx context.Context, host string) (*hostLock, error) {
	var messages bytes.Buffer
	process := s.prepare(ctx, host, "lock")
	process.Stderr = &messages
	input, inputErr := process.StdinPipe()
	output, outputErr := process.StdoutPipe()
	if err := errors.Join(inputErr, outputErr); err != nil {
		return nil, err
	}
	if err := process.Start(); err != nil {
		return nil, explainExit(host, err, "")
	}
	for lines := bufio.NewScanner(output); lines.Scan(); {
		if strings.HasSuffix(lines.Text(), "honua-locked") {
			lock := &hostLock{input: input, ended: make(chan struct{})}
			go lock.keepAlive(process, input)
			return lock, nil
		}
	}
	err := process.Wait()
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	if err := explainExit(host, err, cleanOutput(messages.String())); err != nil {
		return nil, err
	}
	return nil, fmt.Errorf("the SSH command did not run anything on %s", host)
}

func (l *hostLock) keepAlive(process *exec.Cmd, input io.Writer) {
	go func() {
		_ = process.Wait() // any end of the session releases the lock
		close(l.ended)
	}()
	heartbeats := time.NewTicker(heartbeatInterval)
	defer heartbeats.Stop()
	for {
		select {
		case <-l.ended:
			return
		case <-heartbeats.C:
			_, _ = io.WriteString(input, ".") // it fails only if the session has ended
		}
	}
}

func (l *hostLock) held() bool {
	select {
	case <-l.ended:
		return false
	default:
		return true
	}
}

// release does not wait long for a host that has stopped responding, whose lock expires anyway.
func (l *hostLock) release() {
	_ = l.input.Close() // it may be closed already
	select {
	case <-l.ended:
	case <-time.After(exitDelay):
	}
}
