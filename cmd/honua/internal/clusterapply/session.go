package clusterapply

import (
	"bufio"
	"context"
	_ "embed" // for the script
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strings"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/internal/syntax/shell"
)

//go:embed session.sh
var sessionScript string

const (
	greetingPrefix = "honua-session "
	// loginTimeout leaves a person time to type a passphrase, or to confirm a host key.
	loginTimeout = 2 * time.Minute
	// commandTimeout is the default for a command, including the transfer of its input.
	commandTimeout = time.Minute
	// exitDelay is how long ssh may take to exit once its input has ended. The lease covers a host that never learns of that.
	exitDelay = 5 * time.Second
	// heartbeatsPerLease allows a few of them to be late.
	heartbeatsPerLease = 6
)

// command is a program to run as root on a host. Secrets go into its input, and never into its arguments.
type command struct {
	args  []string
	input []byte
	// purpose completes "gave up waiting for HOST to". It defaults to running the program.
	purpose string
	// timeout defaults to commandTimeout.
	timeout time.Duration
}

// result is the outcome of a command. Only Stderr may be shown, because Stdout can have secrets.
type result struct {
	Status int    `json:"status"`
	Stdout []byte `json:"stdout"`
	Stderr []byte `json:"stderr"`
}

// session is the one SSH connection to a host. It is never reopened, because the host's lock ends with it.
type session struct {
	host     string
	process  *exec.Cmd
	input    io.WriteCloser
	output   *bufio.Reader
	messages sshMessages
	// hangUp closes the pipes, which ends any read or write, the heartbeats and ssh.
	hangUp     context.CancelFunc
	heartbeats sync.WaitGroup

	// mu is held from a request until its response.
	mu sync.Mutex
	// ended says why the session is over, or is nil.
	ended error
}

// open logs in to a host. The caller calls close.
func (s SSH) open(ctx context.Context, host string) (*session, error) {
	lifetime, hangUp := context.WithCancel(context.WithoutCancel(ctx))
	// Every login shell can run "sh", and the script follows on its input. A valid host never begins with a hyphen, so ssh
	// cannot take it for an option.
	process := exec.CommandContext(lifetime, s.command[0], append(s.argumentsFor(ctx, host), host, "sh")...)
	input, inputErr := process.StdinPipe()
	output, outputErr := process.StdoutPipe()
	opened := &session{host: host, process: process, input: input, output: bufio.NewReader(output), hangUp: hangUp}
	opened.messages.screen = s.screen
	process.Stderr = &opened.messages
	process.Cancel = func() error { return errors.Join(input.Close(), output.Close()) }
	process.WaitDelay = exitDelay
	err := errors.Join(inputErr, outputErr)
	if err == nil {
		err = process.Start()
	}
	if err != nil {
		hangUp()
		return nil, fmt.Errorf("%w; install OpenSSH, or name an SSH client with --ssh", err)
	}
	if err := opened.start(ctx, s); err != nil {
		return nil, err
	}
	opened.heartbeats.Go(func() {
		for clock.Sleep(lifetime, s.lease/heartbeatsPerLease) {
			opened.sendHeartbeat()
		}
	})
	return opened, nil
}

// start runs the script, and waits for its greeting. After a failure, the session is over.
func (s *session) start(ctx context.Context, ssh SSH) error {
	timedOut := fmt.Errorf("%s %w: the login did not finish within %s", s.host, errUnreachable, loginTimeout)
	ctx, cancel := context.WithTimeoutCause(ctx, loginTimeout, timedOut)
	defer cancel()
	defer context.AfterFunc(ctx, s.hangUp)()
	script := strings.ReplaceAll(sessionScript, "\r", "") // Git on Windows adds carriage returns
	words := []string{"exec", "sh", "-c", asRoot, "sh", "sh", "-c", script, "sh", ssh.directory, fmt.Sprint(ssh.lease.Seconds())}
	_, _ = fmt.Fprintln(s.input, commandLine(append(words, ssh.temporary...))) // if ssh has exited, its status says why
	missing, err := s.readGreeting()
	if err == nil && missing == "" {
		s.messages.endLogin()
		return nil
	}
	exit := s.wait()
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case missing != "":
		return fmt.Errorf("%s %w %s: install coreutils and util-linux", s.host, errMissingTool, cleanOutput(missing))
	}
	return explainLoginFailure(s.host, exit, cleanOutput(s.messages.String()))
}

// readGreeting returns the name of a program that the host lacks, or "".
func (s *session) readGreeting() (missing string, err error) {
	for {
		line, err := s.output.ReadString('\n')
		if err != nil {
			return "", err
		}
		if encoded, found := strings.CutPrefix(line, greetingPrefix); found {
			var greeting struct {
				Missing string `json:"missing"`
			}
			err := json.Unmarshal([]byte(encoded), &greeting)
			return greeting.Missing, err
		}
	}
}

func commandLine(words []string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = shell.QuoteIfNeeded(word)
	}
	return strings.Join(quoted, " ")
}

// sendHeartbeat does nothing during a command, because the host then does not count the time.
func (s *session) sendHeartbeat() {
	if s.mu.TryLock() {
		defer s.mu.Unlock()
		_, _ = io.WriteString(s.input, "\n") // the next command notices a failure
	}
}

// run returns the result of a command, whatever its exit status. After an error other than errMissingTool, the session
// is over.
func (s *session) run(ctx context.Context, c command) (result, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ended != nil {
		return result{}, s.ended
	}
	if c.timeout == 0 {
		c.timeout = commandTimeout
	}
	if c.purpose == "" {
		c.purpose = "run " + c.args[0]
	}
	ctx, cancel := context.WithTimeoutCause(ctx, c.timeout, fmt.Errorf("no response within %s", c.timeout))
	defer cancel()
	defer context.AfterFunc(ctx, s.hangUp)()
	response, err := s.exchange(c)
	if err != nil {
		_ = s.wait() // its messages say more than its status
		s.ended = fmt.Errorf("%s %w: the connection, and with it the lock, was lost. %s", s.host, errUnreachable, cleanOutput(s.messages.String()))
		if ctx.Err() != nil {
			s.ended = fmt.Errorf("gave up waiting for %s to %s, which may still happen: %w", s.host, c.purpose, context.Cause(ctx))
		}
		return result{}, s.ended
	}
	if response.Status == exitNotFound {
		return response, fmt.Errorf("%s %w %s", s.host, errMissingTool, c.args[0])
	}
	return response, nil
}

func (s *session) exchange(c command) (response result, err error) {
	header := fmt.Appendf(nil, "%d %s\n", len(c.input), base64.StdEncoding.EncodeToString([]byte(commandLine(c.args))))
	if _, err := s.input.Write(append(header, c.input...)); err != nil {
		return response, err
	}
	line, err := s.output.ReadBytes('\n')
	if err != nil {
		return response, err
	}
	err = json.Unmarshal(line, &response)
	return response, err
}

// wait ends the input, and returns the error with which ssh exits. It kills an ssh that does not.
func (s *session) wait() error {
	defer s.hangUp()
	_ = s.input.Close() // it may be closed already
	impatience := time.AfterFunc(exitDelay, s.hangUp)
	defer impatience.Stop()
	return s.process.Wait()
}

// close ends the session. The host then deletes its temporary files, and releases the lock.
func (s *session) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ended == nil {
		s.ended = fmt.Errorf("the session on %s is closed", s.host)
		_ = s.wait() // nothing depends on the session any more
	}
	s.heartbeats.Wait()
}
