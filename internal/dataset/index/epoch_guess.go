package index

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/honua-io/honua-gitops/internal/dataset/columnname"
	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/cell"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/model"
)

// Plausible timestamps lie between the years 1973 and 2200, or as long before 1970. Smaller numbers are more likely to be
// years, or dates such as 20301231.
const leastSeconds, mostSeconds = 1e8, 7.3e9

// EpochGuess says how the numbers of a column can be read as dates.
type EpochGuess struct {
	reader.Epoch

	// Named means that the column's name suggests dates too. Without that, the guess must not change the column's type.
	Named bool
	// Example shows the conversion of one value.
	Example string
}

// LikelyEpoch reports whether the values in `column` look like Unix timestamps, and in which unit. It proposes the type
// "date" if all values are at midnight UTC. Otherwise it proposes "datetime", because the day would depend on the time
// zone. The result is a guess, to be used for advice and never for serving.
func (x *Index) LikelyEpoch(column string) (EpochGuess, bool) {
	var numbers []float64
	for row := range x.Len() {
		text := bytes.TrimSpace(rawjson.Plain(rawjson.Member(x.Properties(row), column)))
		if _, isDate := cell.DateTime(text); cell.IsMissing(text) || (isDate && len(text) >= len(time.DateOnly)) {
			continue
		}
		number, err := strconv.ParseFloat(string(text), 64)
		if err != nil {
			return EpochGuess{}, false
		}
		numbers = append(numbers, number)
	}
	return guessEpoch(column, numbers)
}

// doubtEpoch returns why guessEpoch would not choose the epoch of a property, or "" if it would. It quotes no value, because
// the row may be hidden.
func (x *Index) doubtEpoch(p model.Property) string {
	var numbers []float64
	for row := range x.Len() { // the import has converted the numbers, so they are converted back
		if at, ok := cell.DateTime(rawjson.Plain(rawjson.Member(x.Properties(row), p.Name))); ok {
			numbers = append(numbers, float64(at.UnixMilli())*perSecond(p.Epoch)/1000)
		}
	}
	numbers = slices.DeleteFunc(numbers, isPlaceholder)
	guess, _ := guessEpoch(p.Name, numbers)
	switch {
	case len(numbers) > 0 && guess.Unit != p.Epoch:
		return "its numbers do not look like " + p.Epoch + " since 1970"
	case !guess.Named:
		return "its name does not suggest a date"
	}
	return ""
}

func guessEpoch(column string, numbers []float64) (guess EpochGuess, ok bool) {
	const secondsPerDay = 24 * 60 * 60
	guess.Named = columnname.SuggestsTime(column)
	times := slices.DeleteFunc(slices.Clone(numbers), isPlaceholder)
	for _, unit := range []string{model.EpochSeconds, model.EpochMilliseconds} {
		if !arePlausible(times, unit) || spellCalendarTimes(times) {
			continue
		}
		guess.Epoch = reader.Epoch{Unit: unit, Type: "date"}
		if slices.ContainsFunc(numbers, func(n float64) bool { return math.Mod(n, secondsPerDay*perSecond(unit)) != 0 }) {
			guess.Type = "datetime"
		}
		first := strconv.AppendFloat(nil, times[0], 'f', -1, 64)
		guess.Example = fmt.Sprintf("%s becomes %s", first, rawjson.Plain(appendDate(nil, first, guess.Epoch)))
		return guess, true
	}
	return guess, false
}

func perSecond(unit string) float64 {
	if unit == model.EpochMilliseconds {
		return 1000
	}
	return 1
}

// isPlaceholder reports whether a number is 0 or -1 for "unknown", or a day in the year 9999 for "no end".
func isPlaceholder(number float64) bool {
	isOpenEnd := func(at time.Time) bool { return at.UTC().Year() == 9999 }
	return number == 0 || number == -1 || isOpenEnd(time.Unix(int64(number), 0)) || isOpenEnd(time.UnixMilli(int64(number)))
}

// arePlausible reports whether no number is too large for a timestamp, and at least half are large enough. The others may
// be dates around 1970.
func arePlausible(numbers []float64, unit string) bool {
	plausible := 0
	for _, number := range numbers {
		seconds := math.Abs(number) / perSecond(unit)
		if seconds > mostSeconds {
			return false
		}
		if seconds >= leastSeconds {
			plausible++
		}
	}
	return plausible > 0 && 2*plausible >= len(numbers)
}

// calendarLayouts are the ways of writing a time with as many digits as a Unix timestamp has.
var calendarLayouts = []string{
	"2006010215", "200601021504", "0601021504", "060102150405", "0201200615", "020120061504", "0102200615", "010220061504",
}

// spellCalendarTimes reports whether nine in ten numbers have one of calendarLayouts, such as the hour 2024010101. About
// one timestamp in a hundred does so by chance.
func spellCalendarTimes(numbers []float64) bool {
	return slices.ContainsFunc(calendarLayouts, func(layout string) bool {
		const sampleSize = 500
		tried, spelled := 0, 0
		for i := 0; i < len(numbers); i += 1 + len(numbers)/sampleSize {
			tried++
			at, err := time.Parse(layout, fmt.Sprintf("%0*.0f", len(layout), numbers[i]))
			if err == nil && at.Year() >= 1800 && at.Year() <= 2200 {
				spelled++
			}
		}
		return 10*spelled >= 9*tried
	})
}
