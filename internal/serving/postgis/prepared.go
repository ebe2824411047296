package postgis

import (
	"context"
	"strconv"

	"github.com/jackc/pgx/v5/pgconn"
)

// keptStatements is the largest number of prepared statements of one connection. Without a limit, requests with ever
// new combinations of conditions would fill the server's memory.
const keptStatements = 256

// prepared holds the prepared statements of one connection, by their text.
type prepared struct {
	known map[string]*pgconn.StatementDescription
	made  uint64
}

// preparedKey is the key of these statements in the connection's custom data.
const preparedKey = "honua.prepared"

func preparedOf(conn *pgconn.PgConn) *prepared {
	if known, ok := conn.CustomData()[preparedKey].(*prepared); ok {
		return known
	}
	made := &prepared{known: make(map[string]*pgconn.StatementDescription)}
	conn.CustomData()[preparedKey] = made
	return made
}

// get returns a statement's description. It prepares the statement if the connection does not have it yet.
func (ps *prepared) get(ctx context.Context, conn *pgconn.PgConn, sql []byte) (*pgconn.StatementDescription, error) {
	if known := ps.known[string(sql)]; known != nil {
		return known, nil
	}
	if len(ps.known) >= keptStatements {
		for text := range ps.known { // any one
			if err := ps.forget(ctx, conn, text); err != nil {
				return nil, err
			}
			break
		}
	}
	ps.made++
	made, err := conn.Prepare(ctx, "honua_"+strconv.FormatUint(ps.made, 10), string(sql), nil)
	if err != nil {
		return nil, err
	}
	ps.known[string(sql)] = made
	return made, nil
}

func (ps *prepared) forget(ctx context.Context, conn *pgconn.PgConn, sql string) error {
	name := ps.known[sql].Name
	delete(ps.known, sql)
	return conn.Deallocate(ctx, name)
}

// answer is the result of a statement, which is read row by row.
type answer struct {
	*pgconn.ResultReader

	pipeline *pgconn.Pipeline // for a shared session; otherwise nil
}

// Close reads the remaining rows and returns the statement's error.
func (a answer) Close() error {
	_, err := a.ResultReader.Close()
	if a.pipeline != nil {
		if closeErr := a.pipeline.Close(); err == nil {
			err = closeErr
		}
	}
	return err
}

// forget removes a prepared statement from the connection, because it may have failed for being out of date.
func (s *statement) forget(ctx context.Context, pooled *session) {
	conn := pooled.pg()
	if ps := preparedOf(conn); ps.known[string(s.sql)] != nil {
		// If this fails, the connection is broken and is not used again.
		_ = ps.forget(ctx, conn, string(s.sql))
	}
}
