package postgis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

const (
	// downloadQueue names the queue in which all downloads wait for a database connection. Other requests wait in one
	// queue per table. No queue may take the whole connection pool, so downloads cannot use up the connections that other
	// requests need.
	downloadQueue = "downloads"
	// blockingQueue names the connection queue for the queries that check whether a download blocks another session.
	blockingQueue = "checks of downloads"
	// blockingInterval is the time between two checks of whether a download blocks another session.
	blockingInterval = 500 * time.Millisecond

	// A download starts by fetching firstFetch rows at a time. Whenever a fetch takes less than quickFetch, the size doubles,
	// up to largestFetch.
	firstFetch   = 100
	largestFetch = 10_000
	quickFetch   = 100 * time.Millisecond
)

// selectBlocking reports whether the backend with the process id $1 holds up work on one of its tables. pg_blocking_pids alone
// cannot tell that, for two reasons:
//   - It names no blockers of the process that replays the WAL on a standby. That process waits for an exclusive lock.
//   - CREATE INDEX CONCURRENTLY waits for every older transaction, whichever table that reads.
const selectBlocking = `
WITH locks AS (SELECT * FROM pg_catalog.pg_locks),
  ours AS (SELECT database, relation FROM locks WHERE pid = $1::int4 AND locktype = 'relation' AND granted)
SELECT EXISTS (SELECT FROM locks w WHERE NOT w.granted AND CASE
  WHEN w.locktype = 'relation' AND w.mode = 'AccessExclusiveLock' THEN (w.database, w.relation) IN (TABLE ours)
  WHEN w.locktype = 'virtualxid' AND NOT EXISTS (
    SELECT FROM locks JOIN ours USING (database, relation) WHERE pid = w.pid AND mode = 'ShareUpdateExclusiveLock') THEN false
  ELSE $1::int4 = ANY (pg_catalog.pg_blocking_pids(w.pid)) END)`

// errGaveWay aborts a download that blocks another database session. Otherwise any client could delay a load of the table
// by downloading it.
var errGaveWay = fmt.Errorf("%w: a download was ended, because another session of the database waits for its table",
	registry.ErrLocked)

// ReadSnapshot calls `emit` for each feature that q selects. All features come from one database snapshot (I31).
func (s *source) ReadSnapshot(ctx context.Context, layer *model.Layer, q geo.Query, emit func([]byte) error) error {
	var readErr error
	unavailable := s.borrow(ctx, downloadQueue, func(conn *session) error {
		read := snapshotRead{source: s, conn: conn, layer: layer, query: q, emit: emit}
		readErr = read.run(ctx)
		if readErr == nil && !read.foundRows {
			// Our lock does not reach the tables behind a foreign table or a function. If the cursor had to wait for a
			// TRUNCATE there, it found them empty; see begin. A new transaction sees the new rows.
			readErr = read.run(ctx)
		}
		return nil // given a lock error, the limiter would apply it to the downloads of all tables
	})
	err := cmp.Or(unavailable, readErr)
	switch {
	case err == nil || ctx.Err() != nil:
		return err
	case q.From != nil && isDataException(err) && s.refusesCursor(ctx, layer, q):
		return geo.ErrCursor
	case isUnconvertible(err):
		if unsure := s.exclude(ctx, layer, q, 0); unsure != nil {
			return errors.Join(err, unsure)
		}
		return errors.Join(geo.ErrRestart, err)
	case errors.Is(err, errAgain) || isRecoveryConflict(err):
		s.tables.forget(layer.Table)
		if isBroken(err) {
			s.pool.Reset() // other connections probably have the same fault
		}
		return errors.Join(geo.ErrRestart, failed(ctx, s.where, err))
	default:
		return err
	}
}

// snapshotRead is one attempt to read a download. All its rows come from one cursor, and so from one snapshot.
type snapshotRead struct {
	source *source
	conn   *session
	layer  *model.Layer
	query  geo.Query
	emit   func([]byte) error
	// backend is the process id of the PostgreSQL backend. Behind a connection pooler, it is valid only within the transaction.
	backend   int32
	foundRows bool
}

func (r *snapshotRead) run(ctx context.Context) error {
	s := r.source
	t, err := s.tables.get(ctx, r.conn, r.layer.Table)
	if err != nil {
		return s.classify(ctx, err)
	}
	if t == nil {
		return changed(r.layer, "it does not exist")
	}
	p, err := t.mappingFor(r.layer)
	if err != nil {
		return err
	}
	prefilter := s.unconvertibleOf(r.layer) == nil // as for pages, do not prefilter after a failed conversion
	c, err := s.conditions(ctx, r.conn, r.layer, p, r.query, prefilter)
	if err != nil || c.none {
		return err
	}
	selection, err := r.selectAll(ctx, p, c)
	if err != nil {
		return err
	}

	defer r.conn.rollback(ctx)
	if err := r.begin(ctx, t); err != nil {
		return s.classify(ctx, err)
	}
	reading, stop := context.WithCancelCause(ctx)
	var watcher sync.WaitGroup
	defer watcher.Wait()
	defer stop(nil)
	watcher.Go(func() { r.watch(reading, stop) })
	err = r.fetchAll(reading, p, selection)
	if err != nil && errors.Is(context.Cause(reading), errGaveWay) {
		return errGaveWay
	}
	return err
}

