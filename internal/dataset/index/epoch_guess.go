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
	"github.com/honua-io/honua-gitops/internal/model/datasetinfo"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

// Plausible timestamps lie between the years 1973 and 2200, or as long before 1970. Smaller numbers are more likely to be
// years, or dates such as 20301231.
const (
	leastSeconds = 1e8
	mostSeconds  = 7.3e9
)

// EpochGuess says how the numbers of a column can be read as dates.
type EpochGuess struct {
	reader.Epoch

	// Named means that the column's name suggests dates too. Without that, the guess must not change the column's type.
	Named bool
	// Example shows the conversion of one value.
	Example string
}

// LikelyEpochs returns those of some columns whose values look like Unix timestamps, with their units. It proposes the type
// "date" if all values are at midnight UTC. Otherwise it proposes "datetime", because the day would depend on the time
// zone. The results are guesses, to be used for advice and never for serving.
func (x *Index) LikelyEpochs(columns ...string) map[string]EpochGuess {
	columns = x.withLargeNumbers(columns) // the values of the others need no memory
	numbers := make([][]float64, len(columns))
	x.ScanColumns(columns, func(column int, value []byte) bool {
		text := bytes.TrimSpace(rawjson.Plain(value))
		if isNoTimestamp(text) {
			return true
		}
		number, err := strconv.ParseFloat(string(text), 64)
		if err != nil {
			numbers[column] = nil
			return false
		}
		numbers[column] = append(numbers[column], number)
		return true
	})
	guesses := map[string]EpochGuess{}
	for column, name := range columns {
		if guess, ok := guessEpoch(name, numbers[column]); ok {
			guesses[name] = guess
		}
	}
	return guesses
}

// isNoTimestamp reports whether a text is a missing value or a written date, which a column of timestamps may have too.
func isNoTimestamp(text []byte) bool {
	_, isDate := cell.DateTime(text)
	return cell.IsMissing(text) || (isDate && len(text) >= len(time.DateOnly))
}

// withLargeNumbers leaves out the columns in which no number is large enough for a timestamp, and most columns of text.
func (x *Index) withLargeNumbers(columns []string) (large []string) {
	isLetter := func(c byte) bool { return c > '9' } // as in 2e9
	x.ScanColumns(columns, func(column int, value []byte) bool {
		if len(value) < len("100000000") && !slices.ContainsFunc(value, isLetter) {
			return true
		}
		text := bytes.TrimSpace(rawjson.Plain(value))
		if isNoTimestamp(text) {
			return true
		}
		number, err := strconv.ParseFloat(string(text), 64)
		isLarge := err == nil && math.Abs(number) >= leastSeconds
		if isLarge {
			large = append(large, columns[column])
		}
		return err == nil && !isLarge
	})
	return large
}

// epochSurvey has what the values say about a property that is declared as a date.
type epochSurvey struct {
	// hint is the guess for a property without an epoch whose values are no dates. It is zero if there is none.
	hint EpochGuess
	// These are for a property with an epoch. The import has converted its numbers, so they are converted back.
	numbers []float64
	// outside1970 means that a date lies outside December 1969 and January 1970. offZero means that one differs from
	// 1970-01-01, which is what many exports write for a missing date.
	outside1970, offZero bool
}

// surveyEpochs returns a survey for each property. It reads the features only if one of them needs that.
func (x *Index) surveyEpochs(properties []model.Property) []epochSurvey {
	surveys := make([]epochSurvey, len(properties))
	var converted, misfits []string
	var positions []int // of the converted ones
	for i, p := range properties {
		switch {
		case p.Epoch != "":
			converted = append(converted, p.Name)
			positions = append(positions, i)
		case p.Epoch == "" && datasetinfo.IsTimeType(p.Type) && x.meta.Summary.column(p.Name).misfit(p.Type) != kindNull:
			misfits = append(misfits, p.Name)
		}
	}
	x.ScanColumns(converted, func(column int, value []byte) bool {
		i := positions[column]
		surveys[i].add(value, properties[i].Epoch)
		return x.meta.Dialect >= dialects.EpochWarnings || !surveys[i].outside1970 // only the warnings need all numbers
	})
	hints := x.LikelyEpochs(misfits...)
	for i, p := range properties {
		surveys[i].hint = hints[p.Name]
	}
	return surveys
}

func (s *epochSurvey) add(date []byte, unit string) {
	s.outside1970 = s.outside1970 || (!bytes.HasPrefix(date, []byte(`"1970-01`)) && !bytes.HasPrefix(date, []byte(`"1969-12`)))
	s.offZero = s.offZero || !bytes.HasPrefix(date, []byte(`"1970-01-01`))
	if at, ok := cell.DateTime(rawjson.Plain(date)); ok {
		s.numbers = append(s.numbers, float64(at.UnixMilli())*perSecond(unit)/1000)
	}
}

// isNear1970 reports whether all dates lie where timestamps in seconds end up if they are read as milliseconds.
func (s *epochSurvey) isNear1970() bool { return s.offZero && !s.outside1970 }

// advice suggests an epoch for a property whose values look like Unix timestamps. Otherwise it returns "".
func (s *epochSurvey) advice() string {
	if s.hint.Unit == "" {
		return ""
	}
	return fmt.Sprintf("; its numbers look like %s since 1970, which epoch: %[1]s reads as dates", s.hint.Unit)
}

// doubt returns why guessEpoch would not choose the epoch of a property, or "" if it would. It quotes no value, because
// the row may be hidden.
func (s *epochSurvey) doubt(p model.Property) string {
	numbers := slices.DeleteFunc(s.numbers, isPlaceholder)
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
		tried := 0
		spelled := 0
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
