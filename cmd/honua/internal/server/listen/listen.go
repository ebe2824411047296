// Package listen limits the number of connections to a port, in total and from
// one host, so that nobody can keep others out.
package listen

import (
	"errors"
	"io"
	"log/slog"
	"net"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/internal/network/remote"
)

// Config has the limits for the connections to one port.
type Config struct {
	// Total is the limit for all connections, and PerHost the one for an IPv4 address or an IPv6 /64 network. Both are at least 1.
	Total, PerHost int
	// Logger receives refusals, at most once a second.
	Logger *slog.Logger
}

// ErrConfig means that a limit is not positive.
var ErrConfig = errors.New("a port holds at least one connection, and one of each host")

// listener closes connections beyond the limits immediately after it accepts
// them. If they stayed in the kernel's queue, other clients would have to wait
// behind them.
type listener struct {
	net.Listener
	config Config

	mu       sync.Mutex
	total    int
	hosts    map[string]int
	refused  int
	loggedAt time.Time
}

// New returns a listener with limits. Closing it closes l.
func New(l net.Listener, c Config) (net.Listener, error) {
	if c.Total < 1 || c.PerHost < 1 {
		return nil, ErrConfig
	}
	return &listener{Listener: l, config: c, hosts: map[string]int{}}, nil
}

// Accept returns the next connection within the limits.
func (l *listener) Accept() (net.Conn, error) {
	for {
		conn, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		host := remote.Client(conn.RemoteAddr().String())
		if l.take(host) {
			return &counted{Conn: conn, release: sync.OnceFunc(func() { l.release(host) })}, nil
		}
		_ = conn.Close()
	}
}

func (l *listener) take(host string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.total < l.config.Total && l.hosts[host] < l.config.PerHost {
		l.total++
		l.hosts[host]++
		return true
	}
	l.refused++
	if now := time.Now(); now.Sub(l.loggedAt) >= time.Second {
		l.config.Logger.Warn("too many connections", "remote", host, "from_it", l.hosts[host], "all", l.total, "refused", l.refused)
		l.loggedAt, l.refused = now, 0
	}
	return false
}

func (l *listener) release(host string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.total--
	l.hosts[host]--
	if l.hosts[host] == 0 {
		delete(l.hosts, host)
	}
}

// counted is a connection that counts until it is closed.
type counted struct {
	net.Conn
	release func()
}

// ReadFrom lets net/http send files with sendfile. Embedding net.Conn would otherwise hide the TCP connection's own ReadFrom.
func (c *counted) ReadFrom(source io.Reader) (int64, error) { return io.Copy(c.Conn, source) }

// Close closes the connection.
func (c *counted) Close() error {
	c.release()
	return c.Conn.Close()
}
