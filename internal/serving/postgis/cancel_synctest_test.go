package postgis

import (
	"context"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgconn/ctxwatch"
)

// abandonStatement ends the context of a statement. The channel gets the server's end of each cancel request.
func abandonStatement(t *testing.T) (ctxwatch.Handler, chan net.Conn) {
	t.Helper()
	parsed, err := parseConnection("Host=127.0.0.1;SSL Mode=Disable")
	if err != nil {
		t.Fatal(err)
	}
	requests := make(chan net.Conn, 1)
	config := &parsed.ConnConfig.Config
	config.DialFunc = func(context.Context, string, string) (net.Conn, error) {
		client, server := net.Pipe()
		requests <- server
		go func() { _, _ = io.Copy(io.Discard, server) }()
		return client, nil
	}
	client, _ := net.Pipe()
	conn, err := pgconn.Construct(&pgconn.HijackedConn{Conn: client, SecretKey: []byte("1234"), Config: config})
	if err != nil {
		t.Fatal(err)
	}
	handler := config.BuildContextWatcherHandler(conn)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	handler.HandleCancel(ctx)
	return handler, requests
}

// A cancellation in the first moments of a session can crash a server with PostGIS.
func TestShortStatementsAreNotCancelled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		handler, requests := abandonStatement(t)
		time.Sleep(499 * time.Millisecond)
		handler.HandleUnwatchAfterCancel()
		time.Sleep(time.Minute)
		if len(requests) > 0 {
			t.Error("the statement was cancelled")
		}
	})
}

func TestCancelRequestAwaitsItsResponseUntilADeadline(t *testing.T) {
	for delay, wantOpen := range map[time.Duration]bool{time.Second: true, 3 * time.Second: false} {
		synctest.Test(t, func(t *testing.T) {
			handler, requests := abandonStatement(t)
			request := <-requests
			go handler.HandleUnwatchAfterCancel()
			time.Sleep(delay)
			if _, err := request.Write([]byte{0}); (err == nil) != wantOpen {
				t.Errorf("a response after %v: %v", delay, err)
			}
			time.Sleep(time.Minute)
		})
	}
}
