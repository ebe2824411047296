package sqlite

import (
	"context"
	"database/sql"
	"strconv"

	"github.com/honua-io/honua-gitops/internal/geo"
)

// key returns the name of the column from whose values pages continue: the id column if its values are unique and never
// null, or else "".
func (p *mapping) key() string {
	if p.id.unique && p.id.notNull {
		return p.id.name
	}
	return ""
}

// cursorValue returns a value as text, with its storage class, which is the first criterion when SQLite sorts.
func cursorValue(id any) string {
	switch v := id.(type) {
	case int64:
		return "i" + strconv.FormatInt(v, 10)
	case float64:
		return "r" + strconv.FormatFloat(v, 'g', -1, 64)
	case string:
		return "t" + v
	case []byte:
		return "b" + string(v)
	}
	return ""
}

// parseCursorValue reads the result of cursorValue. It returns nil for any other text.
func parseCursorValue(text string) any {
	if text == "" {
		return nil
	}
	rest := text[1:]
	switch text[0] {
	case 'i':
		if v, err := strconv.ParseInt(rest, 10, 64); err == nil {
			return v
		}
	case 'r':
		if v, err := strconv.ParseFloat(rest, 64); err == nil {
			return v
		}
	case 't':
		return rest
	case 'b':
		return []byte(rest)
	}
	return nil
}

// seek turns a cursor into limits of the page. For a page that ends at the cursor, it first finds the feature before
// the page, so that the page itself can be read forwards.
func (r *reader) seek(ctx context.Context, db *sql.DB) error {
	from := r.query.From
	if from == nil {
		return nil
	}
	if key := r.mapping.key(); key == "" || from.Key != r.query.Order(key) {
		return geo.ErrCursor
	}
	at, err := r.parseSortKey(from.Value)
	if err != nil {
		return err
	}
	r.bounds.beside(r, at, from.Before)
	if !from.Before {
		return nil
	}
	found := 0
	before := ""
	err = r.each(ctx, db, r.mapping.selectRows(r.terms...)+r.where()+r.orderBy(true), r.args(), func(row []any) (bool, error) {
		if r.matches(row) {
			found++
			if found > r.query.Limit {
				before = r.sortKey(row)
				return false, nil
			}
		}
		return true, nil
	})
	if before == "" || err != nil {
		return err
	}
	r.before = true
	at, err = r.parseSortKey(before)
	if err == nil {
		r.bounds.beside(r, at, false)
	}
	return err
}

// setCursors sets the cursors of the pages before and after this one.
func (r *reader) setCursors(page *geo.Page, more bool) {
	if key := r.mapping.key(); key != "" {
		if r.query.From != nil && r.query.From.Before {
			more = r.before
		}
		page.SetCursors(r.query, r.query.Order(key), r.first, r.last, more)
	}
}
