package connlimit

import (
	"bytes"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"strings"
	"sync"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/wait"
)

type lockedBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *lockedBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(p)
}

func (l *lockedBuffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}

// hostListener attributes each connection to the next of its hosts, because macOS has only one loopback address.
type hostListener struct {
	net.Listener
	hosts <-chan string
}

func (l hostListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	remote := *conn.RemoteAddr().(*net.TCPAddr)
	remote.IP = net.ParseIP(<-l.hosts)
	return hostConn{conn, &remote}, nil
}

type hostConn struct {
	net.Conn
	remote net.Addr
}

func (c hostConn) RemoteAddr() net.Addr { return c.remote }

const proxy = "127.0.0.9"

// rig is a listener with limits on loopback. accepted has the connections that
// it accepted.
type rig struct {
	t        *testing.T
	address  string
	hosts    chan string
	accepted chan net.Conn
	log      *lockedBuffer
}

func newRig(t *testing.T, limits Limits) *rig {
	t.Helper()
	r := &rig{t: t, hosts: make(chan string, 100), accepted: make(chan net.Conn, 100), log: &lockedBuffer{}}
	inner, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	bounded := New(hostListener{inner, r.hosts}, limits, Options{
		IsProxy: func(address string) bool { return strings.HasPrefix(address, proxy+":") },
		Logger:  slog.New(slog.NewTextHandler(r.log, nil)),
	})
	r.address = inner.Addr().String()
	done := make(chan struct{})
	go func() {
		defer close(done)
		for {
			conn, err := bounded.Accept()
			if err != nil {
				return
			}
			r.accepted <- conn
		}
	}()
	t.Cleanup(func() { bounded.Close(); wait.Receive(t, done) })
	return r
}

func (r *rig) dial(from string) net.Conn {
	r.t.Helper()
	r.hosts <- from
	conn, err := new(net.Dialer).DialContext(r.t.Context(), "tcp", r.address)
	if err != nil {
		r.t.Fatal(err)
	}
	r.t.Cleanup(func() { conn.Close() })
	return conn
}

// refused waits until the other end closes the connection.
func (r *rig) refused(conn net.Conn) {
	r.t.Helper()
	if _, err := conn.Read(make([]byte, 1)); err == nil {
		r.t.Fatal("it is served")
	} else if !errors.Is(err, io.EOF) && !strings.Contains(err.Error(), "reset") {
		r.t.Fatal(err)
	}
}

// One host can have only its share of the connections. When it closes one, it
// may open another.
func TestOneHostCannotTakeAll(t *testing.T) {
	r := newRig(t, Limits{Total: 10, PerHost: 2})
	r.dial("127.0.0.1")
	first := wait.Receive(t, r.accepted)
	r.dial("127.0.0.1")
	wait.Receive(t, r.accepted)
	r.refused(r.dial("127.0.0.1"))
	r.dial("127.0.0.2")
	wait.Receive(t, r.accepted)
	if err := errors.Join(first.Close(), first.Close()); err != nil && !errors.Is(err, net.ErrClosed) {
		t.Fatal(err)
	}
	r.dial("127.0.0.1")
	wait.Receive(t, r.accepted)
	r.refused(r.dial("127.0.0.1"))
	if !strings.Contains(r.log.String(), "too many connections") || !strings.Contains(r.log.String(), "from_it=2") {
		t.Errorf("log: %s", r.log)
	}
}

func TestAllHostsTogether(t *testing.T) {
	r := newRig(t, Limits{Total: 3, PerHost: 2})
	for _, host := range []string{"127.0.0.1", "127.0.0.1", "127.0.0.2"} {
		r.dial(host)
		wait.Receive(t, r.accepted)
	}
	r.refused(r.dial("127.0.0.3"))
}

// I33
func TestOnlyTheTotalLimitsAProxy(t *testing.T) {
	r := newRig(t, Limits{Total: 3, PerHost: 1})
	for range 3 {
		r.dial(proxy)
		wait.Receive(t, r.accepted)
	}
	r.refused(r.dial(proxy))
}

// arrivals is a listener whose connections come from these addresses, one after the other.
type arrivals struct {
	net.Listener

	addresses []string
}

type connFrom struct {
	net.Conn

	remote net.Addr
}

func (c connFrom) RemoteAddr() net.Addr { return c.remote }
func (connFrom) Close() error           { return nil }

func (a *arrivals) Accept() (net.Conn, error) {
	if len(a.addresses) == 0 {
		return nil, net.ErrClosed
	}
	next := netip.MustParseAddrPort(a.addresses[0])
	a.addresses = a.addresses[1:]
	return connFrom{remote: net.TCPAddrFromAddrPort(next)}, nil
}

// One machine can use every address of its /64.
func TestIPv6NetworkCountsAsOneHost(t *testing.T) {
	inner := &arrivals{addresses: []string{"[2001:db8::1]:1", "[2001:db8::2]:1", "[2001:db8:0:1::1]:1"}}
	bounded := New(inner, Limits{Total: 10, PerHost: 1}, Options{Logger: slog.New(slog.DiscardHandler)})
	for _, want := range []string{"[2001:db8::1]:1", "[2001:db8:0:1::1]:1"} {
		conn, err := bounded.Accept()
		if err != nil {
			t.Fatal(err)
		}
		if got := conn.RemoteAddr().String(); got != want {
			t.Errorf("accepted %s, want %s", got, want)
		}
	}
}
