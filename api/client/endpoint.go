package client

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"
)

// endpoint is one node's address and the connections to it.
type endpoint struct {
	address string
	timeout time.Duration
	options []grpc.DialOption

	mu sync.Mutex
	// current takes new calls. It is nil if the next call has to dial.
	current *grpc.ClientConn
	// calls counts the running calls of each connection that has any. A retired connection is closed by its last call.
	calls  map[*grpc.ClientConn]int
	closed bool
}

// connect returns a connection that is ready, within the connection timeout. The caller releases it. If connecting fails
// it retires the connection, so that the next call does not have to wait for gRPC's own backoff.
func (e *endpoint) connect(ctx context.Context) (*grpc.ClientConn, error) {
	conn, err := e.acquire()
	if err != nil {
		return nil, err
	}
	bounded, cancel := context.WithTimeout(ctx, e.timeout)
	defer cancel()
	if ready(bounded, conn) {
		return conn, nil
	}
	e.retire(conn)
	e.release(conn)
	return nil, fmt.Errorf("cannot connect to %s", e.address)
}

func ready(ctx context.Context, conn *grpc.ClientConn) bool {
	for {
		state := conn.GetState()
		switch state {
		case connectivity.Ready:
			return true
		case connectivity.TransientFailure, connectivity.Shutdown:
			return false
		case connectivity.Idle:
			conn.Connect()
		}
		if !conn.WaitForStateChange(ctx, state) {
			return false
		}
	}
}

// acquire adds a call to the current connection. It returns ErrClosed after close.
func (e *endpoint) acquire() (*grpc.ClientConn, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.closed {
		return nil, ErrClosed
	}
	if e.current == nil {
		conn, err := grpc.NewClient("passthrough:///"+e.address, e.options...)
		if err != nil {
			return nil, fmt.Errorf("address %s: %w", e.address, err)
		}
		e.current = conn
	}
	if e.calls == nil {
		e.calls = map[*grpc.ClientConn]int{}
	}
	e.calls[e.current]++
	return e.current, nil
}

// acquireIfReady is like acquire, but returns nil unless the connection is established.
func (e *endpoint) acquireIfReady() *grpc.ClientConn {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.current == nil || e.current.GetState() != connectivity.Ready {
		return nil
	}
	e.calls[e.current]++
	return e.current
}

// retire makes later calls dial again. Running calls keep the connection, so the caller must not have released it yet.
func (e *endpoint) retire(conn *grpc.ClientConn) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.current == conn {
		e.current = nil
	}
}

// release ends a call, and closes a retired connection that has no other.
func (e *endpoint) release(conn *grpc.ClientConn) {
	e.mu.Lock()
	e.calls[conn]--
	idle := e.calls[conn] == 0
	if idle {
		delete(e.calls, conn)
	}
	retired := conn != e.current
	e.mu.Unlock()
	if idle && retired {
		_ = conn.Close()
	}
}

// close closes all connections, which fails their calls, and refuses new ones.
func (e *endpoint) close() {
	e.mu.Lock()
	conns := slices.Collect(maps.Keys(e.calls))
	if e.current != nil {
		conns = append(conns, e.current)
	}
	e.current = nil
	e.closed = true
	e.mu.Unlock()
	for _, conn := range conns {
		_ = conn.Close()
	}
}
