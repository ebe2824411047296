package postgis

import (
	"context"
	"slices"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

// term is a property that rows are sorted by.
type term struct {
	sql string
	// cast is the SQL type to which the text in a cursor is converted for comparisons.
	cast string
	// shown is an SQL condition that is true for values that features show. It is empty if they show all.
	shown      string
	nullable   bool
	descending bool
}

// terms returns the properties by which a query sorts, without the id that decides between equal values. Columns are
// compared directly, so that an index on them can be used. Texts are compared by code point, for which an index needs
// COLLATE "C".
func (p *mapping) terms(by []geo.Sort) []term {
	var terms []term
	for _, one := range by {
		column := p.column(one.Property)
		if column == nil {
			continue
		}
		t := term{sql: p.quoted(column), cast: "::" + column.cast, nullable: !column.notNull, descending: one.Descending}
		declared := p.declared(column)
		switch {
		case declared == "uuid" && !column.hasType("uuid"):
			t.sql = "pg_catalog.lower(" + t.sql + asText + ")" + byCodePoint
			t.cast = asText
		case declared == "string", declared == "time" && !column.hasType("time"):
			t.sql = t.sql + asText + byCodePoint
			t.cast = asText
		default:
			t.shown = column.shown(t.sql)
		}
		terms = append(terms, t)
	}
	return terms
}

// value returns SQL for the property's value, which is null if the feature shows null.
func (t term) value() string {
	if t.shown == "" {
		return t.sql
	}
	return "CASE WHEN " + t.shown + " THEN " + t.sql + " END"
}

// part is one of the two parts of a sorted order: first the rows with a value of the first property, then the rows
// without one. Each part has its own statement, because one statement for both could not use an index.
type part struct {
	*sorting

	empty bool // the part with the rows that have no value
}

// sorting is how a query's rows are sorted.
type sorting struct {
	mapping *mapping
	terms   []term
}

func (s *sorting) parts() []part {
	parts := []part{{s, false}}
	if first := s.terms[0]; first.nullable || first.shown != "" {
		parts = append(parts, part{s, true})
	}
	return parts
}

// condition returns SQL that is true for the part's rows, or "" for all rows.
func (p part) condition() string {
	first := p.terms[0]
	switch {
	case p.empty && first.shown != "":
		return "(" + first.sql + " IS NULL OR NOT (" + first.shown + "))"
	case p.empty:
		return first.sql + " IS NULL"
	case first.shown != "":
		return first.sql + " IS NOT NULL AND " + first.shown
	case first.nullable:
		return first.sql + " IS NOT NULL"
	}
	return ""
}

// orderBy adds the part's order, or the reverse order.
func (p part) orderBy(s *statement, backwards bool) {
	s.add(" ORDER BY ")
	direction := func(descending bool) string {
		if descending != backwards {
			return " DESC"
		}
		return ""
	}
	if !p.empty { // there are no nulls here, so an index can be read in either direction
		s.add(p.terms[0].sql, direction(p.terms[0].descending), ", ")
	}
	for _, t := range p.terms[1:] {
		s.add(t.value(), direction(t.descending), []string{" NULLS LAST, ", " NULLS FIRST, "}[btoi(backwards)])
	}
	p.mapping.orderByID(s, direction(false))
}

func btoi(b bool) int {
	if b {
		return 1
	}
	return 0
}

// addSortKey adds a column for each part of the row's geo.SortKey. Joining them is left to sortKeyOf, because the database
// would do that for every row before it sorts, and not only for those of the page.
func (p part) addSortKey(s *statement) {
	for i, t := range p.terms {
		if i == 0 && p.empty {
			s.add("NULL::pg_catalog.text, ")
			continue
		}
		s.add("(", t.value(), ")", asText, ", ")
	}
	s.add(p.mapping.quoted(p.mapping.id), asText)
	s.results = slices.Concat(s.results, slices.Repeat([]int16{binaryFormat}, len(p.terms)+1))
}

// sortKeyOf reads the columns that addSortKey has added.
func sortKeyOf(columns [][]byte) geo.SortKey {
	key := make(geo.SortKey, len(columns))
	for i, value := range columns {
		if value != nil {
			key[i] = new(string(value))
		}
	}
	return key
}

// has reports whether a sort key is in the part.
func (p part) has(at geo.SortKey) bool { return p.empty == (at[0] == nil) }

// beside adds the condition that a row of the part comes after a sort key in it, or before it.
func (p part) beside(s *statement, at geo.SortKey, before bool) {
	sign := func(descending bool) string {
		if descending != before {
			return " < "
		}
		return " > "
	}
	if first := p.terms[0]; !p.empty { // this simpler condition lets an index start at the sort key
		s.add("(", first.sql, sign(first.descending)[:2], "= ")
		s.bind(*at[0], first.cast)
		s.add(") AND ")
	}
	closing := 0
	for i, t := range p.terms {
		if i == 0 && p.empty {
			continue
		}
		value := t.value()
		if i == 0 {
			value = t.sql
		}
		closing++
		if at[i] == nil {
			if before {
				s.add("(", value, " IS NOT NULL OR ", value, " IS NULL AND ")
			} else {
				s.add("(", value, " IS NULL AND ")
			}
			continue
		}
		s.add("(", value, sign(t.descending))
		s.bind(*at[i], t.cast)
		if i > 0 && !before {
			s.add(" OR ", value, " IS NULL")
		}
		s.add(" OR ", value, " = ")
		s.bind(*at[i], t.cast)
		s.add(" AND ")
	}
	s.add(p.mapping.quoted(p.mapping.id), sign(false))
	s.bind(*at[len(p.terms)], "::"+p.mapping.id.cast)
	for range closing {
		s.add(")")
	}
}

// where adds the conditions of the query, those of the part, and the sort keys between which the page lies. A sort key is nil
// if that end is open.
func (p part) where(s *statement, c *conditions, after, before geo.SortKey) {
	c.where(s)
	joint := " WHERE "
	if len(c.all) > 0 {
		joint = " AND "
	}
	if condition := p.condition(); condition != "" {
		s.add(joint, condition)
		joint = " AND "
	}
	if after != nil && p.has(after) {
		s.add(joint)
		p.beside(s, after, false)
		joint = " AND "
	}
	if before != nil && p.has(before) {
		s.add(joint)
		p.beside(s, before, true)
	}
}

// between removes the parts that lie completely before or after a page.
func between(parts []part, after, before geo.SortKey) []part {
	return slices.DeleteFunc(slices.Clone(parts), func(p part) bool {
		beforePage := after != nil && after[0] == nil && !p.empty
		afterPage := before != nil && before[0] != nil && p.empty
		return beforePage || afterPage
	})
}

// sortedPage does the same as page for a query that sorts. The result has the sort keys of the first and the last feature.
func (s *source) sortedPage(ctx context.Context, conn *session, layer *model.Layer, p *mapping, q geo.Query, c *conditions,
	page *geo.Page, emit func([]byte) error,
) (read scanResult, more bool, err error) {
	order := &sorting{p, p.terms(q.Sort)}
	if len(order.terms) != len(q.Sort) {
		return read, false, changed(layer, "a column that was sorted by is gone")
	}
	parts := order.parts()
	after, before, err := s.sortedBounds(ctx, conn, order, c, q)
	if err != nil {
		return read, false, err
	}
	page.Matched = -1
	skip := q.Offset + page.Returned
	for _, part := range between(parts, after, before) {
		st := newStatement()
		st.without = c.without
		st.fresh = true
		st.hasSortKey = true
		p.addColumns(st, q)
		st.add(", ")
		part.addSortKey(st)
		p.addFrom(st)
		part.where(st, c, after, before)
		part.orderBy(st, false)
		st.add(" LIMIT ")
		st.bind(int64(q.Limit-page.Returned)+1, "::int8")
		st.add(" OFFSET ")
		st.bind(int64(skip), "::int8")
		one, err := s.rows(ctx, conn, layer, p, st, q.CRS, func(feature []byte) (bool, error) {
			if page.Returned == q.Limit {
				return false, nil
			}
			if err := emit(feature); err != nil {
				return false, err
			}
			page.Returned++
			return true, nil
		})
		if read.first == nil {
			read.first = one.first
		}
		if one.last != nil {
			read.last = one.last
		}
		if err != nil {
			return read, false, err
		}
		read.more = one.more
		if read.more {
			break
		}
		if one.last != nil {
			skip = 0
		} else if skip > 0 {
			passed := newStatement()
			passed.without = c.without
			passed.fresh = true
			passed.results = p.formats[:1]
			passed.add("SELECT count(*)")
			p.addFrom(passed)
			part.where(passed, c, after, before)
			count, err := s.count(ctx, conn, passed)
			if err != nil {
				return read, false, err
			}
			skip = max(0, skip-count)
		}
	}
	switch {
	case q.From == nil && !read.more && (page.Returned > 0 || q.Offset == 0):
		page.Matched = q.Offset + page.Returned
	case p.table.small:
		page.Matched, err = s.count(ctx, conn, p.selectCount(c))
	}
	return read, read.more || c.before, err
}

// sortedBounds returns the range of sort keys that contains the page requested by q. A nil key means that the range is
// unbounded at that end.
func (s *source) sortedBounds(
	ctx context.Context, conn *session, order *sorting, c *conditions, q geo.Query,
) (after, before geo.SortKey, err error) {
	if q.From == nil {
		return nil, nil, nil
	}
	key := order.mapping.key()
	if key == "" || q.From.Key != q.Order(key) {
		return nil, nil, geo.ErrCursor
	}
	at, err := geo.ParseSortKey(q.From.Value, len(q.Sort))
	if err != nil || !q.From.Before {
		return at, nil, err
	}
	after, err = s.sortKeyBefore(ctx, conn, order.parts(), c, at, q.Limit)
	c.before = after != nil
	return after, at, err
}

// sortKeyBefore returns the sort key of the feature before the page that ends at a given sort key, or nil if there is none.
func (s *source) sortKeyBefore(ctx context.Context, conn *session, parts []part, c *conditions, end geo.SortKey, limit int) (geo.SortKey, error) {
	left := limit + 1
	parts = between(parts, nil, end)
	slices.Reverse(parts)
	for _, part := range parts {
		st := newStatement()
		st.without = c.without
		st.fresh = true
		st.add("SELECT ")
		part.addSortKey(st)
		part.mapping.addFrom(st)
		part.where(st, c, nil, end)
		part.orderBy(st, true)
		st.add(" LIMIT ")
		st.bind(int64(left), "::int8")
		answer, err := conn.run(ctx, st)
		if err != nil {
			return nil, s.classify(ctx, err)
		}
		var last geo.SortKey
		for answer.NextRow() {
			last = sortKeyOf(answer.Values())
			left--
		}
		if err := answer.Close(); err != nil {
			return nil, s.classify(ctx, err)
		}
		if left == 0 {
			return last, nil
		}
	}
	return nil, nil
}
