package sqlite

import (
	"context"
	"database/sql"
	"strings"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/geo/stored"
	"github.com/honua-io/honua-gitops/internal/geo/wkb"
	"github.com/honua-io/honua-gitops/internal/model"
)

// countAhead is the number of rows after a page that are read at most to find out how many match in all.
const countAhead = 10_000

// selectRows reads the id, the geometry, the properties, and then the values by which the rows are sorted. Each column is
// written as an expression, so that the SQL driver returns the stored value and does not convert texts to times.
func (p *mapping) selectRows(terms ...term) string {
	columns := []string{"+" + stored.Quote(p.id.name), "+" + stored.Quote(p.table.geometry)}
	for i := range p.properties {
		columns = append(columns, p.properties[i].selected())
	}
	for _, t := range terms {
		columns = append(columns, "+("+t.sql+")")
	}
	return "SELECT " + strings.Join(columns, ", ") + " FROM " + stored.Quote(p.table.name)
}

// Query passes a page of features to emit, in the order of their ids or of the properties that the query names.
func (s *source) Query(ctx context.Context, layer *model.Layer, q geo.Query, emit func([]byte) error) (geo.Page, error) {
	var page geo.Page
	err := s.withMapping(ctx, layer, func(f *file, p *mapping) (err error) {
		p.narrow(q)
		c, err := p.conditions(ctx, q)
		if err != nil {
			return err
		}
		o, err := p.options(q.CRS)
		if err != nil {
			return err
		}
		r := reader{source: s, layer: layer, mapping: p, query: q, terms: p.terms(q.Sort), conditions: c, options: o, emit: emit}
		if err := r.seek(ctx, f.db); err != nil || c.none {
			return err
		}
		if len(c.rows) > 0 {
			page, err = r.selected(ctx, f.db)
			return err
		}
		page, err = r.paged(ctx, f)
		return err
	})
	return page, err
}

// reader answers one query.
type reader struct {
	source     *source
	layer      *model.Layer
	mapping    *mapping
	query      geo.Query
	terms      []term // by which the query sorts
	conditions *conditions
	bounds     conditions // limits of the page, by id or place
	before     bool       // when reading backwards: other features precede the page
	options    wkb.Options
	emit       func([]byte) error
	buffer     []byte

	first, last string // places of the first and last feature, as in cursors
}

func (r *reader) where() string {
	both := conditions{sql: append(r.conditions.sql[:len(r.conditions.sql):len(r.conditions.sql)], r.bounds.sql...)}
	return both.where()
}

func (r *reader) args(more ...any) []any {
	args := append([]any(nil), r.conditions.args...)
	return append(append(args, r.bounds.args...), more...)
}

// paged lets SQLite skip the rows before the page. It reads one row more than the page has, to find out whether another
// one follows.
func (r *reader) paged(ctx context.Context, f *file) (geo.Page, error) {
	var page geo.Page
	var err error
	page.Matched, err = f.count(ctx, r.mapping.table, r.conditions)
	if err != nil {
		return page, r.source.failed(ctx, err)
	}
	more := false
	statement := r.mapping.selectRows(r.terms...) + r.where() + r.orderBy(false) + " LIMIT ? OFFSET ?"
	err = r.each(ctx, f.db, statement, r.args(r.query.Limit+1, r.query.Offset), func(row []any) (bool, error) {
		more = page.Returned == r.query.Limit
		if more {
			return false, nil
		}
		page.Returned++
		return true, r.write(row)
	})
	r.setCursors(&page, more)
	if page.Returned > 0 { // rows may have been added since they were counted
		page.Matched = max(page.Matched, r.query.Offset+page.Returned)
	}
	return page, err
}

