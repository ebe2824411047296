package postgis

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/network/admission"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// source is one database.
type source struct {
	config  Config
	pool    *pgxpool.Pool
	pools   *openPools // of the driver, including pool
	limiter *fairLimiter
	where   string // host, port and database, for errors
	lost    atomic.Bool
	tables  tables
	buffers sync.Pool // of *[]byte, for features
	damaged registry.Damaged
	altered registry.Altered
	// unconvertible has an *unconvertible by unconvertibleKey. updating serialises changes of its values.
	unconvertible sync.Map
	updating      sync.Mutex
	// warnings are about the connection string.
	warnings []geo.Finding
	// stateRefusedUntil is when a server that refused to tell its state is asked again; nil if it never refused.
	stateRefusedUntil atomic.Pointer[time.Time]

	// stopFollowing ends login.follow.
	stopFollowing func()

	timeouts timeouts
	shared   atomic.Bool // a pooler shares the server's sessions with other clients
}

func newSource(config Config, pool *pgxpool.Pool, where string) *source {
	open := func() int { return int(pool.Stat().TotalConns()) }
	return &source{config: config, pool: pool, limiter: newFairLimiter(int(pool.Config().MaxConns), open), where: where, tables: newTables(config.RefreshInterval)}
}

// borrow waits until it is the turn of a request for a table, and runs do with a connection.
func (s *source) borrow(ctx context.Context, table string, do func(*session) error) (err error) {
	done, err := s.limiter.take(ctx, table)
	if err != nil {
		return err
	}
	defer func() { done(err) }()
	conn, err := s.acquire(ctx)
	if err != nil {
		return err
	}
	defer conn.Release()
	if paced, ok := conn.Conn().PgConn().CustomData()[pacedConnKey].(*admission.Conn); ok {
		paced.Attach(ctx)
		defer paced.Detach()
	}
	return do(&session{source: s, conn: conn.Conn()})
}

// acquire takes a connection from the pool. It waits for AcquireTimeout at most.
func (s *source) acquire(ctx context.Context) (*pgxpool.Conn, error) {
	bounded, cancel := context.WithTimeout(ctx, s.config.AcquireTimeout)
	defer cancel()
	conn, err := s.take(bounded)
	if err == nil {
		if s.lost.Swap(false) {
			s.config.Logger.InfoContext(ctx, "the database answers again", "place", s.where)
		}
		return conn, nil
	}
	err = unreachable(ctx, s.where, err)
	if ctx.Err() == nil && !s.lost.Swap(true) {
		s.config.Logger.WarnContext(ctx, connectionFailure, "problem", err.Error())
	}
	return nil, err
}

// firstLook is how long a request first waits for a connection, before it looks again whether one is free.
const firstLook = 50 * time.Millisecond

// take gets a free connection or a new one. A server, or a pooler before it, may allow fewer sessions than the pool has
// connections. A new connection then waits or is refused, while other connections become free. Therefore take does not
// wait only for its own new connection, but also looks for a free one at growing intervals.
func (s *source) take(ctx context.Context) (*pgxpool.Conn, error) {
	var full error
	for wait := firstLook; ; wait *= 2 {
		look, cancel := context.WithTimeout(ctx, wait)
		started := time.Now()
		conn, err := s.pool.Acquire(look)
		if err != nil && time.Since(started) >= wait+cancelGrace {
			s.pool.Reset() // the ping of an idle connection hung, and so would those of the others
		}
		if isFull(err) && (s.pool.Stat().TotalConns() > 0 || s.pools.trim(ctx, s.pool.Config(), 0) || full != nil) {
			full = err
			<-look.Done()
		}
		over := look.Err() != nil
		cancel()
		switch {
		case err == nil:
			return conn, nil
		case !over:
			return nil, err
		case ctx.Err() != nil:
			return nil, cmp.Or(full, err)
		}
	}
}

// errAgain says that a statement failed before it returned anything, and that a second attempt may succeed.
var errAgain = errors.New("the statement can be repeated")