// begin starts the transaction, and locks the table.
//
// The lock must be taken before the snapshot, because TRUNCATE is not MVCC-safe: once a TRUNCATE commits, even an older
// snapshot sees an empty table. The transaction therefore uses READ COMMITTED, where each statement takes a new
// snapshot. By the time the cursor takes its snapshot, begin has locked the table, its partitions and, for a view, the
// underlying tables.
func (r *snapshotRead) begin(ctx context.Context, t *table) error {
	if err := r.conn.begin(ctx, r.source.timeouts); err != nil {
		return err
	}
	if err := r.conn.QueryRow(ctx, "SELECT pg_catalog.pg_backend_pid()").Scan(&r.backend); err != nil {
		return err
	}
	return r.conn.exec(ctx, "SELECT FROM "+t.quoted+" LIMIT 0")
}

// selectAll returns the statement that declares a cursor over all rows of the download.
func (r *snapshotRead) selectAll(ctx context.Context, p *mapping, c *conditions) (*statement, error) {
	q := r.query
	st := newStatement()
	st.without = c.without
	st.fresh = true
	st.add("DECLARE download NO SCROLL CURSOR FOR ")
	p.addColumns(st, q)
	p.addFrom(st)
	order := &sorting{p, p.terms(q.Sort)}
	if len(order.terms) != len(q.Sort) {
		return nil, changed(r.layer, "a column that was sorted by is gone")
	}
	if len(q.Sort) > 0 && q.From != nil {
		after, before, err := r.source.sortedBounds(ctx, r.conn, order, c, q)
		if err != nil {
			return nil, err
		}
		c.whereWith(st, func(st *statement) { order.addBetween(st, after, before) })
	} else {
		c.where(st)
		c.within(st)
	}
	st.add(" ORDER BY ")
	for _, t := range order.terms {
		st.add(t.value())
		if t.descending {
			st.add(" DESC")
		}
		if t.nullable || t.shown != "" { // omit it otherwise, because it prevents a backward index scan
			st.add(" NULLS LAST")
		}
		st.add(", ")
	}
	p.orderByID(st, "")
	st.add(" LIMIT ")
	st.bind(int64(q.Limit), "::int8")
	st.add(" OFFSET ")
	st.bind(int64(q.Offset), "::int8")
	return st, nil
}

// addBetween adds to st the SQL condition that a row sorts between two sort keys: `after` is the start of the range,
// and `before` is its end. A nil key leaves that end open. Rows with no value in the first sort column need a different
// condition from the other rows (see sorting.parts), and the conditions are joined with OR.
func (s *sorting) addBetween(st *statement, after, before geo.SortKey) {
	st.add("(false")
	for _, part := range between(s.parts(), after, before) {
		st.add(" OR ", cmp.Or(part.condition(), "true"))
		if after != nil && part.has(after) {
			st.add(" AND ")
			part.beside(st, after, false)
		}
		if before != nil && part.has(before) {
			st.add(" AND ")
			part.beside(st, before, true)
		}
	}
	st.add(")")
}

// fetchAll declares the cursor, and emits its rows. The statement timeout applies to each fetch.
func (r *snapshotRead) fetchAll(ctx context.Context, p *mapping, declare *statement) error {
	s := r.source
	if _, err := s.first(ctx, r.conn, declare); err != nil {
		return err
	}
	checked := time.Now()
	for size := firstFetch; ; {
		fetch := newStatement()
		fetch.fresh = true
		fetch.properties = declare.properties
		fetch.results = p.formats[:fetch.width()]
		fetch.add("FETCH ", strconv.Itoa(size), " FROM download")
		begun := time.Now()
		fetched := 0
		_, err := s.rows(ctx, r.conn, r.layer, p, fetch, r.query.CRS, func(feature []byte) (bool, error) {
			fetched++
			r.foundRows = true
			return true, r.emit(feature)
		})
		if err != nil || fetched < size {
			return err
		}
		if time.Since(begun) < quickFetch {
			size = min(2*size, largestFetch)
		}
		// Check on the download's own connection whether it blocks another session. The method `watch` makes the same
		// check on a second connection, but the pool may have none free, or that connection may go to a different
		// database server.
		if time.Since(checked) >= blockingInterval {
			blocking, err := r.blocks(ctx, r.conn)
			if err != nil {
				return s.classify(ctx, err)
			}
			if blocking {
				return errGaveWay
			}
			checked = time.Now()
		}
	}
}

// watch regularly checks, on a second connection, whether the download blocks another session, and stops the download if
// so. fetchAll makes the same check, but only between fetches, and a single fetch can take long if it has to sort the
// table.
func (r *snapshotRead) watch(ctx context.Context, stop context.CancelCauseFunc) {
	for clock.Sleep(ctx, 2*blockingInterval) {
		// Ignore errors: a failed check does not mean that the download blocks anybody, and the next round checks again.
		_ = r.source.borrow(ctx, blockingQueue, func(conn *session) error {
			if blocking, _ := r.blocks(ctx, conn); blocking {
				stop(errGaveWay)
			}
			return nil
		})
	}
}

func (r *snapshotRead) blocks(ctx context.Context, q rowQuerier) (blocking bool, err error) {
	err = q.QueryRow(ctx, selectBlocking, r.backend).Scan(&blocking)
	return blocking, err
}
