package postgis

import (
	"bufio"
	"context"
	"io"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/honua-io/honua-gitops/internal/network/admission"
)

const (
	// readBufferBytes saves system calls for large results, which pgx would read 8 KiB at a time.
	readBufferBytes = 64 << 10
	// pacedConnKey is the key of a connection's *admission.Conn in its custom data.
	pacedConnKey = "honua.paced"
)

// addPacing makes one new connection read and write through an admission.Conn.
func addPacing(c *pgconn.Config) {
	var paced *admission.Conn // of the latest attempt to connect
	c.BuildFrontend = func(r io.Reader, w io.Writer) *pgproto3.Frontend {
		paced = &admission.Conn{Reader: r, Writer: w}
		return pgproto3.NewFrontend(bufio.NewReaderSize(paced, readBufferBytes), paced)
	}
	afterConnect := c.AfterConnect
	c.AfterConnect = func(ctx context.Context, conn *pgconn.PgConn) error {
		conn.CustomData()[pacedConnKey] = paced
		if afterConnect == nil {
			return nil
		}
		return afterConnect(ctx, conn)
	}
}