// withConnection runs do, and repeats it once if do returns errAgain joined with a cause: the connection had broken
// unnoticed, the table has changed, or a standby had a recovery conflict.
func (s *source) withConnection(ctx context.Context, layer *model.Layer, do func(*session, *table) error) error {
	for attempt := 0; ; attempt++ {
		err := s.once(ctx, layer, do)
		if !errors.Is(err, errAgain) {
			return err
		}
		if attempt > 0 || ctx.Err() != nil {
			return failed(ctx, s.where, err)
		}
		s.tables.forget(layer.Table)
		if isBroken(err) || isStalePlan(err) {
			s.pool.Reset() // other connections probably have the same fault
		}
	}
}

func (s *source) once(ctx context.Context, layer *model.Layer, do func(*session, *table) error) error {
	queue := layer.Table
	if admission.IsControl(ctx) {
		queue = backgroundQueue
	}
	return s.borrow(ctx, queue, func(conn *session) error {
		t, err := s.tables.get(ctx, conn, layer.Table)
		if err != nil {
			return s.classify(ctx, err)
		}
		if t == nil {
			return changed(layer, "it does not exist")
		}
		return do(conn, t)
	})
}

// classify turns the error of a statement that has not returned anything into the error to return. It adds errAgain if
// the statement should be repeated.
func (s *source) classify(ctx context.Context, err error) error {
	if hasCode(err, codeUnknownStatement, codeDuplicateStatement) {
		s.share(ctx)
		return errors.Join(errAgain, err)
	}
	if isBroken(err) || isRecoveryConflict(err) || hasCode(err, codeStalePlan, codeUndefinedTable, codeUndefinedColumn) {
		return errors.Join(errAgain, err)
	}
	return failed(ctx, s.where, err)
}

// Query passes a page of features to emit, ordered by their ids or by the properties that the query names. If the
// database cannot convert a geometry, the statement fails. Query then searches for such rows, and continues the page
// without their geometries.
func (s *source) Query(ctx context.Context, layer *model.Layer, q geo.Query, emit func([]byte) error) (geo.Page, error) {
	var page geo.Page
	var first, last []byte
	for attempt := 0; ; attempt++ {
		emitted := page.Returned
		err := s.withConnection(ctx, layer, func(conn *session, t *table) error {
			p, err := t.mappingFor(layer)
			if err != nil {
				return err
			}
			c, err := s.conditions(ctx, conn, layer, p, q, attempt == 0)
			if err != nil {
				return err
			}
			if c.none {
				page = geo.Page{}
				return nil
			}
			resumable := len(q.Sort) == 0 && p.key() != ""
			if resumable && last != nil { // rows may have changed since the attempt that failed, so an offset would not do
				c.page = append(c.page, p.beside(" > ", p.idText(last)))
				c.resumed = true
			}
			read := s.page
			if len(q.Sort) > 0 {
				read = s.sortedPage
			}
			got, more, err := read(ctx, conn, layer, p, q, c, &page, emit)
			if first == nil {
				first = got.first
			}
			if got.last != nil {
				last = got.last
			}
			if err == nil {
				p.setCursors(&page, q, first, last, more)
			}
			if resumable && isRecoveryConflict(err) && !errors.Is(err, errAgain) {
				return errors.Join(errAgain, err)
			}
			return err
		})
		if q.From != nil && page.Returned == 0 && isDataException(err) && s.refusesCursor(ctx, layer, q) {
			return page, geo.ErrCursor
		}
		if !isUnconvertible(err) || attempt == 2 {
			return page, err
		}
		if unsure := s.exclude(ctx, layer, q, emitted); unsure != nil {
			return page, errors.Join(err, unsure)
		}
	}
}

func (s *source) conditions(ctx context.Context, conn *session, layer *model.Layer, p *mapping, q geo.Query, prefilter bool) (*conditions, error) {
	if err := s.tables.systemsOf(ctx, conn, p); err != nil {
		return nil, s.classify(ctx, err)
	}
	c := &conditions{without: s.excluded(layer, p)}
	where := q.Where
	var known columnStats
	if q.BBox != nil || (where != nil && where.HasAreas()) {
		var err error
		known, err = s.tables.statsOf(ctx, conn, p)
		if err != nil {
			return nil, s.classify(ctx, err)
		}
	}
	if q.BBox != nil {
		if err := c.inside(p, q, known, prefilter); err != nil {
			return nil, err
		}
	}
	if where != nil {
		c.selected(p, where, known, prefilter)
	}
	return c, s.seek(ctx, conn, p, q, c)
}

