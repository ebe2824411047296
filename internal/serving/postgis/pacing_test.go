package postgis

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/honua-io/honua-gitops/internal/network/admission"
)

func TestPacedConnectionKeepsTheEarlierHook(t *testing.T) {
	config, err := pgconn.ParseConfig("host=127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}
	fromHook := errors.New("from the earlier hook")
	config.AfterConnect = func(context.Context, *pgconn.PgConn) error { return fromHook }
	conn, err := pgconn.Construct(&pgconn.HijackedConn{Config: config, CustomData: map[string]any{}})
	if err != nil {
		t.Fatal(err)
	}
	addPacing(config)
	config.BuildFrontend(strings.NewReader("a host that refuses"), io.Discard)
	accepting := strings.NewReader("the next host")
	config.BuildFrontend(accepting, io.Discard)
	if err := config.AfterConnect(t.Context(), conn); !errors.Is(err, fromHook) {
		t.Errorf("the earlier hook was not called: %v", err)
	}
	if paced, ok := conn.CustomData()[pacedConnKey].(*admission.Conn); !ok || paced.Reader != accepting {
		t.Errorf("the connection has %+v", paced)
	}
}

// I33: waiting for the database keeps no other request off the CPU.
func TestStatementEndsItsRequestsTurn(t *testing.T) {
	var stats admission.Stats
	gate := admission.NewCPUQueue(2, 1, &stats)
	first, firstErr := gate.Enter(t.Context(), "cities")
	second, secondErr := gate.Enter(t.Context(), "cities")
	if err := errors.Join(firstErr, secondErr); err != nil {
		t.Fatal(err)
	}
	db := startServer(t, func(string, string) reply { return reply{} })
	err := db.open(t, patient).borrow(first, "cities", func(conn *session) error {
		admission.PaceLong(first)
		return conn.conn.Ping(first)
	})
	if err != nil {
		t.Fatal(err)
	}

	stats.WaitedMicroseconds.Store(0)
	admission.PaceLong(second)
	if stats.WaitedMicroseconds.Load() != 0 {
		t.Error("the second request had to queue")
	}
}
