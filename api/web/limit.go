package web

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// evictAfter is how long a connection has to be idle before it gives way to a new one. A client that has just
	// received a response may be sending its next request.
	evictAfter = 250 * time.Millisecond
	// evictInterval is how often a full listener looks for such connections.
	evictInterval = 50 * time.Millisecond
)

// limitListener limits the number of open connections. Unlike netutil.LimitListener, it returns connections that
// implement io.ReaderFrom, which net/http needs in order to send files with sendfile.
//
// Health checks arrive on new connections, so readers must not keep theirs for ever (I33). Near the limit, each response
// ends its connection, and at the limit, idle connections are closed.
type limitListener struct {
	net.Listener

	// `slots` holds one element for each open connection.
	slots     chan struct{}
	open      sync.Map // has each *limitedConn as a key
	closed    chan struct{}
	closeOnce sync.Once
}

func newLimitListener(l net.Listener, limit int) *limitListener {
	return &limitListener{Listener: l, slots: make(chan struct{}, limit), closed: make(chan struct{})}
}

// Accept waits for a free slot, and then for a connection.
func (l *limitListener) Accept() (net.Conn, error) {
	if err := l.takeSlot(); err != nil {
		return nil, err
	}
	conn, err := l.Listener.Accept()
	if err != nil {
		<-l.slots
		return nil, err
	}
	limited := &limitedConn{Conn: conn, listener: l}
	l.open.Store(limited, nil)
	return limited, nil
}

func (l *limitListener) takeSlot() error {
	for {
		select {
		case l.slots <- struct{}{}:
			return nil
		case <-l.closed:
			return net.ErrClosed
		case <-time.After(evictInterval):
			l.closeIdle()
		}
	}
}

func (l *limitListener) closeIdle() {
	for key := range l.open.Range {
		conn := key.(*limitedConn)
		if since := conn.idleSince.Load(); since != nil && time.Since(*since) >= evictAfter {
			_ = conn.Close() // it has nothing to send
		}
	}
}

func limitedOf(conn net.Conn) (*limitedConn, bool) {
	if encrypted, ok := conn.(*tls.Conn); ok {
		conn = encrypted.NetConn()
	}
	limited, ok := conn.(*limitedConn)
	return limited, ok
}

// trackIdle is a hook for http.Server.ConnState.
func trackIdle(conn net.Conn, state http.ConnState) {
	limited, ok := limitedOf(conn)
	switch {
	case !ok:
	case state == http.StateIdle:
		limited.idleSince.Store(new(time.Now()))
	default:
		limited.idleSince.Store(nil)
	}
}

type listenerKey struct{}

// withListener is a hook for http.Server.ConnContext.
func withListener(ctx context.Context, conn net.Conn) context.Context {
	if limited, ok := limitedOf(conn); ok {
		return context.WithValue(ctx, listenerKey{}, limited.listener)
	}
	return ctx
}

// isCrowded reports whether the listener that accepted a request has used seven eighths of its slots.
func isCrowded(r *http.Request) bool {
	l, ok := r.Context().Value(listenerKey{}).(*limitListener)
	return ok && 8*len(l.slots) > 7*cap(l.slots)
}

// Close also ends an Accept that waits for a slot.
func (l *limitListener) Close() error {
	l.closeOnce.Do(func() { close(l.closed) })
	return l.Listener.Close()
}

// limitedConn holds a slot of a limitListener until it is closed.
type limitedConn struct {
	net.Conn

	listener *limitListener
	// idleSince is nil unless the connection is between two requests.
	idleSince atomic.Pointer[time.Time]
}

// ReadFrom copies source directly to the underlying connection, which can then use sendfile.
func (c *limitedConn) ReadFrom(source io.Reader) (int64, error) { return io.Copy(c.Conn, source) }

// Close closes the connection, and frees its slot.
func (c *limitedConn) Close() error {
	err := c.Conn.Close()
	if _, open := c.listener.open.LoadAndDelete(c); open {
		<-c.listener.slots
	}
	return err
}
