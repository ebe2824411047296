package web

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/test/bufconn"

	"github.com/honua-io/honua-gitops/internal/network/connlimit"
)

// I33. The second request is the harder case, because its connection has been idle before.
func TestFullListenerClosesAConnectionOnlyBetweenResponses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server, err := New(Config{
			Health: &Health{}, Metrics: &Metrics{}, Logger: slog.New(slog.DiscardHandler), Features: http.NotFoundHandler(),
			MaxConnections: 1,
		})
		if err != nil {
			t.Fatal(err)
		}
		// This bypasses the CPU queue, which would end the connection after its first response.
		server.main.Handler = http.HandlerFunc(func(http.ResponseWriter, *http.Request) { time.Sleep(4 * connlimit.EvictAfter) })
		listener := bufconn.Listen(4096)
		served := make(chan error, 1)
		go func() { served <- server.Serve(listener) }()
		defer func() {
			if err := errors.Join(server.Shutdown(t.Context()), <-served); err != nil {
				t.Error(err)
			}
		}()
		conn, err := listener.Dial()
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		waiting, err := listener.Dial()
		if err != nil {
			t.Fatal(err)
		}
		defer waiting.Close()
		responses := bufio.NewReader(conn)
		for _, request := range []string{"first", "second"} {
			fmt.Fprint(conn, "GET /ogc HTTP/1.1\r\nHost: node\r\n\r\n")
			if _, err := http.ReadResponse(responses, nil); err != nil {
				t.Fatalf("the %s response: %v", request, err)
			}
			time.Sleep(connlimit.EvictAfter / 2)
		}
		if err := conn.SetReadDeadline(time.Now().Add(connlimit.EvictAfter)); err != nil {
			t.Fatal(err)
		}
		if _, err := responses.ReadByte(); !errors.Is(err, io.EOF) {
			t.Errorf("the idle connection was not closed: %v", err)
		}
	})
}
