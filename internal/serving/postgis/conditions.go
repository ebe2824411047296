package postgis

import (
	"encoding/json"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/honua-io/honua-gitops/internal/geo"
)

// conditions are the conditions for a row, joined by AND.
type conditions struct {
	all  []func(*statement)
	none bool // no row can meet them
	// fresh says that the best plan depends on the values, so that the statement is not prepared.
	fresh bool
	// page are the limits of a page that continues from a feature. They do not affect the number of matching rows.
	page   []func(*statement)
	before bool // when reading backwards: other features precede the page
	// resumed says that page excludes the rows that an earlier attempt has emitted.
	resumed bool
	// without is the same as in statement.
	without func(*statement)
}

func (c *conditions) add(condition func(*statement)) { c.all = append(c.all, condition) }

func (c *conditions) where(s *statement) {
	for i, condition := range c.all {
		if i == 0 {
			s.add(" WHERE ")
		} else {
			s.add(" AND ")
		}
		condition(s)
	}
}

// whereWith is where with one more condition.
func (c *conditions) whereWith(s *statement, last func(*statement)) {
	s.add(" WHERE ")
	for _, condition := range c.all {
		condition(s)
		s.add(" AND ")
	}
	last(s)
}

// within adds the limits of the page.
func (c *conditions) within(s *statement) {
	for i, condition := range c.page {
		if i == 0 && len(c.all) == 0 {
			s.add(" WHERE ")
		} else {
			s.add(" AND ")
		}
		condition(s)
	}
}

// comparison returns SQL to compare a column with a value: what follows the column's name, what follows the bound
// value, and the value to bind. Both sides have the same type, so that an index on the column can be used.
func comparison(column *column, value any) (left, cast string, bound any, ok bool) {
	switch v := value.(type) {
	case string:
		return textComparison(column, v)
	case int64:
		switch {
		case column.hasType("int2", "int4", "int8"):
			return "", "::int8", v, true
		case column.hasType("float4", "float8"):
			return numberComparison(column, float64(v))
		case column.hasType("numeric"):
			return "", "::text::numeric", strconv.FormatInt(v, 10), true
		}
	case float64:
		return numberComparison(column, v)
	case json.Number: // only numeric can hold it exactly, and both sides become that
		return "", "::text::numeric", v.String(), column.hasType("int2", "int4", "int8", "float8", "numeric")
	case bool:
		return "", "::bool", v, column.hasType("bool")
	case time.Time:
		switch {
		case column.hasType("timestamptz"):
			return "", "::timestamptz", v, isStorable(v)
		case column.hasType("timestamp"):
			return "", "::timestamp", v.UTC(), isStorable(v)
		case column.hasType("date"):
			return "", "::date", v.UTC(), true
		}
	}
	return "", "", nil, false
}

func numberComparison(column *column, v float64) (left, cast string, bound any, ok bool) {
	switch {
	case column.hasType("float4"):
		return "", "::float8::float4", v, v >= -3e38 && v <= 3e38
	case column.hasType("float8"):
		return "", "::float8", v, true
	case column.hasType("int2", "int4", "int8", "numeric"):
		return "", "::text::numeric", strconv.FormatFloat(v, 'f', -1, 64), true
	}
	return "", "", nil, false
}

func textComparison(column *column, v string) (left, cast string, bound any, ok bool) {
	switch {
	case column.hasType("text", "varchar", "name"):
		return "", "::text", v, true
	case column.hasType("bpchar"):
		return "", "::bpchar", v, true
	case column.hasType("uuid"):
		return "", "::text::uuid", v, geo.IsUUID(v)
	case column.hasType("date"):
		day, err := time.Parse(time.DateOnly, v)
		return "", "::date", day, err == nil
	}
	return asText, "::text", v, !column.hasType("bool") && !column.isNumber()
}

// isStorable reports whether the database can store the time exactly, which needs whole microseconds.
func isStorable(v time.Time) bool { return v.Equal(v.Truncate(time.Microsecond)) }

// notBefore returns the first time from v on that the column can store. A date stands for its whole day.
func (c *column) notBefore(v time.Time) time.Time {
	if c.hasType("date") || isStorable(v) {
		return v
	}
	return v.Truncate(time.Microsecond).Add(time.Microsecond)
}

// id adds the condition that a row has the id that a request's path contains. The first comparison can use an index on the
// column, and the second one accepts only the spelling that features show, whatever the column's collation is.
func (c *conditions) id(p *mapping, id string) {
	if strings.ContainsRune(id, 0) || !utf8.ValidString(id) || !p.table.encoding.holds(id) {
		c.none = true
		return
	}
	if p.id.hasType("int2", "int4", "int8") {
		number, err := strconv.ParseInt(id, 10, 64)
		if err != nil || strconv.FormatInt(number, 10) != id {
			c.none = true
			return
		}
		c.add(func(s *statement) {
			s.add(p.quoted(p.id), " = ")
			s.bind(number, "::int8")
		})
		return
	}
	if p.id.hasType("uuid") {
		c.none = !geo.IsUUID(id)
		c.add(func(s *statement) {
			s.add(p.quoted(p.id), " = ")
			s.bind(id, "::text::uuid")
		})
		return
	}
	c.add(func(s *statement) {
		if p.id.hasType("text", "varchar", "name") {
			s.add(p.quoted(p.id), " = ")
			s.bind(id, "::text")
			s.add(" AND ")
		}
		s.add(p.quoted(p.id), asText, byCodePoint, " = ")
		s.bind(id, "::text")
	})
}
