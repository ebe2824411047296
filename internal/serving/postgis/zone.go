package postgis

import (
	"time"

	"github.com/honua-io/honua-gitops/internal/geo/instant"
)

// lacksZone reports whether a property of the declared type shows the column as times that have no zone in the database.
func (c *column) lacksZone(declared string) bool {
	return declared == "datetime" && !c.hasType("timestamptz")
}

// withoutZone returns a form of times that does not claim that they are in UTC.
func (f form) withoutZone() form {
	write := f.write
	f.write = func(out, raw []byte) []byte { return instant.ReplaceAssumedUTC(write(out, raw), nil) }
	return f
}

// setZone shows the times of a column that lacks a zone in the named one, or else without one.
//
// The database converts them, so that filters and sorts compare the instants that features show.
func (p *property) setZone(name string) {
	zone, err := instant.LoadZone(name) // the parser has checked it, so only an empty one fails
	switch {
	case err != nil:
		p.form = p.form.withoutZone()
	case zone != time.UTC: // UTC is how the column is read anyway, and its indexes stay usable
		zoned := *p.column
		zoned.typeName = "timestamptz"
		zoned.cast = "pg_catalog.timestamptz"
		zoned.quoted = "pg_catalog.timezone('" + name + "', " + zoned.quoted + "::pg_catalog.timestamp)" // LoadZone allows no quotes
		p.column = &zoned
		p.form = form{write: func(out, raw []byte) []byte { return appendTimestampIn(out, raw, zone) }}
	}
}
