package postgis

import (
	"context"
	"errors"
	"time"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

// selectState names the state of all data of the server. A snapshot lists the transactions whose changes can be seen. It
// changes with each transaction that has written something, and never comes back. On a server that only follows another one,
// the place in the other's log does the same. The time of the server's start tells servers apart, and times before and after a crash.
const selectState = `
SELECT CASE WHEN pg_catalog.pg_is_in_recovery() THEN pg_catalog.pg_last_wal_replay_lsn()::text ELSE pg_catalog.txid_current_snapshot()::text END ||
       ' ' || pg_catalog.pg_postmaster_start_time()::text`

// codeNotSupported is the SQLSTATE of a function that the server does not support.
const codeNotSupported = "0A000"

// State names the state of a table whose rows change only with transactions of its own server. It is empty if the server
// refuses the question, as the readers of Amazon Aurora do.
func (s *source) State(ctx context.Context, layer *model.Layer) (state string, err error) {
	if until := s.stateRefusedUntil.Load(); until != nil && time.Now().Before(*until) {
		return "", nil
	}
	err = s.withConnection(ctx, layer, func(conn *session, t *table) (err error) {
		if t.settled {
			state, err = s.stateAt(ctx, conn)
		}
		return err
	})
	return state, err
}

// stateAt returns the state of the server behind a connection, or "" if that server refuses the question.
func (s *source) stateAt(ctx context.Context, conn *session) (string, error) {
	st := newStatement()
	st.add(selectState)
	st.results = []int16{textFormat}
	state, err := s.first(ctx, conn, st)
	_, denied := errors.AsType[refused](err)
	if ctx.Err() != nil || (!denied && !hasCode(err, codeNotSupported)) {
		return string(state), err
	}
	if s.stateRefusedUntil.Swap(new(time.Now().Add(s.config.RefreshInterval))) == nil {
		s.config.Logger.WarnContext(ctx, "tiles are not cached, because the database does not tell whether its data have changed", "place", s.where)
	}
	return "", nil
}

// readTile runs read, and then passes the state of the same server to the tile's ReadAt. One address may lead to several
// replicas, so another connection could tell the state of another server. Behind a pooler, so could another transaction.
func (s *source) readTile(ctx context.Context, conn *session, t geo.Tile, read func() error) error {
	if t.ReadAt == nil {
		return read()
	}
	readWithState := func() error {
		if err := read(); err != nil {
			return err
		}
		state, _ := s.stateAt(ctx, conn) // without a state, the tile is served but not cached
		t.ReadAt(state)
		return nil
	}
	if s.shared.Load() && conn.pg().TxStatus() != 'T' {
		return s.inTransaction(ctx, conn, readWithState)
	}
	return readWithState()
}

// inTransaction runs read on one server, and keeps its table from being replaced meanwhile.
func (s *source) inTransaction(ctx context.Context, conn *session, read func() error) error {
	defer conn.rollback(ctx)
	if err := conn.begin(ctx, s.timeouts); err != nil {
		return s.classify(ctx, err)
	}
	return read()
}
