package web

import (
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// fileListener counts the bytes that its connections' ReadFrom method reads directly from an *os.File. Only those bytes
// can be sent with sendfile.
type fileListener struct {
	net.Listener

	fromFiles atomic.Int64
}

func (l *fileListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &fileConn{Conn: conn, listener: l}, nil
}

type fileConn struct {
	net.Conn

	listener *fileListener
}

func (c *fileConn) ReadFrom(source io.Reader) (int64, error) {
	if limited, ok := source.(*io.LimitedReader); ok {
		if _, isFile := limited.R.(*os.File); isFile {
			c.listener.fromFiles.Add(limited.N)
		}
	}
	return io.Copy(c.Conn, source)
}

func listenOnLoopback(t *testing.T) net.Listener {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return l
}

func TestFileReachesTheConnectionWithoutBeingCopied(t *testing.T) {
	const size = 1 << 20
	path := filepath.Join(t.TempDir(), "layer.gpkg")
	if err := os.WriteFile(path, make([]byte, size), 0o600); err != nil {
		t.Fatal(err)
	}
	node, _ := serving(t)
	server, _ := newTestServer(t, node, after(0), func(c *Config) {
		c.Features = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { http.ServeFile(w, r, path) })
	})
	l := &fileListener{Listener: listenOnLoopback(t)}
	served := make(chan error, 1)
	go func() { served <- server.Serve(l) }()

	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+l.Addr().String()+"/ogc/layer.gpkg", nil)
	if err != nil {
		t.Fatal(err)
	}
	request.Close = true
	answer, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	received, err := io.Copy(io.Discard, answer.Body)
	if err := errors.Join(err, answer.Body.Close(), server.Shutdown(t.Context()), <-served); err != nil {
		t.Fatal(err)
	}
	// net/http reads the first 512 bytes itself to sniff the content type, so those do not go through ReadFrom.
	if received != size || l.fromFiles.Load() < size-512 {
		t.Errorf("of %d bytes, %d reached the connection as a file", received, l.fromFiles.Load())
	}
}

// I33. Each client keeps its connection if it may.
func TestKeptConnectionsGiveWayToNewOnes(t *testing.T) {
	node, _ := serving(t)
	server, _ := newTestServer(t, node, after(0), func(c *Config) { c.MaxConnections = 4 })
	l := listenOnLoopback(t)
	served := make(chan error, 1)
	go func() { served <- server.Serve(l) }()
	get := func(path string) (closed bool) {
		client := &http.Client{Transport: &http.Transport{}, Timeout: wait.Limit}
		t.Cleanup(client.CloseIdleConnections)
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+l.Addr().String()+path, nil)
		if err != nil {
			t.Fatal(err)
		}
		answer, err := client.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		_, err = io.Copy(io.Discard, answer.Body)
		if err := errors.Join(err, answer.Body.Close()); err != nil {
			t.Fatal(err)
		}
		return answer.Close
	}
	if get("/reader") {
		t.Error("the only connection is closed")
	}
	get("/health/live")
	get("/health/live")
	if !get("/reader") {
		t.Error("a reader keeps the last connection")
	}
	for range 3 { // these need the slots of idle connections
		get("/health/live")
	}
	if err := errors.Join(server.Shutdown(t.Context()), <-served); err != nil {
		t.Error(err)
	}
}
