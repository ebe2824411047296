// Package instant reads dates and times in the forms that occur in data files.
package instant

import (
	"bytes"
	"strings"
	"time"
)

// Parse returns the first and last instant of a date or a date-time; a date is a whole day. A time without a zone is in
// UTC. Besides RFC 3339, Parse accepts the variants of GDAL, SQLite and spreadsheets: without a zone, without the T,
// without seconds, without the colon in an offset, and with slashes in dates.
func Parse(text string) (from, to time.Time, ok bool) {
	if at, err := time.Parse(time.RFC3339, text); err == nil {
		return at, at, true
	}
	if len(text) < len(time.DateOnly) {
		return from, to, false
	}
	if text[4] == '/' && text[7] == '/' {
		text = strings.Replace(text, "/", "-", 2)
	}
	if len(text) == len(time.DateOnly) {
		day, err := time.Parse(time.DateOnly, text)
		return day, day.Add(24*time.Hour - time.Nanosecond), err == nil
	}
	text = strings.ToUpper(text)
	if text[10] == ' ' {
		text = text[:10] + "T" + strings.TrimLeft(text[11:], " ")
	}
	// time.Parse accepts fractions of seconds even if the layout has none.
	for _, layout := range []string{
		"2006-01-02T15:04:05Z07:00", "2006-01-02T15:04:05", "2006-01-02T15:04", "2006-01-02T15:04Z07:00",
		"2006-01-02T15:04:05Z0700", "2006-01-02T15:04:05Z07",
	} {
		if at, err := time.Parse(layout, text); err == nil {
			return at, at, true
		}
	}
	return from, to, false
}

// LacksZone reports whether a text that Parse accepts has a time of day, but no zone.
func LacksZone(text []byte) bool {
	return len(text) > len(time.DateOnly) && !bytes.ContainsAny(text[len(time.DateOnly):], "Zz+-")
}