// selected checks every candidate row itself. After the page it reads on for a while, to find out how many match.
func (r *reader) selected(ctx context.Context, db *sql.DB) (geo.Page, error) {
	var page geo.Page
	statement := r.mapping.selectRows(r.terms...) + r.where() + r.orderBy(false)
	ahead := 0
	unknown := r.query.From != nil // rows before the cursor are not read
	err := r.each(ctx, db, statement, r.args(), func(row []any) (bool, error) {
		if page.Returned == r.query.Limit {
			ahead++
		}
		switch {
		case !r.matches(row):
		case page.Matched < r.query.Offset || page.Returned == r.query.Limit:
			page.Matched++
		default:
			page.Matched++
			page.Returned++
			return true, r.write(row)
		}
		// One more match shows that another page follows. If there is none yet, the search continues.
		enough := page.Matched > r.query.Offset+page.Returned && (ahead > countAhead || r.query.From != nil)
		unknown = unknown || enough
		return !enough, nil
	})
	more := page.Matched > r.query.Offset+page.Returned
	if unknown {
		page.Matched = -1
	}
	r.setCursors(&page, more)
	return page, err
}

func (r *reader) matches(row []any) bool {
	for _, condition := range r.conditions.rows {
		if !condition(row) {
			return false
		}
	}
	return true
}

// write emits a row as a feature. If its geometry cannot be shown, the feature has none.
func (r *reader) write(row []any) error {
	if r.query.SkipGeometry {
		row[1] = nil
	}
	var problem error
	r.buffer, problem = r.mapping.append(r.buffer[:0], row, r.options, r.note)
	if problem != nil {
		r.source.damaged.Note(r.source.config.Logger, r.layer, idText(row[0]), problem.Error())
	}
	r.last = r.sortKey(row)
	if r.first == "" {
		r.first = r.last
	}
	return r.emit(r.buffer)
}

// note remembers a property that is not shown as it is stored.
func (r *reader) note(row []any, property string, problem error) {
	r.source.altered.Note(r.source.config.Logger, r.layer, idText(row[0]), property, problem.Error())
}

// querier is a database or a transaction.
type querier interface {
	QueryContext(ctx context.Context, statement string, args ...any) (*sql.Rows, error)
}

// each passes the rows to take one by one, until take returns false. A row is valid only during the call.
func (r *reader) each(ctx context.Context, db querier, statement string, args []any, take func([]any) (bool, error)) error {
	rows, err := db.QueryContext(ctx, statement, args...)
	if err != nil {
		return r.source.failed(ctx, err)
	}
	defer func() { _ = rows.Close() }() // rows.Err returns the error
	row := make([]any, len(r.mapping.properties)+2+len(r.terms))
	into := make([]any, len(row))
	for i := range row {
		into[i] = &row[i]
	}
	for rows.Next() {
		if err := rows.Scan(into...); err != nil {
			return r.source.failed(ctx, err)
		}
		goOn, err := take(row)
		if ctx.Err() != nil { // the result of take is meaningless then
			return r.source.failed(ctx, ctx.Err())
		}
		if !goOn || err != nil {
			return err
		}
	}
	return r.source.failed(ctx, rows.Err())
}

// Get returns one feature by its id.
func (s *source) Get(ctx context.Context, layer *model.Layer, id string, crs geo.CRS) ([]byte, error) {
	return s.Select(ctx, layer, id, nil, crs)
}

// Select returns one feature by its id, if the filter selects it. SQLite finds candidates, and the id that a feature shows
// decides.
func (s *source) Select(ctx context.Context, layer *model.Layer, id string, where *cql.Filter, crs geo.CRS) ([]byte, error) {
	var found []byte
	err := s.withMapping(ctx, layer, func(f *file, p *mapping) error {
		c, err := p.conditions(ctx, geo.Query{Where: where})
		if err != nil {
			return err
		}
		c.identified(p, id)
		o, err := p.options(crs)
		if err != nil {
			return err
		}
		r := reader{source: s, layer: layer, mapping: p, conditions: c, options: o, emit: func(feature []byte) error {
			found = append([]byte(nil), feature...)
			return nil
		}}
		err = r.each(ctx, f.db, p.selectRows()+c.where(), c.args, func(row []any) (bool, error) {
			if idText(row[0]) != id || !r.matches(row) {
				return true, nil
			}
			return false, r.write(row)
		})
		if err == nil && found == nil {
			err = geo.ErrFeatureNotFound
		}
		return err
	})
	return found, err
}
