package cli

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"

	"golang.org/x/term"
	"google.golang.org/grpc"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/internal/network/connection"
)

// Session has the streams and environment variables of one command line, and the flags that all commands share.
type Session struct {
	In       io.Reader
	Out, Err io.Writer
	Env      func(string) string
	// Live is set if Err is a terminal, on which progress may be redrawn.
	Live bool
	// Interactive is set if In is a terminal, at which somebody can answer.
	Interactive bool
	// colour is set if Out is a terminal, and colours are not turned off.
	colour bool
	Flags  GlobalFlags

	resolving, naming sync.Once
	resolved          connection.Target
	resolveErr        error
	connection        *client.Client
}

// NewSession returns a session that connects on its first call. The caller calls Close.
func NewSession(in io.Reader, out, err io.Writer, env func(string) string) *Session {
	dumb := env("TERM") == "dumb"
	return &Session{
		In: in, Out: out, Err: err, Env: env, Interactive: isTerminal(in),
		Live:   showsANSI(err) && !dumb,
		colour: showsANSI(out) && !dumb && env("NO_COLOR") == "",
	}
}

func isTerminal(stream any) bool {
	file, ok := stream.(*os.File)
	return ok && term.IsTerminal(int(file.Fd()))
}

// showsANSI reports whether a stream is a terminal that interprets escape sequences.
func showsANSI(stream io.Writer) bool {
	file, ok := stream.(*os.File)
	return ok && isTerminal(file) && enableANSI(file)
}

// Target returns the nodes and credentials that flags, variables and the context name.
func (s *Session) Target() (connection.Target, error) {
	s.resolving.Do(func() {
		s.resolved, s.resolveErr = connection.Resolve(s.Flags.Options, s.Env)
		if s.resolved.Ignored != "" {
			fmt.Fprintf(s.Err, "Warning: the context %s is not used, because --address or %s names %s.\n",
				s.resolved.Ignored, connection.EnvAddress, strings.Join(s.resolved.Addresses, ","))
		}
	})
	return s.resolved, s.resolveErr
}

// UseTarget makes the session call other nodes than flags, variables and the context name. It has no effect once the
// target has been resolved.
func (s *Session) UseTarget(target connection.Target) {
	s.resolving.Do(func() { s.resolved = target })
}

// NameContext says once which context a command uses.
func (s *Session) NameContext() {
	s.naming.Do(func() {
		if target, err := s.Target(); err == nil && target.Context != "" {
			fmt.Fprintf(s.Err, "Context: %s (%s)\n", target.Context, strings.Join(target.Addresses, ","))
		}
	})
}

// Client returns the client for the target. It is created once.
func (s *Session) Client() (*client.Client, error) {
	if s.connection != nil {
		return s.connection, nil
	}
	target, err := s.Target()
	if err != nil {
		return nil, err
	}
	s.connection, err = s.connect(target)
	return s.connection, err
}

// ClientOf returns a new client for the nodes at these addresses.
func (s *Session) ClientOf(addresses []string) (*client.Client, error) {
	target, err := s.Target()
	if err == nil {
		target, err = target.At(addresses)
	}
	if err != nil {
		return nil, err
	}
	return s.connect(target)
}

func (s *Session) connect(target connection.Target) (*client.Client, error) {
	beforeChange := func(ctx context.Context, method string, request, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption) error {
		if !connection.ReadOnly(method) {
			s.NameContext()
		}
		return invoke(ctx, method, request, reply, conn, options...)
	}
	return client.New(client.Config{
		Addresses: target.Addresses, TLS: target.TLS, CertFile: target.CertFile, Token: target.Token, TokenSource: target.TokenSource,
		Timeout: s.Flags.ForCall(), DialOptions: []grpc.DialOption{grpc.WithUnaryInterceptor(beforeChange)},
	})
}

var _ grpc.ClientConnInterface = (*Session)(nil)

// Invoke connects if necessary, and makes one call within the timeout. So a generated client can use the session, as in
// pb.NewAuditServiceClient(s).
func (s *Session) Invoke(ctx context.Context, method string, request, reply any, options ...grpc.CallOption) error {
	c, err := s.Client()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, s.Flags.ForCall())
	defer cancel()
	return c.Invoke(ctx, method, request, reply, options...)
}

// NewStream opens a stream, which has no timeout.
func (s *Session) NewStream(ctx context.Context, stream *grpc.StreamDesc, method string, options ...grpc.CallOption) (grpc.ClientStream, error) {
	c, err := s.Client()
	if err != nil {
		return nil, err
	}
	return c.NewStream(ctx, stream, method, options...)
}

// Close closes the connection, if there is one.
func (s *Session) Close() {
	if s.connection != nil {
		s.connection.Close()
		s.connection = nil
	}
}
