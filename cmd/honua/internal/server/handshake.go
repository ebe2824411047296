package server

import (
	"errors"
	"io"
	"net"

	"google.golang.org/grpc/credentials"
)

// grpcHandshakes logs why a connection to the gRPC port was refused, and ties a node's connection to its CA.
type grpcHandshakes struct {
	credentials.TransportCredentials
	server *Server
}

// ServerHandshake does the handshake. grpc-go limits its time.
func (h *grpcHandshakes) ServerHandshake(conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	secured, info, err := h.TransportCredentials.ServerHandshake(conn)
	if err != nil && !errors.Is(err, io.EOF) { // a port check connects and hangs up, which is no fault
		h.server.component("admin").Warn("gRPC connection refused", "remote", conn.RemoteAddr().String(), "error", err)
	}
	if verified, ok := info.(credentials.TLSInfo); ok && h.server.isNode(verified.State) {
		secured = h.server.nodeFiles.WhileTrusted(secured, verified.State)
	}
	return secured, info, err
}

// Clone returns a copy for the same server.
func (h *grpcHandshakes) Clone() credentials.TransportCredentials {
	return &grpcHandshakes{TransportCredentials: h.TransportCredentials.Clone(), server: h.server}
}
