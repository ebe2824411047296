package stored

import (
	"encoding/json"
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/honua-io/honua-gitops/internal/geo/instant"
)

// SQLite stores any value in any column. This file decides what features show for a value, and everything else follows
// from that: pages, single features, filters and tiles.

// Value returns what a property of the declared type shows for a stored value: nil, or a string, int64, float64, bool
// or json.RawMessage. It returns nil for a value that has no such form.
func Value(declared string, stored any) any {
	switch v := stored.(type) {
	case int64:
		switch declared {
		case "boolean":
			return v != 0
		case "date", "datetime":
			if declared == "date" && isWrittenDay(v) {
				return time.Date(int(v/10000), time.Month(v/100%100), int(v%100), 0, 0, 0, 0, time.UTC).Format(time.DateOnly)
			}
			return shownTime(declared, float64(v))
		case "string", "time", "uuid":
			return strconv.FormatInt(v, 10)
		}
		return v
	case float64:
		switch {
		case math.IsInf(v, 0): // SQLite stores NaN as null
			return nil
		case declared == "boolean":
			return v != 0
		case declared == "date", declared == "datetime":
			return shownTime(declared, v)
		case declared == "string", declared == "time", declared == "uuid":
			return strconv.FormatFloat(v, 'g', -1, 64)
		}
		return v
	case string:
		return shownText(declared, v)
	case []byte:
		if declared == "" || declared == "string" || declared == "time" || declared == "uuid" {
			return string(v)
		}
	}
	return nil
}

// IsBlank reports whether a value is an empty text. Where only other values fit, spreadsheets and CSV files leave it for a missing
// one.
func IsBlank(stored any) bool {
	text, isText := stored.(string)
	return isText && strings.TrimSpace(text) == ""
}

// Truths and Falsehoods are the texts that PostgreSQL reads as booleans, as SQL.
const (
	Truths     = "('true', 't', 'yes', 'y', 'on')"
	Falsehoods = "('false', 'f', 'no', 'n', 'off')"
)

func shownText(declared, v string) any {
	if declared != "" && declared != "string" && declared != "time" && declared != "uuid" && IsBlank(v) {
		return nil
	}
	switch declared {
	case "integer", "number":
		return nil
	case "boolean":
		quoted := "'" + strings.ToLower(v) + "'"
		switch {
		case strings.Contains(Truths, quoted):
			return true
		case strings.Contains(Falsehoods, quoted):
			return false
		}
		return nil
	case "json":
		if json.Valid([]byte(v)) {
			return json.RawMessage(v)
		}
	case "date":
		if day, _, ok := instant.Parse(v); ok && len(v) == len(time.DateOnly) {
			return day.Format(time.DateOnly)
		}
	case "datetime":
		if _, err := time.Parse(time.RFC3339, v); err == nil {
			return v
		}
		if at, _, ok := instant.Parse(v); ok {
			return at.UTC().Format(time.RFC3339Nano)
		}
	}
	return v
}

// Numbers in columns of times. SQLite itself knows Julian days and seconds since 1970
// (https://sqlite.org/lang_datefunc.html, modifier auto); JavaScript and Java write milliseconds, and Python microseconds.
// Julian days are recognized from the year 0 on, and numbers from 1e11 on would be years after 5138 in seconds.
const (
	firstJulianDay = 1721059.5
	lastJulianDay  = 5373484.5
	julianEpoch    = 2440587.5 // 1970-01-01
	secondsPerDay  = 86400
	leastMillis    = 1e11
	leastMicros    = 1e14
	// R writes dates as days since 1970 (https://github.com/r-dbi/RSQLite/issues/509). As seconds, smaller numbers would all be
	// on the first two days of that year.
	maxDays = 1e5
)

// shownTime returns the time for a number in a column of times, or nil if it is in no year that a text can name.
func shownTime(declared string, v float64) any {
	seconds := v
	magnitude := math.Abs(v)
	switch {
	case declared == "date" && magnitude < maxDays:
		seconds = v * secondsPerDay
	case v >= firstJulianDay && v < lastJulianDay:
		seconds = (v - julianEpoch) * secondsPerDay
	case magnitude >= leastMicros:
		seconds = v / 1e6
	case magnitude >= leastMillis:
		seconds = v / 1e3
	}
	// the years 0 and 10000
	const (
		first = -62167219200
		after = 253402300800
	)
	if !(seconds >= first && seconds < after) {
		return nil
	}
	whole := math.Floor(seconds)
	at := time.Unix(int64(whole), int64(math.Round((seconds-whole)*1e3))*int64(time.Millisecond)).UTC()
	if declared == "date" {
		return at.Format(time.DateOnly)
	}
	return at.Format(time.RFC3339Nano)
}

// isWrittenDay reports whether a number in a column of dates is a day such as 20200131. SQLite makes numbers of such texts.
// As seconds since 1970, it would be a time in the middle of a day.
func isWrittenDay(v int64) bool {
	month := v / 100 % 100
	day := v % 100
	return v >= 1000_01_01 && v <= 9999_12_31 && month >= 1 && month <= 12 && day >= 1 && day <= 31
}

// errUnfit says that features show a value as null, and errEncoding that they show it with replaced characters.
var (
	errUnfit    = errors.New("it does not fit the type")
	errEncoding = errors.New("it is not in UTF-8 but in another encoding, such as a Windows code page")
)

// AppendJSON adds a stored value as JSON, in the form that the declared type shows. The error says how the result
// differs from what is stored.
func AppendJSON(out []byte, declared string, stored any) ([]byte, error) {
	switch v := Value(declared, stored).(type) {
	case int64:
		return strconv.AppendInt(out, v, 10), nil
	case float64:
		if magnitude := math.Abs(v); magnitude != 0 && (magnitude < 1e-6 || magnitude >= 1e21) {
			return strconv.AppendFloat(out, v, 'e', -1, 64), nil
		}
		return strconv.AppendFloat(out, v, 'f', -1, 64), nil
	case bool:
		return strconv.AppendBool(out, v), nil
	case json.RawMessage:
		return append(out, v...), nil
	case string:
		// Marshalling a string cannot fail.
		text, _ := json.Marshal(v)
		if !utf8.ValidString(v) {
			return append(out, text...), errEncoding
		}
		return append(out, text...), nil
	}
	if stored == nil || IsBlank(stored) {
		return append(out, "null"...), nil
	}
	return append(out, "null"...), errUnfit
}

// TypeOf returns the property type for a declared type of SQLite. known is false if only the values show the type, as in
// computed columns of views, which have no declared type.
func TypeOf(declared string) (shows string, known bool) {
	has := func(parts ...string) bool {
		return slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(declared, part) })
	}
	switch {
	case has("BLOB", "BINARY", "POINT", "LINESTRING", "POLYGON", "GEOMETRY", "CURVE", "SURFACE"):
		return "", true
	case has("JSON"): // also GDAL's JSONINTEGERLIST and JSONSTRINGLIST
		return "json", true
	case has("BOOL"):
		return "boolean", true
	case declared == "DATE":
		return "date", true
	case has("DATETIME", "TIMESTAMP"):
		return "datetime", true
	case has("INT", "LONG"):
		return "integer", true
	case has("CHAR", "CLOB", "TEXT", "STRING", "UUID", "GUID", "TIME"):
		return "string", true
	case has("REAL", "FLOA", "DOUBLE", "NUM", "DEC"):
		return "number", true
	}
	return "", false
}
