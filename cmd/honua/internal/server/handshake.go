package server

import (
	"errors"
	"io"
	"log/slog"
	"net"

	"google.golang.org/grpc/credentials"
)

// loggedHandshakes logs why a connection to the gRPC port was refused.
type loggedHandshakes struct {
	credentials.TransportCredentials
	log *slog.Logger
}

// ServerHandshake does the handshake. grpc-go limits its time.
func (l *loggedHandshakes) ServerHandshake(conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	secured, info, err := l.TransportCredentials.ServerHandshake(conn)
	if err != nil && !errors.Is(err, io.EOF) { // a port check connects and hangs up, which is no fault
		l.log.Warn("gRPC connection refused", "remote", conn.RemoteAddr().String(), "error", err)
	}
	return secured, info, err
}

// Clone returns a copy with the same log.
func (l *loggedHandshakes) Clone() credentials.TransportCredentials {
	return &loggedHandshakes{TransportCredentials: l.TransportCredentials.Clone(), log: l.log}
}
