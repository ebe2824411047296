package postgis

import (
	"context"
	"errors"

	"github.com/jackc/pgx/v5/pgconn"
)

// poolerMode runs statements behind a pooler such as PgBouncer with transaction pooling, which can give the server's session
// to another client after each transaction. Therefore settings apply only to the statement's own transaction, and no
// statements are prepared. Everything is sent in one round trip.
type poolerMode struct{ timeout, lockTimeout string }

// share makes the source use poolerMode from now on.
func (s *source) share(ctx context.Context) {
	if s.shared.CompareAndSwap(nil, &poolerMode{s.timeout, s.lockTimeout}) {
		s.config.Logger.InfoContext(ctx, "a connection pooler stands before the database: each statement brings its settings along", "place", s.where)
	}
}

// SQLSTATE codes of a session in which the expected statement was not prepared, or another client prepared one of the
// same name.
const (
	codeUnknownStatement   = "26000"
	codeDuplicateStatement = "42P05"
)

func (s *poolerMode) run(ctx context.Context, conn *pgconn.PgConn, st *statement) (answer, error) {
	ownTransaction := conn.TxStatus() != 'T'
	unused := 1 // results before that of the statement
	pipeline := conn.StartPipeline(ctx)
	if ownTransaction {
		pipeline.SendQueryParams("BEGIN READ ONLY", nil, nil, nil, nil)
		unused++
	}
	pipeline.SendQueryParams("SELECT pg_catalog.set_config('statement_timeout', $1, true), pg_catalog.set_config('lock_timeout', $2, true), "+
		"pg_catalog.set_config('intervalstyle', 'iso_8601', true)", [][]byte{[]byte(s.timeout), []byte(s.lockTimeout)}, nil, nil, nil)
	pipeline.SendQueryParams(string(st.sql), st.values, nil, st.formats, st.results)
	if ownTransaction {
		pipeline.SendQueryParams("COMMIT", nil, nil, nil, nil)
	}
	if err := pipeline.Sync(); err != nil {
		return answer{}, errors.Join(err, pipeline.Close())
	}
	for i := 0; ; i++ {
		result, err := pipeline.GetResults()
		reader, isReader := result.(*pgconn.ResultReader)
		if err == nil && !isReader {
			err = errors.New("the pooler answers out of order")
		}
		if err == nil && i < unused {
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
