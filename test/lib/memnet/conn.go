package memnet

import (
	"errors"
	"io"
	"net"
	"time"
)

// conn is one end of a connection. What is written while its hosts are cut off from each other is lost. The
// connection is then closed when the cut is healed.
type conn struct {
	net      *Network
	in, out  *stream
	from, to string
	// port is the one that was dialed, and accepted is set at the listener's end.
	port     string
	accepted bool

	// The following fields are guarded by net.mu.
	lossy bool
	// orphaned means that the other end has vanished.
	orphaned bool
}

func (n *Network) connect(from, to, port string) (dialed, accepted *conn) {
	there := newStream()
	back := newStream()
	dialed = &conn{net: n, in: back, out: there, from: from, to: to, port: port}
	accepted = &conn{net: n, in: there, out: back, from: to, to: from, port: port, accepted: true}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.conns[dialed] = struct{}{}
	n.conns[accepted] = struct{}{}
	return dialed, accepted
}

// Read returns the bytes that have arrived.
func (c *conn) Read(p []byte) (int, error) { return c.in.read(p) }

// Write sends p, or loses it without an error if the hosts are cut off from each other.
func (c *conn) Write(p []byte) (int, error) {
	c.net.awaitResumed(c.from)
	c.net.awaitResumed(c.to)
	c.net.mu.Lock()
	cut := c.net.isCut(c.from, c.to)
	if cut {
		c.lossy = true
	}
	lag, reset := c.net.weather.stream()
	if c.orphaned && !c.net.vanished[c.to] { // the host is back, and does not know the connection
		reset = true
	}
	var delay time.Duration
	if c.net.delay != nil && !cut && !reset {
		delay = c.net.delay(Write{From: c.from, To: c.to, Port: c.port, Response: c.accepted, Data: p})
	}
	c.net.mu.Unlock()
	if lag > 0 {
		<-time.NewTimer(lag).C
	}
	if reset {
		_ = c.Close()
		return 0, ErrReset
	}
	if cut {
		return len(p), nil
	}
	n, err := c.out.write(p, delay)
	if errors.Is(err, io.ErrClosedPipe) { // the other end is closed, and its reset overtakes whatever is still late
		c.in.dropLate()
	}
	return n, err
}

// Close ends the connection. The other end still gets what was written.
func (c *conn) Close() error {
	c.net.mu.Lock()
	delete(c.net.conns, c)
	c.net.mu.Unlock()
	c.in.update(func() { c.in.readerClosed = true })
	c.out.update(func() { c.out.writerClosed = true })
	return nil
}

// SetDeadline sets both deadlines.
func (c *conn) SetDeadline(t time.Time) error {
	_ = c.SetReadDeadline(t)
	return c.SetWriteDeadline(t)
}

// SetReadDeadline also applies to a Read in progress.
func (c *conn) SetReadDeadline(t time.Time) error {
	c.in.update(func() { c.in.readDeadline = t })
	return nil
}

// SetWriteDeadline also applies to a Write in progress.
func (c *conn) SetWriteDeadline(t time.Time) error {
	c.out.update(func() { c.out.writeDeadline = t })
	return nil
}

// LocalAddr returns the host of this end.
func (c *conn) LocalAddr() net.Addr { return address(c.from + ":0") }

// RemoteAddr returns the host of the other end.
func (c *conn) RemoteAddr() net.Addr { return address(c.to + ":0") }
