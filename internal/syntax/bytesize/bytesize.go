// Package bytesize formats sizes for people.
package bytesize

import (
	"math"
	"strconv"
)

// Format writes a size in binary units with at most one decimal, such as "900 B", "10.5 KiB" or "512 MiB".
func Format[T int | int64 | uint64](bytes T) string {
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
