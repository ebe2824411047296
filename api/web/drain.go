package web

import (
	"context"
	"maps"
	"net"
	"net/http"
	"sync"
	"time"
)

// firstRequestGrace is how long a server that stops waits for the first requests of the connections that it has accepted.
const firstRequestGrace = time.Second

// drainer ends the accepting of connections before http.Server.Shutdown begins. Shutdown drops each request that it has not
// read yet, and clients repeat such a request only if it is not the first of its connection.
type drainer struct {
	mu        sync.Mutex
	stopping  bool
	listeners map[net.Listener]bool
	fresh     map[net.Conn]http.ConnState // connections without an answer so far
}

func newDrainer() *drainer {
	return &drainer{listeners: make(map[net.Listener]bool), fresh: make(map[net.Conn]http.ConnState)}
}

// serve calls accept with a listener. It returns http.ErrServerClosed after drain.
func (d *drainer) serve(l net.Listener, accept func(net.Listener) error) error {
	d.mu.Lock()
	d.listeners[l] = true
	d.mu.Unlock()
	err := accept(l)
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.listeners, l)
	if d.stopping {
		return http.ErrServerClosed
	}
	return err
}

// track is the hook http.Server.ConnState.
func (d *drainer) track(conn net.Conn, state http.ConnState) {
	d.mu.Lock()
	defer d.mu.Unlock()
	_, fresh := d.fresh[conn]
	if state == http.StateNew || (fresh && state == http.StateActive) {
		d.fresh[conn] = state
	} else {
		delete(d.fresh, conn)
	}
}

// drain closes the listeners, and waits until each connection has had an answer, for firstRequestGrace at most.
func (d *drainer) drain(ctx context.Context) {
	d.mu.Lock()
	d.stopping = true
	for l := range d.listeners {
		_ = l.Close()
	}
	d.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, firstRequestGrace)
	defer cancel()
	for !d.drained() {
		select {
		case <-ctx.Done():
			d.closeUnused()
			return
		case <-time.After(time.Millisecond):
		}
	}
}

func (d *drainer) drained() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return len(d.listeners)+len(d.fresh) == 0
}

// closeUnused closes the connections without a request, such as a browser's spare ones. Shutdown would wait for them.
func (d *drainer) closeUnused() {
	d.mu.Lock()
	fresh := maps.Clone(d.fresh)
	d.mu.Unlock()
	for conn, state := range fresh {
		if state == http.StateNew {
			_ = conn.Close()
		}
	}
}
