package listen

import (
	"errors"
	"io"
	"net"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/testports"
)

// While one server takes over from another, every connection is accepted by one of them. A server that has closed its
// listener gets no more, and the port closes with the last one.
func TestOneServerAfterTheOther(t *testing.T) {
	inner := testports.Listen(t)
	port, one := Share(inner)
	serve := func(l net.Listener, name string) net.Listener {
		go func() {
			for {
				conn, err := l.Accept()
				if err != nil {
					return
				}
				_, _ = conn.Write([]byte(name))
				_ = conn.Close()
			}
		}()
		return l
	}
	ask := func() string {
		conn, err := net.Dial("tcp", port.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		answer, err := io.ReadAll(conn)
		if err != nil {
			t.Fatal(err)
		}
		return string(answer)
	}
	first := serve(one, "first")
	if got := ask(); got != "first" {
		t.Errorf("%q answers", got)
	}
	second := serve(port.Next(), "second")
	for range 20 {
		if got := ask(); got != "first" && got != "second" {
			t.Fatalf("%q answers", got)
		}
	}
	if err := first.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := first.Accept(); !errors.Is(err, net.ErrClosed) {
		t.Errorf("a closed listener accepts: %v", err)
	}
	for range 5 {
		if got := ask(); got != "second" {
			t.Errorf("%q answers after its end", got)
		}
	}
	if err := second.Close(); err != nil {
		t.Fatal(err)
	}
	if conn, err := net.Dial("tcp", port.Addr().String()); err == nil {
		conn.Close()
		t.Error("the port is open after the end of the last server")
	}
}

// A node can be stopped while it opens its next server.
func TestServerAfterTheLastOne(t *testing.T) {
	inner, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	port, first := Share(inner)
	if err := errors.Join(first.Close(), port.Next().Close()); err != nil {
		t.Fatal(err)
	}
	if _, err := port.Next().Accept(); !errors.Is(err, net.ErrClosed) {
		t.Errorf("a closed port accepts: %v", err)
	}
}
