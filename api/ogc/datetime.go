package ogc

import (
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/geo/instant"
	"github.com/honua-io/honua-gitops/internal/model/datasetinfo"
)

// parseInterval reads the parameter datetime: one instant, or start/end, of which at most one is open (".." or empty).
// A date stands for its whole day in UTC.
func parseInterval(text string) (cql.During, error) {
	malformed := badParameter("datetime",
		"a date or date-time of RFC 3339, or an interval start/end of which one side may be open (..)")
	before, after, isInterval := strings.Cut(text, "/")
	if !isInterval {
		from, to, ok := parseInstant(text)
		if !ok {
			return cql.During{}, malformed
		}
		return cql.During{From: from, To: to}, nil
	}
	var interval cql.During
	var startOK, endOK bool
	startOpen := isOpen(before)
	endOpen := isOpen(after)
	if !startOpen {
		interval.From, _, startOK = parseInstant(before)
	}
	if !endOpen {
		_, interval.To, endOK = parseInstant(after)
	}
	badStart := !startOpen && !startOK
	badEnd := !endOpen && !endOK
	if (startOpen && endOpen) || badStart || badEnd {
		return cql.During{}, malformed
	}
	if startOK && endOK && interval.From.After(interval.To) {
		return cql.During{}, badParameter("datetime", "an interval that does not end before it starts")
	}
	return interval, nil
}

func isOpen(text string) bool { return text == "" || text == ".." }

// parseInstant returns the first and last instant of a date or date-time. RFC 3339 also allows second 60 for a leap
// second, which instant.Parse refuses; here it counts as the second after it.
func parseInstant(text string) (from, to time.Time, ok bool) {
	leap := time.Duration(0)
	if before, after, found := strings.Cut(text, ":59:60"); found {
		text = before + ":59:59" + after
		leap = time.Second
	}
	from, to, ok = instant.Parse(text)
	return from.Add(leap), to.Add(leap), ok
}

// during returns the conditions under which the time of a feature intersects an interval.
func during(interval cql.During, columns datasetinfo.Time) (conditions []cql.Node) {
	if columns.Start != "" && columns.Start == columns.End {
		interval.Property = columns.Start
		return []cql.Node{&interval}
	}
	if columns.Start != "" && !interval.To.IsZero() {
		conditions = append(conditions, &cql.During{Property: columns.Start, To: interval.To})
	}
	if columns.End != "" && !interval.From.IsZero() {
		conditions = append(conditions, &cql.During{Property: columns.End, From: interval.From})
	}
	return conditions
}

// timeRole returns the role of a property in the schema of a collection (OGC 23-058r1), or "".
func timeRole(name string, columns datasetinfo.Time) string {
	switch {
	case name == columns.Start && columns.Start == columns.End:
		return "primary-instant"
	case name == columns.Start:
		return "primary-interval-start"
	case name == columns.End:
		return "primary-interval-end"
	}
	return ""
}
