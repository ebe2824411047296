package admin

import (
	"context"
	"fmt"
	"net"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/test/bufconn"
)

// localBuffer is the size of the pipe between a caller in this process and the server, bytes.
const localBuffer = 256 << 10

// sourceHeader is the header with the address of the person for whom a caller in this process acts. Only calls on the
// connection of Local may set it.
const sourceHeader = "honua-source"

// Caller is the person for whom a caller in this process acts.
type Caller struct {
	// Token is the person's bearer token, or empty if there is none.
	Token string
	// Source is the address that the person's request came from.
	Source string
}

// Context returns a context for calls on the connection that Local returns.
func (c Caller) Context(ctx context.Context) context.Context {
	pairs := []string{sourceHeader, c.Source}
	if c.Token != "" {
		pairs = append(pairs, "authorization", "Bearer "+c.Token)
	}
	return metadata.AppendToOutgoingContext(ctx, pairs...)
}

// Local returns a connection to the services for people, inside this process: the same handlers, roles, limits and
// audit as on the gRPC port. The services between nodes cannot be reached through it. Drain closes it.
func (s *Server) Local() (*grpc.ClientConn, error) {
	listener := bufconn.Listen(localBuffer)
	go func() {
		// Serve only returns when the server is stopped, because a pipe has no other errors.
		_ = s.local.Serve(listener)
	}()
	conn, err := grpc.NewClient("passthrough:///local",
		grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return listener.DialContext(ctx) }),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(maxLocalResponse)),
		grpc.WithDisableServiceConfig(),
	)
	if err != nil {
		return nil, fmt.Errorf("connecting to the admin API inside the process: %w", err)
	}
	return conn, nil
}

// maxLocalResponse is the maximum size of a response inside the process, bytes. A list of all environments may be long.
const maxLocalResponse = 64 << 20

// Identify returns the identity of a person, as the gRPC port would.
func (s *Server) Identify(ctx context.Context, c Caller) (Identity, error) {
	headers := metadata.MD{}
	if c.Token != "" {
		headers.Set("authorization", "Bearer "+c.Token)
	}
	ctx = metadata.NewIncomingContext(ctx, headers)
	return s.core.Authenticator.Identify(withSource(ctx, c.Source))
}

// localUnary sets the source of a call inside the process to the address that its caller names.
func localUnary(ctx context.Context, request any, _ *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
	return handle(withNamedSource(ctx), request)
}

func localStream(service any, s grpc.ServerStream, _ *grpc.StreamServerInfo, handle grpc.StreamHandler) error {
	return handle(service, &admittedStream{ServerStream: s, ctx: withNamedSource(s.Context())})
}

func withNamedSource(ctx context.Context) context.Context {
	headers, _ := metadata.FromIncomingContext(ctx)
	named := ""
	if values := headers.Get(sourceHeader); len(values) > 0 {
		named = values[0]
	}
	return withSource(ctx, named)
}

func withSource(ctx context.Context, address string) context.Context {
	return peer.NewContext(ctx, &peer.Peer{Addr: sourceAddress(address)})
}

// sourceAddress is the address of a person, as a net.Addr.
type sourceAddress string

func (sourceAddress) Network() string  { return "tcp" }
func (a sourceAddress) String() string { return string(a) }
