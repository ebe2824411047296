package xlsx

import (
	"strconv"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/dataset/reader/csvfile"
	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
)

// appendISO is appendShown for a value in ISO 8601. Strict Open XML writes 11:00 as 10:59:59.9999999999984025, so it is
// rounded and written like the number that the other form of a workbook has. A time with a zone stays as it is.
func (f cellFormat) appendISO(out []byte, text string, from1904 bool) ([]byte, csvfile.CellType) {
	s := *f.sectionFor(1)
	if length, ok := parseTimeSpan(text); ok {
		milliseconds := length.Round(time.Millisecond).Milliseconds()
		if s.hasTime && !s.isDuration {
			milliseconds %= millisecondsPerDay
		}
		return appendClock(out, milliseconds), csvfile.TextCell
	}
	at, hasTime, ok := parseLocalTime(text)
	if !ok {
		return append(out, text...), csvfile.UntypedCell
	}
	if !s.hasDate && !s.hasTime {
		s.hasTime = hasTime
		s.hasDate = true
	}
	at = at.Round(time.Millisecond)
	origin := time.Date(1899, time.December, 30, 0, 0, 0, 0, time.UTC)
	if from1904 {
		origin = time.Date(1904, time.January, 1, 0, 0, 0, 0, time.UTC)
	}
	// A time of day or a duration may be written as a date near the origin.
	days := float64(at.UnixMilli()-origin.UnixMilli()) / millisecondsPerDay
	if days >= 0 && (!s.hasDate || days < 1) {
		return cellFormat{sections: []section{s}}.appendShown(out, days, from1904)
	}
	midnight := at.Truncate(24 * time.Hour)
	return s.appendTimeOfDay(at.AppendFormat(out, time.DateOnly), at.Sub(midnight).Milliseconds())
}

func parseLocalTime(text string) (at time.Time, hasTime, ok bool) {
	for _, layout := range []string{time.DateOnly, "2006-01-02T15:04:05", "2006-01-02T15:04"} {
		if at, err := time.Parse(layout, text); err == nil {
			return at, layout != time.DateOnly, true
		}
	}
	return time.Time{}, false, false
}

var (
	isoClock    = lazyregexp.New(`^T?()(\d\d):(\d\d)(?::(\d\d(?:\.\d+)?))?$`)
	isoDuration = lazyregexp.New(`^P(?:(\d{1,4})D)?T?(?:(\d{1,6})H)?(?:(\d{1,7})M)?(?:(\d{1,8}(?:\.\d+)?)S)?$`)
)

// parseTimeSpan reads a time of day, or a duration such as PT0H11M0.000S.
func parseTimeSpan(text string) (length time.Duration, ok bool) {
	pattern := isoClock
	if strings.HasPrefix(text, "P") {
		pattern = isoDuration
	}
	parts := pattern().FindStringSubmatch(text)
	if parts == nil {
		return 0, false
	}
	for i, unit := range []time.Duration{24 * time.Hour, time.Hour, time.Minute, time.Second} {
		count, _ := strconv.ParseFloat(parts[i+1], 64) // 0 for a part that is left out
		length += time.Duration(count * float64(unit))
	}
	return length, true
}
