package postgis

import (
	"context"
	"slices"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

// key returns the name of the column from whose values pages continue: the id column if it has a unique index and no
// nulls, or else "". Its order is that of the index, whatever its type.
func (p *mapping) key() string {
	if p.id.notNull && slices.Contains(p.table.unique, p.id.name) {
		return p.id.name
	}
	return ""
}

// idText returns an id as text, as paths and cursors contain it.
func (p *mapping) idText(raw []byte) string {
	if p.id.hasType("int2", "int4", "int8") {
		return string(p.idForm.write(nil, raw))
	}
	return string(raw)
}

// beside returns the condition that a row's id is less or greater than another one. The value is converted to the
// column's type, so that the index finds the beginning of the page.
func (p *mapping) beside(sign, id string) func(*statement) {
	return func(s *statement) {
		s.add(p.quoted(p.id), sign)
		s.bind(id, "::"+p.id.cast)
	}
}

// seek turns a cursor into limits of the page. For a page that ends at the cursor, it first finds the feature before the
// page, so that the page itself can be read forwards.
func (s *source) seek(ctx context.Context, conn *session, p *mapping, q geo.Query, c *conditions) error {
	from := q.From
	if from == nil || c.none || len(q.Sort) > 0 { // a sorted page finds its own bounds
		return nil
	}
	if p.key() == "" || from.Key != p.key() {
		return geo.ErrCursor
	}
	if !from.Before {
		c.page = append(c.page, p.beside(" > ", from.Value))
		return nil
	}
	c.page = append(c.page, p.beside(" < ", from.Value))
	st := newStatement()
	st.without = c.without
	st.fresh = c.fresh
	st.add("SELECT ", p.idForm.before, p.quoted(p.id), p.idForm.after)
	st.results = p.formats[:1]
	p.addFrom(st)
	c.where(st)
	c.within(st)
	st.add(" ORDER BY ", p.quoted(p.id), " DESC LIMIT 1 OFFSET ")
	st.bind(int64(q.Limit), "::int8")
	before, err := s.first(ctx, conn, st)
	if before != nil {
		c.before = true
		c.page = append(c.page, p.beside(" > ", p.idText(before)))
	}
	return err
}

// refusesCursor reports whether the values of a query's cursor do not fit their columns, whose types may have changed.
func (s *source) refusesCursor(ctx context.Context, layer *model.Layer, q geo.Query) bool {
	err := s.withConnection(ctx, layer, func(conn *session, t *table) error {
		p, err := t.mappingFor(layer)
		if err != nil {
			return err
		}
		values := geo.SortKey{&q.From.Value}
		if len(q.Sort) > 0 {
			values, err = geo.ParseSortKey(q.From.Value, len(q.Sort))
			if err != nil {
				return err
			}
		}
		st := newStatement()
		st.fresh = true
		st.add("SELECT true")
		for i, term := range append(p.terms(q.Sort), term{cast: "::" + p.id.cast}) {
			if values[i] != nil {
				st.add(", ")
				st.bind(*values[i], term.cast)
			}
		}
		_, err = s.first(ctx, conn, st)
		return err
	})
	return isDataException(err)
}

// first returns the first value of a statement's first row; nil if there is none.
func (s *source) first(ctx context.Context, conn *session, st *statement) ([]byte, error) {
	answer, err := conn.run(ctx, st)
	if err != nil {
		return nil, s.classify(ctx, err)
	}
	var value []byte
	if answer.NextRow() {
		value = append(value, answer.Values()[0]...)
	}
	if err := answer.Close(); err != nil {
		st.forget(ctx, conn)
		return nil, s.classify(ctx, err)
	}
	return value, nil
}

// setCursors sets the cursors of the pages before and after this one.
func (p *mapping) setCursors(page *geo.Page, q geo.Query, first, last []byte, more bool) {
	key := p.key()
	switch {
	case key == "":
	case page.Returned == 0:
		page.SetCursors(q, q.Order(key), "", "", false)
	case len(q.Sort) > 0:
		page.SetCursors(q, q.Order(key), string(first), string(last), more)
	default:
		page.SetCursors(q, key, p.idText(first), p.idText(last), more)
	}
}

// maxTieBreakers keeps a statement below PostgreSQL's limit of 1,664 output and sort expressions.
const maxTieBreakers = 200

// orderByID adds the sort keys that end each ORDER BY. If ids may repeat, the rest of the feature decides, so that
// pages at different offsets agree on the order. direction is "" or " DESC".
func (p *mapping) orderByID(s *statement, direction string) {
	s.add(p.quoted(p.id), direction)
	if p.key() != "" {
		return
	}
	s.add(", ", p.quoted(p.geometry), direction)
	for _, property := range p.properties[:min(len(p.properties), maxTieBreakers)] {
		s.add(", ", property.column.sortable(), direction)
	}
}

// sortable returns SQL for the column's value in a type that can be sorted and grouped.
func (c *column) sortable() string {
	if c.isNumber() || c.isTime() || c.hasType("bool", "uuid", "text", "varchar") {
		return c.quoted
	}
	return c.quoted + asText
}
