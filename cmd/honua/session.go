package main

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

// session has the streams and environment variables of one command line, and the flags that all commands share.
type session struct {
	in       io.Reader
	out, err io.Writer
	env      func(string) string
	// live is set if err is a terminal, on which progress may be redrawn.
	live bool
	// interactive is set if in is a terminal, at which somebody can answer.
	interactive bool
	// colour is set if out is a terminal, and colours are not turned off.
	colour bool
	flags  globalFlags

	resolving, naming sync.Once
	resolved          connection.Target
	resolveErr        error
	connection        *client.Client
}

func newSession(in io.Reader, out, err io.Writer, env func(string) string) *session {
	dumb := env("TERM") == "dumb"
	return &session{
		in: in, out: out, err: err, env: env, interactive: isTerminal(in),
		live:   showsANSI(err) && !dumb,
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

// target returns the nodes and credentials that flags, variables and the context name.
func (s *session) target() (connection.Target, error) {
	s.resolving.Do(func() {
		s.resolved, s.resolveErr = connection.Resolve(s.flags.Options, s.env)
		if s.resolved.Ignored != "" {
			fmt.Fprintf(s.err, "Warning: the context %s is not used, because --address or %s names %s.\n",
				s.resolved.Ignored, connection.EnvAddress, strings.Join(s.resolved.Addresses, ","))
		}
	})
	return s.resolved, s.resolveErr
}

// useTarget makes the session call other nodes than flags, variables and the context name. It has no effect once the
// target has been resolved.
func (s *session) useTarget(target connection.Target) {
	s.resolving.Do(func() { s.resolved = target })
}

// nameContext says once which context a command uses.
func (s *session) nameContext() {
	s.naming.Do(func() {
		if target, err := s.target(); err == nil && target.Context != "" {
			fmt.Fprintf(s.err, "Context: %s (%s)\n", target.Context, strings.Join(target.Addresses, ","))
		}
	})
}

// client returns the client for the target. It is created once.
func (s *session) client() (*client.Client, error) {
	if s.connection != nil {
		return s.connection, nil
	}
	target, err := s.target()
	if err != nil {
		return nil, err
	}
	s.connection, err = s.connect(target)
	return s.connection, err
}

// clientOf returns a new client for the nodes at these addresses.
func (s *session) clientOf(addresses []string) (*client.Client, error) {
	target, err := s.target()
	if err == nil {
		target, err = target.At(addresses)
	}
	if err != nil {
		return nil, err
	}
	return s.connect(target)
}

func (s *session) connect(target connection.Target) (*client.Client, error) {
	beforeChange := func(ctx context.Context, method string, request, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption) error {
		if !connection.ReadOnly(method) {
			s.nameContext()
		}
		return invoke(ctx, method, request, reply, conn, options...)
	}
	return client.New(client.Config{
		Addresses: target.Addresses, TLS: target.TLS, CertFile: target.CertFile, Token: target.Token, TokenSource: target.TokenSource,
		Timeout: s.flags.forCall(), DialOptions: []grpc.DialOption{grpc.WithUnaryInterceptor(beforeChange)},
	})
}

// call runs one request against the cluster.
func (s *session) call(ctx context.Context, request func(context.Context, *client.Client) error) error {
	c, err := s.client()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, s.flags.forCall())
	defer cancel()
	return request(ctx, c)
}

func (s *session) close() {
	if s.connection != nil {
		s.connection.Close()
	}
}
