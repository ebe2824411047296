package sqlite

import (
	"github.com/honua-io/honua-gitops/internal/geo/stored"
)

// Package stored decides what features show for a value. This file says the same in SQL.

// selected returns the SQL expression that is read for a property. SQLite itself converts numbers and binary data to
// texts, so that its comparisons see what features show.
func (shown *property) selected() string {
	if shown.isText() {
		return "CAST(" + stored.Quote(shown.column.name) + " AS TEXT)"
	}
	return "+" + stored.Quote(shown.column.name)
}

// isText reports whether SQLite can compare the property's values as texts.
func (shown *property) isText() bool { return shown.declared == "string" || shown.declared == "time" }

// shownBoolean returns SQL for what features show for a column as a boolean.
func shownBoolean(column string) string {
	return "CASE typeof(" + column + ") WHEN 'text' THEN CASE WHEN lower(" + column + ") IN " + stored.Truths + " THEN 1 WHEN lower(" + column + ") IN " + stored.Falsehoods + " THEN 0 END" +
		" WHEN 'blob' THEN NULL ELSE " + column + " <> 0 END"
}

// julianDay returns SQL for the time in a column as a Julian day, by which rows are sorted.
func julianDay(column string) string {
	number := func(limits, value string) string { return " WHEN " + limits + " THEN " + value }
	day := func(scale string) string { return column + "/" + scale + "+2440587.5" }
	return "CASE WHEN typeof(" + column + ") IN ('text', 'null') THEN julianday(" + column + ")" +
		number(column+" >= 1721059.5 AND "+column+" < 5373484.5", column) +
		number(column+" NOT BETWEEN -1e14 AND 1e14", day("86400000000.0")) +
		number(column+" NOT BETWEEN -1e11 AND 1e11", day("86400000.0")) + " ELSE " + day("86400.0") + " END"
}

// idText returns the id that features show for a stored value, as paths contain it.
func idText(value any) string {
	if text, isText := stored.Value("", value).(string); isText {
		return text
	}
	number, _ := stored.AppendJSON(nil, "", value) // an id that cannot be shown is null
	return string(number)
}
