package cluster

import (
	"context"
	"crypto/tls"
	"net"
	"testing"

	"github.com/honua-io/honua-gitops/cluster/internal/clustertest"
	"github.com/honua-io/honua-gitops/cluster/internal/transport"
)

// A peer can connect even if another host opens any number of silent connections, because the handshakes of each host
// are limited. The other host is a second loopback address, which macOS lacks.
func TestUnauthenticatedHostCannotBlockPeers(t *testing.T) {
	ca := clustertest.NewCA(t)
	identity := ca.IdentityOf("server.tcp.honua")
	node := tcpCluster(t, 1, func(c *Config) { c.TLS = identity })[0]
	stranger := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 7)}}
	for range 4 * transport.MaxHandshakes {
		conn, err := stranger.DialContext(t.Context(), "tcp", node.cfg.RaftAdvertise)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { conn.Close() })
	}
	ctx, cancel := context.WithTimeout(t.Context(), transport.HandshakeTimeout)
	defer cancel()
	peer := tls.Dialer{Config: identity.ClientConfig("server.tcp.honua")}
	conn, err := peer.DialContext(ctx, "tcp", node.cfg.RaftAdvertise)
	if err != nil {
		t.Fatalf("a peer is kept out: %v", err)
	}
	conn.Close()
}
