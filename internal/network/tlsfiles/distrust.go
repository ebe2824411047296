package tlsfiles

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"sync/atomic"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

// Run reloads changed files until the context ends, also while no handshake needs them.
func (s *Source) Run(ctx context.Context) error {
	for clock.Tick(ctx, s.config.CheckInterval) {
		s.material()
	}
	return nil
}

// WhileTrusted wraps a connection whose peer has just been verified. Once CAFile no longer has the peer's CA, the next
// read or write closes the connection.
func (s *Source) WhileTrusted(conn net.Conn, state tls.ConnectionState) net.Conn {
	return &trustedConn{Conn: conn, source: s, peer: state.PeerCertificates, opened: s.config.Now()}
}

type trustedConn struct {
	net.Conn
	source *Source
	peer   []*x509.Certificate
	opened time.Time
	// verified has the CAs against which the peer was last verified.
	verified atomic.Pointer[material]
}

// Read checks afterwards, because the CA may be distrusted while it waits.
func (c *trustedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if untrusted := c.check(); untrusted != nil {
		return 0, untrusted
	}
	return n, err
}

func (c *trustedConn) Write(p []byte) (int, error) {
	if err := c.check(); err != nil {
		return 0, err
	}
	return c.Conn.Write(p)
}

// check never touches the disk, because heartbeats pass through it.
func (c *trustedConn) check() error {
	current := c.source.loaded()
	if c.verified.Load() == current {
		return nil
	}
	// The time is that of the handshake, because a connection may outlive a certificate that was renewed since.
	if err := verifyChain(c.peer, current.pool, c.opened, x509.ExtKeyUsageAny); err != nil {
		_ = c.Close()
		return fmt.Errorf("the peer's CA is no longer trusted: %w", err)
	}
	c.verified.Store(current)
	return nil
}
