package instant

import (
	"bytes"
	"fmt"
	"strings"
	"time"
	_ "time/tzdata" // a container may have no time zones of its own
	"unicode"
)

// HasZone reports whether a date or a time names its zone.
func HasZone(text []byte) bool {
	text = bytes.TrimSpace(text)
	return len(text) > len(time.DateOnly) && !LacksZone(text)
}

// LoadZone returns UTC, or a zone with a name such as Asia/Tokyo. It refuses abbreviations such as CET, which PostgreSQL
// reads without daylight saving time.
func LoadZone(name string) (*time.Location, error) {
	isForeign := func(r rune) bool { return r > unicode.MaxASCII || strings.ContainsRune(`'\`, r) }
	zone, err := time.LoadLocation(name)
	if err != nil || (name != "UTC" && !strings.Contains(name, "/")) || strings.ContainsFunc(name, isForeign) {
		return nil, fmt.Errorf("unknown time zone %.50q; write it like UTC or Asia/Tokyo", name)
	}
	return zone, nil
}

// ReplaceAssumedUTC takes JSON that ends with a time which was written without a zone, and has been read as UTC. It returns
// the same time of day in `zone`, or without a zone if that is nil. JSON that ends with another value stays as it is.
func ReplaceAssumedUTC(out []byte, zone *time.Location) []byte {
	local, found := bytes.CutSuffix(out, []byte(`Z"`))
	if !found {
		return out
	}
	if zone != nil {
		begin := bytes.LastIndexByte(local, '"') + 1
		at, err := time.ParseInLocation("2006-01-02T15:04:05", string(local[begin:]), zone)
		if err != nil {
			return out
		}
		local = at.AppendFormat(local[:begin], time.RFC3339Nano)
	}
	return append(local, '"')
}
