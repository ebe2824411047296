package postgis

import (
	"encoding/binary"
	"math"
	"strconv"
	"time"
	"unicode/utf8"
)

// The functions of this file convert values from PostgreSQL's binary format to JSON. A value with the wrong
// length for its type cannot come from the server; it becomes null.

func appendNull(out []byte) []byte { return append(out, "null"...) }

func appendBool(out, raw []byte) []byte {
	if len(raw) != 1 {
		return appendNull(out)
	}
	return strconv.AppendBool(out, raw[0] != 0)
}

func appendInt2(out, raw []byte) []byte {
	if len(raw) != 2 {
		return appendNull(out)
	}
	return strconv.AppendInt(out, int64(int16(binary.BigEndian.Uint16(raw))), 10)
}

func appendInt4(out, raw []byte) []byte {
	if len(raw) != 4 {
		return appendNull(out)
	}
	return strconv.AppendInt(out, int64(int32(binary.BigEndian.Uint32(raw))), 10)
}

func appendInt8(out, raw []byte) []byte {
	if len(raw) != 8 {
		return appendNull(out)
	}
	return strconv.AppendInt(out, int64(binary.BigEndian.Uint64(raw)), 10)
}

func appendFloat4(out, raw []byte) []byte {
	if len(raw) != 4 {
		return appendNull(out)
	}
	return appendFloat(out, float64(math.Float32frombits(binary.BigEndian.Uint32(raw))), 32)
}

func appendFloat8(out, raw []byte) []byte {
	if len(raw) != 8 {
		return appendNull(out)
	}
	return appendFloat(out, math.Float64frombits(binary.BigEndian.Uint64(raw)), 64)
}

// appendFloat writes NaN and infinity as null, because JSON has no numbers for them.
func appendFloat(out []byte, v float64, bits int) []byte {
	if math.IsNaN(v) || math.IsInf(v, 0) {
		return appendNull(out)
	}
	if magnitude := math.Abs(v); magnitude != 0 && (magnitude < 1e-6 || magnitude >= 1e21) {
		return strconv.AppendFloat(out, v, 'e', -1, bits)
	}
	return strconv.AppendFloat(out, v, 'f', -1, bits)
}

// appendDecimal copies a number in text form. The values NaN and Infinity of numeric become null.
func appendDecimal(out, raw []byte) []byte {
	if len(raw) == 0 || raw[len(raw)-1] < '0' || raw[len(raw)-1] > '9' {
		return appendNull(out)
	}
	return append(out, raw...)
}

// appendJSON copies a value that is already JSON.
func appendJSON(out, raw []byte) []byte {
	if len(raw) == 0 {
		return appendNull(out)
	}
	return append(out, raw...)
}

// epoch is the time from which PostgreSQL counts.
func epoch() time.Time { return time.Date(2000, time.January, 1, 0, 0, 0, 0, time.UTC) }

func appendDate(out, raw []byte) []byte {
	day, ok := dayOf(raw)
	if !ok {
		return appendNull(out)
	}
	out = append(out, '"')
	out = day.AppendFormat(out, time.DateOnly)
	return append(out, '"')
}

// appendMidnight writes a date as the time at which it begins.
func appendMidnight(out, raw []byte) []byte {
	day, ok := dayOf(raw)
	if !ok {
		return appendNull(out)
	}
	return appendTime(out, day)
}

func dayOf(raw []byte) (time.Time, bool) {
	if len(raw) != 4 {
		return time.Time{}, false
	}
	return inYears(epoch().AddDate(0, 0, int(int32(binary.BigEndian.Uint32(raw))))) // infinity is in no year
}

// appendTimestamp writes a timestamp in UTC. One without a time zone is read as UTC.
func appendTimestamp(out, raw []byte) []byte { return appendTimestampIn(out, raw, time.UTC) }

func appendTimestampIn(out, raw []byte, zone *time.Location) []byte {
	if len(raw) != 8 {
		return appendNull(out)
	}
	micros := int64(binary.BigEndian.Uint64(raw))
	if micros == math.MaxInt64 || micros == math.MinInt64 { // infinity
		return appendNull(out)
	}
	at, ok := inYears(time.UnixMicro(epoch().UnixMicro() + micros).In(zone))
	if !ok {
		return appendNull(out)
	}
	return appendTime(out, at)
}

// inYears returns the time, and whether RFC 3339 can represent it.
func inYears(t time.Time) (time.Time, bool) { return t, t.Year() >= 0 && t.Year() <= 9999 }

func appendTime(out []byte, at time.Time) []byte {
	out = append(out, '"')
	out = at.AppendFormat(out, time.RFC3339Nano)
	return append(out, '"')
}

const hexDigits = "0123456789abcdef"

// appendString writes text as a JSON string. Bytes that are not UTF-8, which a database of another encoding may
// hold, are replaced.
func appendString(out, raw []byte) []byte {
	out = append(out, '"')
	plain := 0
	for i := 0; i < len(raw); {
		if i+8 <= len(raw) && isPlainASCII(binary.LittleEndian.Uint64(raw[i:])) {
			i += 8
			continue
		}
		c := raw[i]
		if c >= utf8.RuneSelf {
			r, size := utf8.DecodeRune(raw[i:])
			if r == utf8.RuneError && size == 1 {
				out = append(append(out, raw[plain:i]...), `\ufffd`...)
				plain = i + size
			}
			i += size
			continue
		}
		if c >= ' ' && c != '"' && c != '\\' {
			i++
			continue
		}
		out = append(out, raw[plain:i]...)
		out = appendEscaped(out, c)
		i++
		plain = i
	}
	out = append(out, raw[plain:]...)
	return append(out, '"')
}

// isPlainASCII reports whether JSON has eight bytes as they are. The highest bit of a byte shows that it is not ASCII, or
// that a subtraction has borrowed from it: for a control character, a quote or a backslash.
func isPlainASCII(word uint64) bool {
	const (
		ones    = 0x01010101_01010101
		highest = 0x80808080_80808080
	)
	return (word|(word-ones*' ')|((word^ones*'"')-ones)|((word^ones*'\\')-ones))&highest == 0
}

func appendEscaped(out []byte, c byte) []byte {
	switch c {
	case '"', '\\':
		return append(out, '\\', c)
	case '\n':
		return append(out, `\n`...)
	case '\r':
		return append(out, `\r`...)
	case '\t':
		return append(out, `\t`...)
	}
	return append(out, '\\', 'u', '0', '0', hexDigits[c>>4], hexDigits[c&0xf])
}
