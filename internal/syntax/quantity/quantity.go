// Package quantity formats counts, sizes, distances and lists for messages.
package quantity

import (
	"math"
	"strconv"

	"github.com/dustin/go-humanize"
)

// Number formats a count with thousands separators, such as 3,000,120.
func Number(count int) string { return humanize.Comma(int64(count)) }

// Bytes formats a size in binary units with at most one decimal, such as "900 B", "10.5 KiB" or "512 MiB". The cluster
// stores messages that name a limit, and humanize.IBytes would change them: it writes 10.5 MiB as "11 MiB".
func Bytes[T int | int64 | uint64](bytes T) string {
	size := float64(bytes)
	unit := "B"
	for _, larger := range []string{"KiB", "MiB", "GiB", "TiB"} {
		if size < 1023.95 { // anything more would be rounded to 1024
			break
		}
		size /= 1024
		unit = larger
	}
	return strconv.FormatFloat(math.Round(size*10)/10, 'f', -1, 64) + " " + unit
}

// Distance formats metres with two significant digits, such as "230 m" or "8,400 km".
func Distance(metres float64) string {
	if metres < 1 {
		return "under 1 m"
	}
	unit := " m"
	if metres >= 10_000 {
		metres /= 1000
		unit = " km"
	}
	step := math.Pow(10, max(0, math.Floor(math.Log10(metres))-1))
	return Number(int(math.Round(metres/step)*step)) + unit
}
