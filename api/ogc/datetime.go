package ogc

import (
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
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
	startOpen, endOpen := isOpen(before), isOpen(after)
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

// parseInstant returns the first and last instant of a date or date-time. RFC 3339 also allows lower case, and second
// 60 for a leap second, which time.Parse refuses; here it counts as the second after it.
func parseInstant(text string) (from, to time.Time, ok bool) {
	if day, err := time.Parse(time.DateOnly, text); err == nil {
		return day, day.Add(24*time.Hour - time.Nanosecond), true
	}
	text = strings.ToUpper(text)
	leap := time.Duration(0)
	if before, after, found := strings.Cut(text, ":59:60"); found {
		text, leap = before+":59:59"+after, time.Second
	}
	at, err := time.Parse(time.RFC3339, text)
	at = at.Add(leap)
	return at, at, err == nil
}

// temporalProperty returns the name of the property that the parameter datetime selects by: the layer's first
// date-time, otherwise its first date, otherwise empty.
func temporalProperty(layer *catalog.Layer) string {
	for _, wanted := range []string{"datetime", "date"} {
		for _, p := range layer.Properties {
			if p.Type == wanted {
				return p.Name
			}
		}
	}
	return ""
}
