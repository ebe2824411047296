// Package dateformat reads the formats with which a layer says how a file writes its dates, such as DD/MM/YYYY HH:mm.
package dateformat

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"
)

// field is a part of a date. Its Go layout accepts numbers with and without a leading zero, as files mix them.
type field struct{ token, layout string }

// fields has each token before those that it begins with.
var fields = []field{
	{"YYYY", "2006"}, {"MM", "1"}, {"M", "1"}, {"DD", "2"}, {"D", "2"},
	{"HH", "15"}, {"H", "15"}, {"hh", "3"}, {"h", "3"}, {"mm", "04"}, {"ss", "05"}, {"A", "PM"},
}

// separators are the other characters of a format. None of them means anything in a Go layout.
const separators = " /.-:,T年月日時时分秒년월일"

// Layout returns the layout for time.Parse. A format has a year of four digits, because two would need a guess.
func Layout(format string) (string, error) {
	var layout strings.Builder
	seen := map[string]int{}
	for rest := format; rest != ""; {
		at := slices.IndexFunc(fields, func(f field) bool { return strings.HasPrefix(rest, f.token) })
		if at >= 0 {
			seen[fields[at].layout]++
			layout.WriteString(fields[at].layout)
			rest = rest[len(fields[at].token):]
			continue
		}
		r, size := utf8.DecodeRuneInString(rest)
		if !strings.ContainsRune(separators, r) {
			return "", fmt.Errorf("%q is no part of a date; write it like DD/MM/YYYY HH:mm:ss or M/D/YYYY h:mm A", r)
		}
		layout.WriteRune(r)
		rest = rest[size:]
	}
	switch {
	case seen["2006"] != 1 || seen["1"] != 1 || seen["2"] != 1:
		return "", errors.New("it needs each of YYYY, MM and DD once")
	case seen["3"] != seen["PM"]:
		return "", errors.New("hh and A (AM or PM) need each other; HH counts 24 hours")
	}
	return layout.String(), nil
}

// HasTime reports whether a format has a time of day.
func HasTime(format string) bool { return strings.ContainsAny(format, "Hh") }

// Common returns the formats that spreadsheets write around the world. Each text fits at most two: one with the day first,
// and one with the month first.
func Common() (formats []string) {
	dates := []string{
		"DD/MM/YYYY", "MM/DD/YYYY", "DD-MM-YYYY", "MM-DD-YYYY", "DD.MM.YYYY", "DD. MM. YYYY",
		"YYYY/MM/DD", "YYYY-MM-DD", "YYYY.MM.DD", "YYYY年MM月DD日",
	}
	for _, date := range dates {
		for _, clock := range []string{"", " HH:mm", " HH:mm:ss", " hh:mm A", " hh:mm:ss A"} {
			formats = append(formats, date+clock)
		}
	}
	return formats
}
