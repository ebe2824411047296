package web

import (
	"io"
	"net"
	"sync"
)

// limitListener limits the number of open connections. Unlike netutil.LimitListener, it returns connections that
// implement io.ReaderFrom, which net/http needs in order to send files with sendfile.
type limitListener struct {
	net.Listener

	// `slots` holds one element for each open connection.
	slots     chan struct{}
	closed    chan struct{}
	closeOnce sync.Once
}

func newLimitListener(l net.Listener, limit int) *limitListener {
	return &limitListener{Listener: l, slots: make(chan struct{}, limit), closed: make(chan struct{})}
}

// Accept waits for a free slot, and then for a connection.
func (l *limitListener) Accept() (net.Conn, error) {
	select {
	case l.slots <- struct{}{}:
	case <-l.closed:
		return nil, net.ErrClosed
	}
	release := sync.OnceFunc(func() { <-l.slots })
	conn, err := l.Listener.Accept()
	if err != nil {
		release()
		return nil, err
	}
	return &limitedConn{Conn: conn, release: release}, nil
}

// Close also ends an Accept that waits for a slot.
func (l *limitListener) Close() error {
	l.closeOnce.Do(func() { close(l.closed) })
	return l.Listener.Close()
}

// limitedConn holds a slot of a limitListener until it is closed.
type limitedConn struct {
	net.Conn

	release func()
}

// ReadFrom copies source directly to the underlying connection, which can then use sendfile.
func (c *limitedConn) ReadFrom(source io.Reader) (int64, error) { return io.Copy(c.Conn, source) }

// Close closes the connection, and frees its slot.
func (c *limitedConn) Close() error {
	defer c.release()
	return c.Conn.Close()
}
