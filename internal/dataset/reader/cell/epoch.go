package cell

import (
	"math"
	"strconv"
	"time"

	"github.com/honua-io/honua-gitops/internal/model"
)

// EpochTime reads a number of seconds or milliseconds since 1970. `unit` is model.EpochSeconds or model.EpochMilliseconds.
// EpochTime returns false if the text is not a number, or if the time is outside the years 1 to 9999.
func EpochTime(text []byte, unit string) (time.Time, bool) {
	const (
		firstMilli = -62_135_596_800_000
		lastMilli  = 253_402_300_799_999
	)
	milliseconds, err := strconv.ParseFloat(string(text), 64)
	if unit == model.EpochSeconds {
		milliseconds *= 1000
	}
	isInRange := milliseconds >= firstMilli && milliseconds <= lastMilli // false for NaN
	if err != nil || !isInRange {
		return time.Time{}, false
	}
	return time.UnixMilli(int64(math.Round(milliseconds))).UTC(), true
}
