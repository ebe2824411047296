// Package listen keeps a port open while one server takes over from another.
package listen

import (
	"net"
	"sync"
)

// Port accepts connections for one server after the other. Two servers can share it while one takes over from the other,
// so that no connection is refused in between.
type Port struct {
	net.Listener
	accepted chan accepted
	closed   chan struct{}
	accepts  sync.WaitGroup

	mu sync.Mutex
	// servers is the number of listeners that are open.
	servers int
}

type accepted struct {
	conn net.Conn
	err  error
}

// Share begins to accept connections, and returns the port with its first listener. The port closes with the last one.
func Share(l net.Listener) (*Port, net.Listener) {
	p := &Port{Listener: l, accepted: make(chan accepted), closed: make(chan struct{}), servers: 1}
	p.accepts.Go(p.accept)
	return p, &serverListener{port: p, closed: make(chan struct{})}
}

func (p *Port) accept() {
	for {
		conn, err := p.Listener.Accept()
		select {
		case p.accepted <- accepted{conn, err}:
		case <-p.closed:
			if conn != nil {
				_ = conn.Close()
			}
			return
		}
	}
}

// Next returns a listener for one more server. If the port has closed, so is the listener.
func (p *Port) Next() net.Listener {
	p.mu.Lock()
	defer p.mu.Unlock()
	next := &serverListener{port: p, closed: make(chan struct{})}
	if p.servers == 0 {
		next.once.Do(func() { close(next.closed) })
	} else {
		p.servers++
	}
	return next
}

// leave closes the port after the last server.
func (p *Port) leave() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.servers--
	if p.servers > 0 {
		return nil
	}
	close(p.closed)
	err := p.Listener.Close()
	p.accepts.Wait()
	return err
}

// serverListener is the listener of one of the servers that use the port in succession.
type serverListener struct {
	port   *Port
	closed chan struct{}
	once   sync.Once
}

// Accept returns the next connection that no other server has got.
func (t *serverListener) Accept() (net.Conn, error) {
	select {
	case <-t.closed: // first, because both may be ready
		return nil, net.ErrClosed
	default:
	}
	select {
	case next := <-t.port.accepted:
		return next.conn, next.err
	case <-t.closed:
		return nil, net.ErrClosed
	}
}

// Close ends Accept.
func (t *serverListener) Close() (err error) {
	t.once.Do(func() {
		close(t.closed)
		err = t.port.leave()
	})
	return err
}

// Addr returns the address of the port.
func (t *serverListener) Addr() net.Addr { return t.port.Addr() }
