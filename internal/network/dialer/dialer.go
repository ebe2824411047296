// Package dialer opens connections although a name server, or one of several addresses, does not respond.
package dialer

import (
	"context"
	"maps"
	"net"
	"sync"
	"time"
)

const (
	// lookupPatience is how long a lookup may take before dials use the host's last addresses.
	lookupPatience = 100 * time.Millisecond
	// lookupReuse is how long dials reuse a lookup. Raft redials a missing voter ten times a second, and with a pod's search
	// domains each lookup is ten queries.
	lookupReuse = time.Second
	// lookupTimeout lets the resolver reach the last of three name servers.
	lookupTimeout = 20 * time.Second
	// hostExpiry is how long a host is remembered after its last dial, because autoscaled replicas leave their names behind.
	hostExpiry = 24 * time.Hour
)

// Dialer opens TCP connections to peers. It resolves a name again after a second, so that a peer may move. If that is slow or
// fails, it uses the last known addresses, so the caller must check who responds. The zero value is ready for use.
type Dialer struct {
	// Lookup and Connect replace the system's resolver and TCP in tests.
	Lookup  func(ctx context.Context, host string) ([]string, error)
	Connect func(ctx context.Context, address string) (net.Conn, error)

	mu sync.Mutex
	// lookups has the newest lookup of each host.
	lookups map[string]*lookup
}

// lookup is one resolution of a name, which concurrent dials share.
type lookup struct {
	started time.Time
	// fallback has the addresses of the last successful lookup before this one.
	fallback []string
	// done is closed once addresses and err are set.
	done      chan struct{}
	addresses []string
	err       error
}

func (l *lookup) isDone() bool {
	select {
	case <-l.done:
		return true
	default:
		return false
	}
}

// Dial connects to host:port. If no IP address is known, the error is a *net.DNSError.
func (d *Dialer) Dial(ctx context.Context, address string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil || host == "" || net.ParseIP(host) != nil {
		return d.connect(ctx, address)
	}
	ips, err := d.resolve(ctx, host)
	if err != nil {
		return nil, err
	}
	connect := func(ctx context.Context, ip string) (net.Conn, error) {
		return d.connect(ctx, net.JoinHostPort(ip, port))
	}
	return Race(ctx, ips, connect, func(conn net.Conn) { _ = conn.Close() })
}

func (d *Dialer) connect(ctx context.Context, address string) (net.Conn, error) {
	if d.Connect != nil {
		return d.Connect(ctx, address)
	}
	return new(net.Dialer).DialContext(ctx, "tcp", address)
}

func (d *Dialer) resolve(ctx context.Context, host string) ([]string, error) {
	l := d.startLookup(ctx, host)
	if l.isDone() { // or the select might prefer the fallback
		return l.addresses, l.err
	}
	var tooSlow <-chan time.Time
	if len(l.fallback) > 0 {
		tooSlow = time.After(lookupPatience - time.Since(l.started))
	}
	select {
	case <-l.done:
		return l.addresses, l.err
	case <-tooSlow:
		return l.fallback, nil
	case <-ctx.Done():
		return nil, &net.DNSError{Name: host, Err: "no name server has responded", UnwrapErr: ctx.Err(), IsTimeout: true}
	}
}

// startLookup returns the running or recent lookup of a host, or a new one.
func (d *Dialer) startLookup(ctx context.Context, host string) *lookup {
	d.mu.Lock()
	defer d.mu.Unlock()
	next := &lookup{started: time.Now(), done: make(chan struct{})}
	if last := d.lookups[host]; last != nil {
		if !last.isDone() || time.Since(last.started) < lookupReuse {
			return last
		}
		next.fallback = last.addresses
	}
	if d.lookups == nil {
		d.lookups = map[string]*lookup{}
	}
	maps.DeleteFunc(d.lookups, func(_ string, l *lookup) bool { return time.Since(l.started) > hostExpiry })
	d.lookups[host] = next
	// The lookup outlives the dial. The resolver takes five seconds to give up on a name server, and no dial waits so long.
	go d.run(context.WithoutCancel(ctx), host, next)
	return next
}

func (d *Dialer) run(ctx context.Context, host string, l *lookup) {
	defer close(l.done)
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	lookupHost := d.Lookup
	if lookupHost == nil {
		lookupHost = net.DefaultResolver.LookupHost
	}
	l.addresses, l.err = lookupHost(ctx, host)
	if l.err != nil && len(l.fallback) > 0 {
		l.addresses = l.fallback
		l.err = nil
	}
}
