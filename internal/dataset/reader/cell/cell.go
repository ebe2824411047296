// Package cell converts the column names and cell values of a table into JSON properties.
package cell

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/geo/instant"
)

// Append parses UTF-8 text and appends it to `out` as a JSON value. `kind` is the value's type, one of
// model.PropertyTypes, and `mark` is the decimal separator of numbers. If the text is not a valid value of that type,
// Append appends null and returns false.
func Append(out []byte, kind string, text []byte, mark byte) ([]byte, bool) {
	trimmed := bytes.TrimSpace(text)
	if kind == "string" && len(trimmed) > 0 {
		return AppendString(out, text), true
	}
	if IsMissing(trimmed) {
		return append(out, "null"...), true
	}
	switch kind {
	case "integer", "number":
		if longer, form := AppendNumber(out, trimmed, mark); form&Valid != 0 && (kind == "number" || form&Whole != 0) {
			return longer, true
		}
	case "boolean":
		switch strings.ToLower(string(trimmed)) {
		case "true", "t", "yes", "y", "1":
			return append(out, "true"...), true
		case "false", "f", "no", "n", "0":
			return append(out, "false"...), true
		}
	case "date":
		if day, ok := Date(trimmed); ok {
			return append(day.AppendFormat(append(out, '"'), time.RFC3339)[:len(out)+len(`"2006-01-02`)], '"'), true // this layout is the fast one
		}
	case "datetime":
		if at, ok := DateTime(trimmed); ok {
			return append(at.AppendFormat(append(out, '"'), time.RFC3339Nano), '"'), true
		}
	case "json":
		if compact := bytes.NewBuffer(out); json.Compact(compact, trimmed) == nil {
			return compact.Bytes(), true
		}
		return AppendString(out, text), true
	default:
		return AppendString(out, trimmed), true
	}
	return append(out, "null"...), false
}

// Convert is Append for a value that a file stores with another type than the layer lists. Nothing tells the decimal mark there,
// so a number with a comma does not fit. With verbatim, a number fits only if it is served as it is written: a text such
// as 01067 or 12.10 is a code.
func Convert(out []byte, kind string, text []byte, verbatim bool) ([]byte, bool) {
	if kind != "integer" && kind != "number" {
		return Append(out, kind, text, '.')
	}
	converted, fits := Append(out, kind, text, '.')
	trimmed := bytes.TrimSpace(text)
	changed := verbatim && !IsMissing(trimmed) && !bytes.Equal(converted[len(out):], trimmed)
	if changed || bytes.IndexByte(text, ',') >= 0 {
		return append(out, "null"...), false
	}
	return converted, fits
}

// Misfit returns the error for a value that does not have the type that the layer lists. place is like "line 7".
func Misfit(place, column, kind string) error {
	hint := ""
	if strings.HasPrefix(kind, "date") {
		hint = " (write dates like 2030-12-31; for seconds or milliseconds since 1970, the column needs an epoch)"
	}
	return fmt.Errorf("%s: the value of column %q does not fit the listed type %s; correct it%s, or change the type with %s", place, column, kind, hint, reader.UpdateCommand)
}

// IsMissing reports whether a trimmed text is what programs write for no value. In a column of texts it can be a value: NA
// is Namibia.
func IsMissing(text []byte) bool {
	switch string(text) {
	case "", "NA", "N/A", "n/a", "na", "n.a.", "<NA>", "NULL", "null", "Null", "<Null>", `\N`, "None", "NaN", "nan", "-", "--", "–", "—", ".", "?":
		return true
	}
	return IsFailure(text)
}

// IsFailure reports whether a trimmed text is the result of a failed calculation. It is served like a missing value.
func IsFailure(text []byte) bool {
	switch string(text) {
	case "#N/A", "#NV", "#DIV/0!", "#VALUE!", "#REF!", "#NUM!", "#NAME?", "inf", "-inf", "Inf", "-Inf": // JSON has no infinity
		return true
	}
	return false
}

// IsNewerFailure is IsFailure for the further errors of Excel, which count from dialects.ShownValues on.
func IsNewerFailure(text []byte) bool {
	switch string(text) {
	case "#NULL!", "#SPILL!", "#CALC!", "#FIELD!", "#BLOCKED!", "#BUSY!", "#CONNECT!", "#UNKNOWN!", "#PYTHON!", "#GETTING_DATA":
		return true
	}
	return false
}

// Date reads a day that has only one meaning: 2030-12-31, 2030/12/31, 20301231 or 31.12.2030.
func Date(text []byte) (time.Time, bool) {
	var year, month, day int
	switch {
	case len(text) == 10 && text[4] == text[7] && (text[4] == '-' || text[4] == '/'):
		year = digits(text[:4])
		month = digits(text[5:7])
		day = digits(text[8:])
	case len(text) == 10 && text[2] == '.' && text[5] == '.':
		year = digits(text[6:])
		month = digits(text[3:5])
		day = digits(text[:2])
	case len(text) == 8:
		year = digits(text[:4])
		month = digits(text[4:6])
		day = digits(text[6:])
	}
	if year < 1 || month < 1 || month > 12 {
		return time.Time{}, false
	}
	at := time.Date(year, time.Month(month), day, 0, 0, 0, 0, time.UTC)
	return at, at.Day() == day
}

// DateTime reads a time, or the beginning of a day. A time without a zone is in UTC.
func DateTime(text []byte) (time.Time, bool) {
	day, ok := Date(text[:min(len(text), len(time.DateOnly))])
	if !ok || len(text) <= len(time.DateOnly) {
		return day, ok
	}
	at, _, ok := instant.Parse(day.Format(time.DateOnly) + string(text[len(time.DateOnly):]))
	return at, ok
}

// digits returns the value of a few digits, or -1.
func digits(text []byte) int {
	value := 0
	for _, c := range text {
		if !isDigit(c) {
			return -1
		}
		value = 10*value + int(c-'0')
	}
	return value
}

// AppendString adds a text in UTF-8 as a JSON string.
func AppendString[Text string | []byte](out []byte, text Text) []byte {
	const hex = "0123456789abcdef"
	out = append(out, '"')
	done := 0
	for i := range len(text) {
		c := text[i]
		if c >= ' ' && c != '"' && c != '\\' {
			continue
		}
		out = append(out, text[done:i]...)
		done = i + 1
		if short := strings.IndexByte("\"\\\n\r\t", c); short >= 0 {
			out = append(out, '\\', `"\nrt`[short])
		} else {
			out = append(out, '\\', 'u', '0', '0', hex[c>>4], hex[c&15])
		}
	}
	return append(append(out, text[done:]...), '"')
}
