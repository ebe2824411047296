package transport

import (
	"bytes"
	"crypto/tls"
	"io"
	"log/slog"
	"net"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/honua-io/honua-gitops/cluster/internal/clustertest"
	"github.com/honua-io/honua-gitops/cluster/internal/peerconn"
	"github.com/honua-io/honua-gitops/test/lib/memnet"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// listenAlone opens the raft port of a node at 10.0.0.1 without starting the node itself.
func listenAlone(t *testing.T, network *memnet.Network, identity clustertest.TLS, log *slog.Logger) *streamLayer {
	t.Helper()
	s, err := listenStream(Config{
		Network: network.Host("10.0.0.1"), Bind: ":7701", Advertise: memnet.Addr("10.0.0.1", 7701),
		Role: "server.tcp.honua", TLS: identity, Logger: log,
		Policy: party{Identity: peerconn.Identity{Cluster: "ours", Node: "a"}},
	})
	if err != nil {
		t.Fatal(err)
	}
	s.enabled.Store(true)
	return s
}

func dialRaft(t *testing.T, network *memnet.Network, from string) net.Conn {
	t.Helper()
	conn, err := network.Host(from).Dial(t.Context(), memnet.Addr("10.0.0.1", 7701))
	if err != nil {
		t.Fatal(err)
	}
	return conn
}

// Unauthenticated connections that send nothing, or almost nothing, are closed when the time for a handshake is over, and
// nothing of them is kept. Meanwhile a peer can connect without waiting.
func TestSilentConnectionsAreClosed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		identity := clustertest.NewCA(t).IdentityOf("server.tcp.honua")
		network := memnet.New()
		var log bytes.Buffer
		s := listenAlone(t, network, identity, slog.New(slog.NewTextHandler(&log, nil)))
		began := time.Now()
		var closed sync.WaitGroup
		for i := range maxHandshakesPerHost {
			stranger := dialRaft(t, network, "10.0.0.9")
			closed.Go(func() { outlast(t, stranger, i%2 == 1, began) })
		}
		synctest.Wait()
		letIn(t, s, tls.Client(dialRaft(t, network, "10.0.0.2"), identity.ClientConfig("server.tcp.honua")))
		if waited := time.Since(began); waited != 0 {
			t.Errorf("a peer waited for %v", waited)
		}
		wait.Done(t, closed.Wait)
		synctest.Wait()
		s.mu.Lock()
		if len(s.handshakes) != 0 || len(s.conns) != 1 { // the one of the peer
			t.Errorf("handshakes under way: %v; %d connections are kept", s.handshakes, len(s.conns))
		}
		s.mu.Unlock()
		if err := s.Close(); err != nil {
			t.Error(err)
		}
		if n := strings.Count(log.String(), "raft connection refused"); n == 0 || n > 2 {
			t.Errorf("%d refusals are in the log for two reasons", n)
		}
	})
}

// outlast reads until an unauthenticated connection is closed. The client sends nothing or, if it talks, one byte of a
// handshake each second.
func outlast(t *testing.T, conn net.Conn, talks bool, began time.Time) {
	var talk sync.WaitGroup
	if talks {
		talk.Go(func() {
			for _, b := range append([]byte{0x16, 3, 1, 1, 0}, make([]byte, 256)...) {
				if _, err := conn.Write([]byte{b}); err != nil {
					return
				}
				time.Sleep(time.Second)
			}
		})
	}
	_, err := io.ReadAll(conn)
	if held := time.Since(began); held != HandshakeTimeout {
		t.Errorf("a stranger (talks: %v) was held for %v: %v", talks, held, err)
	}
	conn.Close()
	wait.Done(t, talk.Wait)
}

// letIn completes the handshake of a peer and accepts its connection from the port.
func letIn(t *testing.T, s *streamLayer, peer *tls.Conn) {
	t.Helper()
	if err := peer.HandshakeContext(t.Context()); err != nil {
		t.Fatalf("a peer is kept out: %v", err)
	}
	if _, err := clientHandshake(peer, "a", party{Cluster: "ours", Node: "b"}); err != nil {
		t.Fatalf("a peer is not welcome: %v", err)
	}
	if _, err := s.Accept(); err != nil {
		t.Fatal(err)
	}
}

// A connection counts towards that limit only until its handshake is over.
func TestHandshakesAreCountedWhileTheyLast(t *testing.T) {
	s := &streamLayer{cfg: Config{TLS: clustertest.TLS{}}, handshakes: map[string]int{}}
	a, b := net.Pipe()
	defer a.Close()
	defer b.Close()
	for range maxHandshakesPerHost {
		if !s.beginHandshake(a) {
			t.Fatal("refused within the bound")
		}
	}
	if s.beginHandshake(a) {
		t.Error("one more than the bound is let in")
	}
	s.endHandshake(a)
	if !s.beginHandshake(a) {
		t.Error("there is room again")
	}
}
