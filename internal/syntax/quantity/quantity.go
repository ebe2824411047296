// Package quantity formats counts, distances and lists for messages.
package quantity

import (
	"math"
	"strconv"
)

// Number formats a count with thousands separators, such as 3,000,120.
func Number(count int) string {
	if count < 0 {
		return "-" + Number(-count)
	}
	text := strconv.Itoa(count)
	for i := len(text) - 3; i > 0; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return text
}

// Count formats a count with the words that follow it: "1 row fails", "2 rows fail".
func Count(count int, singular, plural string) string {
	if count == 1 {
		return "1 " + singular
	}
	return Number(count) + " " + plural
}

// Distance formats metres with two significant digits, such as "230 m" or "8,400 km".
func Distance(metres float64) string {
	if metres < 1 {
		return "under 1 m"
	}
	unit := " m"
	if metres >= 10_000 {
		metres, unit = metres/1000, " km"
	}
	step := math.Pow(10, max(0, math.Floor(math.Log10(metres))-1))
	return Number(int(math.Round(metres/step)*step)) + unit
}
