// Package duration reads and writes durations: .NET's "HH:MM:SS" and "D.HH:MM:SS", and Go's "1h30m", which may begin
// with days, as in "1d12h".
package duration

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
)

var (
	// errInvalid is wrapped by every error of Parse.
	errInvalid  = errors.New("invalid duration")
	errUnits    = errors.New("write a duration such as 90d, 12h, 1h30m or 10s, of at most 292 years")
	leadingDays = lazyregexp.New(`^([0-9.]+)d([0-9].*)?$`)
)

// Parse reads "HH:MM:SS", "D.HH:MM:SS" (both with an optional fraction of a second) or what ParseUnits reads. Without days,
// there can be any number of hours, so "24:00:00" is 24 hours. With days, the largest hour is 23. Minutes and seconds
// go to 59. Parse refuses negative values, surrounding spaces, and more than a time.Duration can have (about 292
// years). Its errors wrap errInvalid and quote the text.
func Parse(s string) (time.Duration, error) {
	if !strings.Contains(s, ":") {
		return parseNonNegative(s)
	}
	parts := strings.Split(s, ":")
	if len(parts) != 3 {
		return 0, invalid(s, `must be "HH:MM:SS", "D.HH:MM:SS" or a Go duration such as "90s"`)
	}
	days, hours, withDays := strings.Cut(parts[0], ".")
	if !withDays {
		days = "0"
		hours = parts[0]
	}
	seconds, fraction, withFraction := strings.Cut(parts[2], ".")
	total := span{text: s}
	total.add(days, math.MaxInt64, 24*time.Hour, "days")
	total.add(hours, hourLimit(withDays), time.Hour, "hours")
	total.add(parts[1], 59, time.Minute, "minutes")
	total.add(seconds, 59, time.Second, "seconds")
	if withFraction {
		total.addFraction(fraction)
	}
	if total.err != nil {
		return 0, total.err
	}
	return total.sum, nil
}

// Format writes d as "HH:MM:SS", with any number of hours, and with a fraction only if there is one. Parse(Format(d))
// is d again, except for a negative d: it begins with "-", which Parse refuses.
func Format(d time.Duration) string {
	sign := ""
	n := uint64(d)
	if d < 0 {
		sign = "-"
		n = -n
	}
	text := fmt.Sprintf("%s%02d:%02d:%02d", sign, n/uint64(time.Hour), n/uint64(time.Minute)%60, n/uint64(time.Second)%60)
	if rest := n % uint64(time.Second); rest != 0 {
		text += "." + strings.TrimRight(fmt.Sprintf("%09d", rest), "0")
	}
	return text
}

// ParseUnits reads a Go duration that may begin with days of 24 hours, such as 90d or 1d12h. Flags use it instead of
// Parse, because `--until 18:00:00` looks like a time of day.
func ParseUnits(s string) (time.Duration, error) {
	days := "0"
	if match := leadingDays().FindStringSubmatch(s); match != nil {
		days = match[1]
		s = "0s" + match[2]
	}
	daysAsHours, err := time.ParseDuration(days + "h")
	if err != nil {
		return 0, errUnits
	}
	rest, err := time.ParseDuration(s)
	if err != nil || daysAsHours > (math.MaxInt64-max(rest, 0))/24 {
		return 0, errUnits
	}
	return 24*daysAsHours + rest, nil
}

// HasDayUnit reports whether s begins like 90d, which releases before 0.13 refuse in files.
func HasDayUnit(s string) bool { return leadingDays().MatchString(s) }

func parseNonNegative(s string) (time.Duration, error) {
	d, err := ParseUnits(s)
	if err != nil {
		return 0, invalid(s, `must be "HH:MM:SS", "D.HH:MM:SS" or a Go duration such as "90s"`)
	}
	if d < 0 {
		return 0, invalid(s, "must not be negative")
	}
	return d, nil
}

func hourLimit(withDays bool) int64 {
	if withDays {
		return 23
	}
	return math.MaxInt64
}

// span adds up the parts of one text. It keeps the first error.
type span struct {
	text string
	sum  time.Duration
	err  error
}

func (t *span) add(digits string, limit int64, unit time.Duration, name string) {
	if t.err != nil {
		return
	}
	if !onlyDigits(digits) {
		t.err = invalid(t.text, name+" must be digits")
		return
	}
	n, err := strconv.ParseInt(digits, 10, 64)
	switch {
	case err != nil || n > (math.MaxInt64-int64(t.sum))/int64(unit):
		t.err = invalid(t.text, "is too long")
	case n > limit:
		t.err = invalid(t.text, fmt.Sprintf("%s end at %d", name, limit))
	default:
		t.sum += time.Duration(n) * unit
	}
}

func (t *span) addFraction(digits string) {
	if t.err == nil && len(digits) > 9 {
		t.err = invalid(t.text, "a fraction has at most 9 digits")
	}
	if t.err == nil {
		t.add(digits, math.MaxInt64, time.Duration(math.Pow10(9-len(digits))), "a fraction")
	}
}

func onlyDigits(s string) bool {
	for _, r := range s {
		if r < '0' || r > '9' {
			return false
		}
	}
	return s != ""
}

func invalid(text, why string) error {
	return fmt.Errorf("%w %q: %s", errInvalid, text, why)
}
