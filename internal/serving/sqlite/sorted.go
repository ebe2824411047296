package sqlite

import (
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/stored"
)

// term is one expression by which rows are sorted.
type term struct {
	sql        string
	descending bool
}

// terms returns the expressions by which a query sorts, without the id that decides between equal values. If SQLite
// compares a column as filters do, the expression is the column itself, so that an index on it can be used.
func (p *mapping) terms(by []geo.Sort) []term {
	var terms []term
	for _, one := range by {
		i, known := p.property(one.Property)
		if !known {
			continue
		}
		column := stored.Quote(p.properties[i].column.name)
		switch p.properties[i].declared {
		case "datetime": // the same time can be written with and without a fraction
			column = julianDay(column)
		case "uuid":
			column = "lower(" + column + ")"
		case "string", "date", "time":
			column += " COLLATE BINARY"
		}
		terms = append(terms, term{column, one.Descending})
	}
	return terms
}

// orderBy returns the clause for the query's order, or for the reverse order. Nulls come last.
func (r *reader) orderBy(backwards bool) string {
	var b strings.Builder
	b.WriteString(" ORDER BY ")
	for _, t := range r.terms {
		b.WriteString(t.sql)
		if t.descending != backwards {
			b.WriteString(" DESC")
		}
		b.WriteString([]string{" NULLS LAST, ", " NULLS FIRST, "}[btoi(backwards)])
	}
	b.WriteString(stored.Quote(r.mapping.id.name))
	if backwards {
		b.WriteString(" DESC")
	}
	return b.String()
}

func btoi(b bool) int {
	if b {
		return 1
	}
	return 0
}

// sortKey returns the row's position in the order, as cursors contain it. The values of the terms are at the end of the
// row.
func (r *reader) sortKey(row []any) string {
	id := cursorValue(row[0])
	if len(r.terms) == 0 {
		return id
	}
	var p geo.SortKey
	for _, value := range row[len(row)-len(r.terms):] {
		if value == nil {
			p = append(p, nil)
			continue
		}
		text := cursorValue(value)
		p = append(p, &text)
	}
	return append(p, &id).String()
}

// parseSortKey reads the result of sortKey: the values of the terms, and the id.
func (r *reader) parseSortKey(text string) ([]any, error) {
	p := geo.SortKey{&text}
	if len(r.terms) > 0 {
		var err error
		p, err = geo.ParseSortKey(text, len(r.terms))
		if err != nil {
			return nil, err
		}
	}
	values := make([]any, len(p))
	for i, one := range p {
		if one == nil {
			continue
		}
		values[i] = parseCursorValue(*one)
		if values[i] == nil {
			return nil, geo.ErrCursor
		}
	}
	return values, nil
}

// beside adds the condition that a row comes after a sort key, or before it.
func (c *conditions) beside(r *reader, sortKey []any, before bool) {
	id := sortKey[len(sortKey)-1]
	sign := " > ?"
	if before {
		sign = " < ?"
	}
	condition := stored.Quote(r.mapping.id.name) + sign
	args := []any{id}
	for i, t := range slices.Backward(r.terms) { // from the last term to the first: either this term decides, or those after it

		value := sortKey[i]
		if value == nil {
			condition = "(" + t.sql + " IS NULL AND " + condition + ")"
			if before {
				condition = "(" + t.sql + " IS NOT NULL OR " + condition + ")"
			}
			continue
		}
		sign := " > ?"
		if t.descending != before {
			sign = " < ?"
		}
		decides := t.sql + sign
		if !before {
			decides += " OR " + t.sql + " IS NULL"
		}
		condition = "(" + decides + " OR " + t.sql + " = ? AND " + condition + ")"
		args = append([]any{value, value}, args...)
	}
	c.add(condition, args...)
}
