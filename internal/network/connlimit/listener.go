// Package connlimit limits the connections to a port, in total and from one host, so that nobody can keep others out.
//
// Health checks arrive on new connections, so readers must not keep theirs for ever (I33). At either limit, idle HTTP
// connections are closed to make room.
package connlimit

import (
	"io"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/honua-io/honua-gitops/internal/network/remote"
)

const (
	// EvictAfter is how long a connection has to be idle before it gives way to a new one. A client that has just
	// received a response may be sending its next request.
	EvictAfter = 250 * time.Millisecond
	// evictInterval is how often a full listener looks for such connections.
	evictInterval = 50 * time.Millisecond
)

// Limits are the numbers of connections that a port accepts.
type Limits struct {
	// Total counts all connections, and PerHost those from an IPv4 address or an IPv6 /64 network.
	Total, PerHost int
}

// Options say how a Listener applies its limits.
type Options struct {
	// IsProxy reports whether a remote host:port stands for many clients, so that only Total limits it. It can be nil.
	IsProxy func(address string) bool
	// Queue makes connections beyond Total wait. Otherwise they are closed, so that their clients try another node.
	Queue bool
	// Logger receives refusals, at most once a second.
	Logger *slog.Logger
}

// Listener is a net.Listener with limits. Only one goroutine may call Accept.
type Listener struct {
	net.Listener

	limits  Limits
	options Options
	// slots holds one element for each open connection.
	slots     chan struct{}
	closed    chan struct{}
	closeOnce sync.Once
	refused   int
	loggedAt  time.Time

	mu    sync.Mutex
	hosts map[string]map[*conn]bool
}

// New returns a listener with limits. Closing it closes l.
func New(l net.Listener, limits Limits, options Options) *Listener {
	return &Listener{
		Listener: l, limits: limits, options: options,
		slots: make(chan struct{}, limits.Total), closed: make(chan struct{}), hosts: map[string]map[*conn]bool{},
	}
}

// Accept returns the next connection within the limits. A connection beyond its host's limit is closed at once, because
// other hosts would have to wait behind it.
func (l *Listener) Accept() (net.Conn, error) {
	for {
		accepted, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		address := accepted.RemoteAddr().String()
		host := remote.Client(address)
		proxy := l.options.IsProxy != nil && l.options.IsProxy(address)
		if (proxy || l.makeRoomFor(host)) && l.takeSlot() {
			return l.add(accepted, host), nil
		}
		l.logRefusal(host)
		_ = accepted.Close()
	}
}

// Close also ends an Accept that waits for a slot.
func (l *Listener) Close() error {
	defer l.closeOnce.Do(func() { close(l.closed) })
	return l.Listener.Close()
}

// makeRoomFor reports whether a host is below its limit, if necessary after closing its idle connections.
func (l *Listener) makeRoomFor(host string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.hosts[host]) >= l.limits.PerHost {
		l.closeIdle(host)
	}
	return len(l.hosts[host]) < l.limits.PerHost
}

// takeSlot takes a free slot even after Close, so that a server that stops still responds to what it has accepted (I14).
func (l *Listener) takeSlot() bool {
	select {
	case l.slots <- struct{}{}:
		return true
	default:
		return l.options.Queue && l.awaitSlot()
	}
}

// awaitSlot closes idle connections until it can take a slot. It gives up when the listener is closed.
func (l *Listener) awaitSlot() bool {
	for {
		select {
		case l.slots <- struct{}{}:
			return true
		case <-l.closed:
			return false
		case <-time.After(evictInterval):
			l.mu.Lock()
			for host := range l.hosts {
				l.closeIdle(host)
			}
			l.mu.Unlock()
		}
	}
}

// closeIdle requires l.mu.
func (l *Listener) closeIdle(host string) {
	for c := range l.hosts[host] {
		if since := c.idleSince.Load(); since != 0 && time.Since(c.opened)-time.Duration(since) >= EvictAfter {
			_ = c.Conn.Close() // it has nothing to send
			l.remove(c)
		}
	}
}

func (l *Listener) add(accepted net.Conn, host string) *conn {
	c := &conn{Conn: accepted, listener: l, host: host, opened: time.Now()}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.hosts[host] == nil {
		l.hosts[host] = map[*conn]bool{}
	}
	l.hosts[host][c] = true
	return c
}

// remove frees the slot of a connection, unless that was done before. It requires l.mu.
func (l *Listener) remove(c *conn) {
	open := l.hosts[c.host]
	if !open[c] {
		return
	}
	delete(open, c)
	if len(open) == 0 {
		delete(l.hosts, c.host)
	}
	<-l.slots
}

func (l *Listener) logRefusal(host string) {
	l.refused++
	if time.Since(l.loggedAt) < time.Second {
		return
	}
	l.mu.Lock()
	fromHost := len(l.hosts[host])
	l.mu.Unlock()
	l.options.Logger.Warn("too many connections", "remote", host, "from_it", fromHost, "all", len(l.slots), "refused", l.refused)
	l.loggedAt = time.Now()
	l.refused = 0
}

// conn holds a slot of its listener until it is closed.
type conn struct {
	net.Conn

	listener *Listener
	host     string
	opened   time.Time
	// idleSince is the connection's age when it became idle, in nanoseconds. It is 0 except between two requests.
	idleSince atomic.Int64
}

var _ io.ReaderFrom = (*conn)(nil)

// ReadFrom lets net/http send files with sendfile. Embedding net.Conn hides the TCP connection's own ReadFrom.
func (c *conn) ReadFrom(source io.Reader) (int64, error) { return io.Copy(c.Conn, source) }

// Close closes the connection, and frees its slot.
func (c *conn) Close() error {
	c.listener.mu.Lock()
	c.listener.remove(c)
	c.listener.mu.Unlock()
	return c.Conn.Close()
}
