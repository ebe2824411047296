package postgis

import (
	"context"
	"errors"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// setLocal applies settings until the end of the transaction. Outside a transaction block, the statements of one pipeline
// share an implicit transaction, which needs no further round trip and also ends after an error.
const setLocal = `SELECT pg_catalog.set_config('statement_timeout', $1, true), pg_catalog.set_config('lock_timeout', $2, true),
  pg_catalog.set_config('transaction_read_only', 'on', true), pg_catalog.set_config('intervalstyle', 'iso_8601', true)`

// timeouts are values of statement_timeout and lock_timeout.
type timeouts struct{ statement, lock string }

// session is a borrowed connection on which every statement is read-only and has timeouts.
//
// A direct connection gets these settings when it is opened. A pooler such as PgBouncer can give the server's session to
// another client after each transaction, so there each transaction repeats them, and no statements are prepared.
type session struct {
	source *source
	conn   *pgx.Conn
}

// share records that the source is behind a pooler.
func (s *source) share(ctx context.Context) {
	if !s.shared.Swap(true) {
		s.config.Logger.InfoContext(ctx, "a connection pooler stands before the database: each statement brings its settings along", "place", s.where)
	}
}

// SQLSTATE codes of a session in which the expected statement was not prepared, or another client prepared one of the
// same name.
const (
	codeUnknownStatement   = "26000"
	codeDuplicateStatement = "42P05"
)

// pg returns the underlying connection. Send statements on it only after begin.
func (c *session) pg() *pgconn.PgConn { return c.conn.PgConn() }

// lacksSettings reports whether the next statement has to bring the settings along.
func (c *session) lacksSettings() bool {
	const idle = 'I'
	return c.source.shared.Load() && c.pg().TxStatus() == idle
}

// begin starts a read-only transaction. Call rollback even if it fails. It avoids REPEATABLE READ, in which a table looks
// empty after waiting for a load that truncates it.
func (c *session) begin(ctx context.Context, limits timeouts) error {
	var batch pgx.Batch
	batch.Queue("BEGIN ISOLATION LEVEL READ COMMITTED READ ONLY")
	batch.Queue(setLocal, limits.statement, limits.lock)
	return c.conn.SendBatch(ctx, &batch).Close()
}

func (c *session) rollback(ctx context.Context) {
	_, _ = c.conn.Exec(ctx, "ROLLBACK") // if this fails, the pool discards the connection
}

// exec runs a statement, and discards its rows.
func (c *session) exec(ctx context.Context, sql string) error { return c.send(ctx, sql).Close() }

// send sends a statement, after the settings if they are needed. The caller closes the results.
func (c *session) send(ctx context.Context, sql string, args ...any) pgx.BatchResults {
	var batch pgx.Batch
	if c.lacksSettings() {
		batch.Queue(setLocal, c.source.timeouts.statement, c.source.timeouts.lock)
	}
	batch.Queue(sql, args...)
	results := c.conn.SendBatch(ctx, &batch)
	if batch.Len() > 1 {
		_, _ = results.Exec() // the next result repeats the error
	}
	return results
}

// Query is like pgx.Conn.Query. The caller must close the rows.
func (c *session) Query(ctx context.Context, sql string, args ...any) (pgx.Rows, error) {
	results := c.send(ctx, sql, args...)
	rows, err := results.Query()
	if err != nil {
		_ = results.Close() // it repeats the error
	}
	return batchRows{Rows: rows, results: results}, err
}

// QueryRow is like pgx.Conn.QueryRow.
func (c *session) QueryRow(ctx context.Context, sql string, args ...any) pgx.Row {
	return batchRow{results: c.send(ctx, sql, args...)}
}

// batchRows and batchRow close their batch, which frees the connection for the next statement.
type (
	batchRows struct {
		pgx.Rows

		results pgx.BatchResults
	}
	batchRow struct{ results pgx.BatchResults }
)

func (r batchRows) Close() {
	r.Rows.Close()
	_ = r.results.Close() // Err has the statement's error
}

func (r batchRow) Scan(into ...any) error {
	defer func() { _ = r.results.Close() }() // Scan returns the statement's error
	return r.results.QueryRow().Scan(into...)
}

// run sends a statement with encoded values. It prepares the statement first if it is to be kept and is not prepared yet.
func (c *session) run(ctx context.Context, st *statement) (answer, error) {
	if c.lacksSettings() {
		return c.runWithSettings(ctx, st)
	}
	conn := c.pg()
	if st.fresh || c.source.shared.Load() {
		return answer{ResultReader: conn.ExecParams(ctx, string(st.sql), st.values, nil, st.formats, st.results)}, nil
	}
	known, err := preparedOf(conn).get(ctx, conn, st.sql)
	if err != nil {
		return answer{}, err
	}
	return answer{ResultReader: conn.ExecStatement(ctx, known, st.values, st.formats, st.results)}, nil
}

func (c *session) runWithSettings(ctx context.Context, st *statement) (answer, error) {
	limits := c.source.timeouts
	pipeline := c.pg().StartPipeline(ctx)
	pipeline.SendQueryParams(setLocal, [][]byte{[]byte(limits.statement), []byte(limits.lock)}, nil, nil, nil)
	pipeline.SendQueryParams(string(st.sql), st.values, nil, st.formats, st.results)
	if err := pipeline.Sync(); err != nil {
		return answer{}, errors.Join(err, pipeline.Close())
	}
	for i := 0; ; i++ {
		result, err := pipeline.GetResults()
		reader, isReader := result.(*pgconn.ResultReader)
		if err == nil && !isReader {
			err = errors.New("the pooler answers out of order")
		}
		if err == nil && i == 0 { // the result of setLocal
			_, err = reader.Close()
		} else if err == nil {
			return answer{ResultReader: reader, pipeline: pipeline}, nil
		}
		if err != nil {
			// The error of the statement matters more. The pool discards a connection that cannot be used again.
			_ = pipeline.Close()
			return answer{}, err
		}
	}
}