// page runs a statement and emits its rows one by one. It continues after the rows that an earlier attempt has emitted.
func (s *source) page(ctx context.Context, conn *session, layer *model.Layer, p *mapping, q geo.Query, c *conditions,
	page *geo.Page, emit func([]byte) error,
) (read scanResult, more bool, err error) {
	rest := q
	rest.Limit = q.Limit - page.Returned
	rest.Offset = q.Offset + page.Returned
	if c.resumed {
		rest.Offset = 0
	}
	page.Matched = -1
	read, err = s.rows(ctx, conn, layer, p, p.selectPage(rest, c), q.CRS, func(feature []byte) (bool, error) {
		if page.Returned == q.Limit {
			return false, nil
		}
		if err := emit(feature); err != nil {
			return false, err
		}
		page.Returned++
		return true, nil
	})
	switch {
	case err != nil:
	case q.From == nil && !read.more && (page.Returned > 0 || q.Offset == 0):
		page.Matched = q.Offset + page.Returned
	case read.counted >= 0:
		page.Matched = read.counted
	case p.table.small: // no row has the number, for example on a page past the end
		page.Matched, err = s.count(ctx, conn, p.selectCount(c))
	}
	return read, read.more || c.before, err
}

// Get returns one feature by its id.
func (s *source) Get(ctx context.Context, layer *model.Layer, id string, crs geo.CRS) ([]byte, error) {
	return s.Select(ctx, layer, id, nil, crs)
}

// Select returns one feature by its id, if the filter selects it.
func (s *source) Select(ctx context.Context, layer *model.Layer, id string, where *cql.Filter, crs geo.CRS) ([]byte, error) {
	var found []byte
	for attempt := 0; ; attempt++ {
		err := s.withConnection(ctx, layer, func(conn *session, t *table) error {
			p, err := t.mappingFor(layer)
			if err != nil {
				return err
			}
			c := &conditions{}
			c.id(p, id)
			if c.none {
				return nil
			}
			if err := s.tables.systemsOf(ctx, conn, p); err != nil {
				return s.classify(ctx, err)
			}
			if where != nil {
				known, err := s.tables.statsOf(ctx, conn, p)
				if err != nil {
					return s.classify(ctx, err)
				}
				c.selected(p, where, known, attempt == 0)
			}
			if attempt > 0 { // the first attempt failed because the geometry cannot be converted
				c.without = func(st *statement) { st.add("true") }
				s.damaged.Note(s.config.Logger, layer, id, notConvertible)
			}
			statement := p.selectRows(crs, c)
			statement.fresh = c.fresh
			c.where(statement)
			statement.add(" LIMIT 1")
			_, err = s.rows(ctx, conn, layer, p, statement, crs, func(feature []byte) (bool, error) {
				found = append([]byte(nil), feature...)
				return true, nil
			})
			return err
		})
		if isUnconvertible(err) && attempt == 0 {
			continue
		}
		if err == nil && found == nil {
			err = geo.ErrFeatureNotFound
		}
		return found, err
	}
}

// Describe returns what a layer's features look like.
func (s *source) Describe(ctx context.Context, layer *model.Layer) (*geo.Description, error) {
	if t := s.tables.known(layer.Table); t != nil {
		if large, recent := s.tables.knownWide(t); recent {
			p, err := t.mappingFor(layer)
			if err != nil {
				return nil, err
			}
			return p.describe(large), nil
		}
	}
	var description *geo.Description
	err := s.withConnection(ctx, layer, func(conn *session, t *table) error {
		p, err := t.mappingFor(layer)
		if err != nil {
			return err
		}
		large, err := s.tables.wideOf(ctx, conn, t)
		if err != nil {
			return s.classify(ctx, err)
		}
		description = p.describe(large)
		return nil
	})
	return description, err
}

// Version returns "", because tables change without notice.
func (s *source) Version(context.Context) (string, error) { return "", nil }

// Close closes the connections.
func (s *source) Close() error {
	s.stopFollowing()
	s.pools.close(s.pool)
	return nil
}
