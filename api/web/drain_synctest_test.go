package web

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/test/bufconn"
)

// A client that connected just before the server stops gets its answer (I14).
func TestAcceptedConnectionsAreAnswered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server, err := New(Config{Health: &Health{}, Metrics: &Metrics{}, Logger: slog.New(slog.DiscardHandler), Features: http.NotFoundHandler()})
		if err != nil {
			t.Fatal(err)
		}
		listener := bufconn.Listen(4096)
		ended := make(chan error)
		go func() { ended <- server.Serve(listener) }()
		conn, err := listener.Dial()
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		go func() { ended <- server.Shutdown(t.Context()) }()
		synctest.Wait()
		if _, err := listener.Dial(); err == nil {
			t.Error("a server that stops accepts a connection")
		}
		fmt.Fprint(conn, "GET /ogc HTTP/1.1\r\nHost: node\r\n\r\n")
		_, err = http.ReadResponse(bufio.NewReader(conn), nil)
		if err = errors.Join(err, <-ended, <-ended); err != nil {
			t.Error(err)
		}
	})
}

func TestUnusedConnectionDoesNotDelayAStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server, err := New(Config{Health: &Health{}, Metrics: &Metrics{}, Logger: slog.New(slog.DiscardHandler), Features: http.NotFoundHandler()})
		if err != nil {
			t.Fatal(err)
		}
		listener := bufconn.Listen(4096)
		ended := make(chan error)
		go func() { ended <- server.Serve(listener) }()
		conn, err := listener.Dial()
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		if err = errors.Join(server.Shutdown(ctx), <-ended); err != nil {
			t.Error(err)
		}
	})
}
