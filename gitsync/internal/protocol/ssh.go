package protocol

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"time"

	"golang.org/x/crypto/ssh"

	"github.com/honua-io/honua-gitops/gitsync/internal/failure"
	"github.com/honua-io/honua-gitops/internal/syntax/shell"
)

// SSHHead reads branch heads over SSH. Each poll is a connection of its own.
type SSHHead struct{ Remote Remote }

// Close does nothing: each poll ends its own connection.
func (s SSHHead) Close() {}

// Head returns the commit that a branch points to.
func (s SSHHead) Head(ctx context.Context, branch string, login Login) (string, error) {
	scan, err := s.list(ctx, branch, login)
	if err != nil {
		return "", err
	}
	return scan.result()
}

func (s SSHHead) list(ctx context.Context, branch string, login Login) (refScan, error) {
	scan := refScan{branch: branch}
	session, err := dialSSH(ctx, s.Remote, login)
	if err != nil {
		return scan, err
	}
	defer session.close()
	session.out = &boundedReader{from: session.out, left: PollResponseBytes}
	ad, err := readAdvertisement(session.out, &scan)
	if err != nil || ad.version != 2 {
		return scan, session.explain(err)
	}
	return listRefs(ctx, ad, session.send, branch)
}

// sshSession is one git-upload-pack on the server. It ends when the context that it was
// dialled with does.
type sshSession struct {
	conn    net.Conn
	client  *ssh.Client
	session *ssh.Session
	in      io.WriteCloser
	out     io.Reader
	stderr  *limitedBuffer
	release func() bool
}

const dialTimeout = 10 * time.Second

// dialSSH connects, and starts git-upload-pack with protocol version 2. A server that ignores the environment variable
// uses version 0.
func dialSSH(ctx context.Context, r Remote, login Login) (*sshSession, error) {
	auth, err := newSSHAuth(r, login)
	if err != nil {
		return nil, err
	}
	defer auth.close()
	dialer := net.Dialer{Timeout: dialTimeout}
	conn, err := dialer.DialContext(ctx, "tcp", r.address)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", failure.ErrUnavailable, err)
	}
	s := &sshSession{conn: conn, stderr: &limitedBuffer{}}
	s.release = context.AfterFunc(ctx, func() { conn.Close() })
	if err := s.start(auth, r); err != nil {
		s.close()
		return nil, err
	}
	return s, nil
}

func (s *sshSession) start(auth *sshAuth, r Remote) error {
	transport, channels, requests, err := ssh.NewClientConn(s.conn, r.address, auth.config)
	if err != nil {
		return auth.explain(err)
	}
	s.client = ssh.NewClient(transport, channels, requests)
	s.session, err = s.client.NewSession()
	if err != nil {
		return fmt.Errorf("%w: %w", failure.ErrUnavailable, err)
	}
	s.session.Stderr = s.stderr
	s.in, err = s.session.StdinPipe()
	if err != nil {
		return fmt.Errorf("%w: %w", failure.ErrUnavailable, err)
	}
	s.out, err = s.session.StdoutPipe()
	if err != nil {
		return fmt.Errorf("%w: %w", failure.ErrUnavailable, err)
	}
	// Like OpenSSH, request no reply: many servers refuse the variable, which is fine, and some never respond.
	variable := struct{ Name, Value string }{"GIT_PROTOCOL", "version=2"}
	if _, err := s.session.SendRequest("env", false, ssh.Marshal(variable)); err != nil {
		return fmt.Errorf("%w: %w", failure.ErrUnavailable, err)
	}
	if err := s.session.Start("git-upload-pack " + shellQuote(r.Path)); err != nil {
		return fmt.Errorf("%w: %w", failure.ErrUnavailable, err)
	}
	return nil
}

// send sends a request within the session.
func (s *sshSession) send(_ context.Context, request string) (io.ReadCloser, error) {
	if _, err := io.WriteString(s.in, request); err != nil {
		return nil, s.explain(fmt.Errorf("%w: %w", failure.ErrUnavailable, err))
	}
	return io.NopCloser(s.out), nil
}

// explain adds the server's error output to an error about a response that ended too early. A server that does not have
// the repository says so there.
func (s *sshSession) explain(err error) error {
	if !errors.Is(err, io.ErrUnexpectedEOF) {
		return err
	}
	_ = s.in.Close()
	_ = s.session.Wait() // until all of it has arrived, or the context ends
	if text := s.stderr.String(); text != "" {
		return serverError(text)
	}
	return err
}

func (s *sshSession) close() {
	s.release()
	if s.client != nil {
		_ = s.client.Close()
	}
	s.conn.Close()
}

// shellQuote quotes a path for the shell that the server runs the command with.
func shellQuote(path string) string {
	return strings.ReplaceAll(shell.Quote(path), "!", `'\!'`) // csh expands ! inside quotes too
}
