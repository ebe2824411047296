package xlsx

import (
	"archive/zip"
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"
	"unicode/utf8"

	"github.com/honua-io/honua-gitops/internal/dataset/reader/cell"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/csvfile"
)

// cellFormat is what the format of a cell says about the meaning of its number. How the number is displayed, such as its
// rounding, currency or percent sign, changes no value. The zero value is the format General.
type cellFormat struct {
	// sections are tried in their order.
	sections []section
	// showsFractions means that the numbers are no integers, even if one happens to be.
	showsFractions bool
	// textMask is nil if texts are shown.
	textMask *mask
}

// section is the part of a format for some numbers, such as the negative ones.
type section struct {
	// applies is nil if it takes all numbers that are left.
	applies          func(float64) bool
	hasDate, hasTime bool
	// isDuration means that the hours go on beyond 24, as in [h]:mm.
	isDuration bool
	// code is set if the section pads with zeros or separates digits, as 00000 does for a postcode. It has the literal
	// text, and zeroDigit or optionalDigit for each placeholder.
	code []rune
	// hemisphere is the letter N, S, E or W if the section shows one, or 0.
	hemisphere byte
	// mask is nil if the section shows the number.
	mask *mask
}

const (
	zeroDigit     rune = -1
	optionalDigit rune = -2
)

// readFormats reads the number formats of the styles, and those of the conditional formats.
func (v *values) readFormats(part *zip.File, r rules) error {
	var styles struct {
		Formats []struct {
			ID   int    `xml:"numFmtId,attr"`
			Code string `xml:"formatCode,attr"`
		} `xml:"numFmts>numFmt"`
		Cells []struct {
			Format int `xml:"numFmtId,attr"`
		} `xml:"cellXfs>xf"`
		Conditional []struct {
			Format struct {
				Code string `xml:"formatCode,attr"`
			} `xml:"numFmt"`
		} `xml:"dxfs>dxf"`
	}
	if err := decodePart(part, r, &styles); err != nil {
		return err
	}
	custom := map[int]cellFormat{}
	for _, f := range styles.Formats {
		switch {
		case r.isBounded() && len(f.Code) > maxFormatBytes:
			return limitError(fmt.Sprintf("a number format is longer than its limit of %d bytes; delete it", maxFormatBytes))
		case r.showsValues():
			custom[f.ID] = parseFormat(f.Code)
		default:
			custom[f.ID] = cellFormat{sections: []section{parseStoredFormat(f.Code)}}
		}
	}
	v.formats = make([]cellFormat, len(styles.Cells))
	for i, style := range styles.Cells {
		format, isKnown := custom[style.Format]
		if !isKnown {
			format = builtInFormat(style.Format)
			custom[style.Format] = format
		}
		v.formats[i] = format
	}
	v.conditionalMasks = map[int]bool{}
	for i, style := range styles.Conditional {
		if code := style.Format.Code; r.showsValues() && (len(code) > maxFormatBytes || parseFormat(code).hasMask()) {
			v.conditionalMasks[i] = true
		}
	}
	return nil
}

// builtInFormat returns a format that a workbook names only by its number (ECMA-376, part 1, 18.8.30). Those from 27 on
// belong to East Asian and Thai versions of Excel.
func builtInFormat(id int) cellFormat {
	withFractions := []int{2, 4, 7, 8, 9, 10, 11, 12, 13, 39, 40, 43, 44, 48, 60, 62, 67, 68, 69, 70}
	return cellFormat{sections: []section{builtInSection(id)}, showsFractions: slices.Contains(withFractions, id)}
}

func builtInSection(id int) section {
	within := func(low, high int) bool { return id >= low && id <= high }
	switch {
	case id == 46, id == 79:
		return section{hasTime: true, isDuration: true}
	case id == 22, id == 77:
		return section{hasDate: true, hasTime: true}
	case within(18, 21), within(32, 33), within(45, 47), within(75, 80):
		return section{hasTime: true}
	case within(14, 17), within(27, 36), within(50, 58), within(71, 74), id == 81:
		return section{hasDate: true}
	}
	return section{}
}

// general is the section that shows a number as it is. It is never modified.
var general section

// sectionFor returns the section that shows a number.
func (f cellFormat) sectionFor(v float64) *section {
	for i := range f.sections {
		if s := &f.sections[i]; s.applies == nil || s.applies(v) {
			return s
		}
	}
	return &general
}

// appendShown adds the number of a cell as the text that a CSV file would have, and returns the type of that text.
func (f cellFormat) appendShown(out []byte, v float64, from1904 bool) ([]byte, csvfile.CellType) {
	s := f.sectionFor(v)
	if !s.hasDate && !s.hasTime {
		out, kind := s.appendRounded(out, v)
		if kind.Has(csvfile.NumberCell) && f.showsFractions {
			kind |= csvfile.DecimalCell
		}
		isWestOrSouth := s.hemisphere == 'W' || s.hemisphere == 'S'
		isEastOrNorth := s.hemisphere == 'E' || s.hemisphere == 'N'
		// A section for negative numbers shows no minus sign.
		if (v > 0 && isWestOrSouth) || (v < 0 && isEastOrNorth && s != &f.sections[0]) {
			kind |= csvfile.ReversedCell
		}
		return out, kind
	}
	// A time of day has no date, even if its format has one. One that is typed as 24:00 or later is shown without the days.
	hasOnlyTime := v > 0 && v < 1 && !from1904
	isPastMidnight := !s.hasDate && v >= 0 && v < missingLeapDay
	if !s.isDuration && (hasOnlyTime || isPastMidnight) {
		return appendClock(out, millisecondsOf(v)%millisecondsPerDay), csvfile.TextCell
	}
	return s.appendNumber(out, v, from1904)
}

// appendRounded adds a number that is no date or time, with the 15 digits that Excel shows, so that 0.07*100 is 7. An integer
// keeps all digits: a program may have written an id.
func (s *section) appendRounded(out []byte, v float64) ([]byte, csvfile.CellType) {
	const shownDigits = 15
	if v == math.Trunc(v) {
		return s.appendNumber(out, v, false)
	}
	begin := len(out)
	out = strconv.AppendFloat(out, v, 'g', shownDigits, 64)
	if s.code == nil && !slices.Contains(out[begin:], 'e') { // this is how nearly all numbers end up, so it is not formatted twice
		return out, csvfile.NumberCell
	}
	rounded, _ := strconv.ParseFloat(string(out[begin:]), 64) // it is a number
	return s.appendNumber(out[:begin], rounded, false)
}

const (
	millisecondsPerDay = 24 * 60 * 60 * 1000
	// Like Lotus 1-2-3, Excel takes 1900 for a leap year.
	missingLeapDay = 60
)

// millisecondsOf converts a number of days. Excel knows nothing finer.
func millisecondsOf(days float64) int64 { return int64(math.Round(days * millisecondsPerDay)) }

// appendNumber is the part of appendShown that all dialects share.
func (s *section) appendNumber(out []byte, v float64, from1904 bool) ([]byte, csvfile.CellType) {
	const day = millisecondsPerDay
	const lastSerial = 2_958_465 // 9999-12-31
	isTime := (s.hasDate || s.hasTime) && math.Abs(v) <= lastSerial
	milliseconds := millisecondsOf(v)
	switch {
	case isTime && v >= 0 && !s.hasDate && (s.isDuration || v < 1):
		return appendClock(out, milliseconds), csvfile.TextCell
	case isTime && !s.isDuration:
		serial := int(math.Floor(float64(milliseconds) / day))
		out, kind := s.appendTimeOfDay(appendDay(out, serial, from1904), (milliseconds%day+day)%day)
		if !from1904 && (serial == 0 || serial == missingLeapDay) { // a formula that refers to an empty cell gives 0
			kind = csvfile.ErrorCell
		}
		return out, kind
	case s.code != nil && v >= 0 && v == math.Trunc(v):
		return s.appendCode(out, v), csvfile.TextCell | csvfile.CodeCell
	}
	return cell.AppendFloat(out, v), csvfile.NumberCell
}

// appendTimeOfDay completes a date.
func (s *section) appendTimeOfDay(out []byte, milliseconds int64) ([]byte, csvfile.CellType) {
	if milliseconds != 0 || s.hasTime {
		out = appendClock(append(out, 'T'), milliseconds)
	}
	if !s.hasTime {
		return out, csvfile.DayCell
	}
	return out, csvfile.UntypedCell
}

// appendDay adds the date with a serial number.
func appendDay(out []byte, serial int, from1904 bool) []byte {
	switch {
	case from1904:
		serial += 1462
	case serial == 0:
		return append(out, "1900-01-00"...)
	case serial == missingLeapDay:
		return append(out, "1900-02-29"...)
	case serial > 0 && serial < missingLeapDay:
		serial++
	}
	return time.Date(1899, time.December, 30+serial, 0, 0, 0, 0, time.UTC).AppendFormat(out, time.DateOnly)
}

// appendClock adds a time of day, or a duration of any number of hours.
func appendClock(out []byte, milliseconds int64) []byte {
	const hour = 60 * 60 * 1000
	out = fmt.Appendf(out, "%02d", milliseconds/hour)
	return time.UnixMilli(milliseconds%hour).UTC().AppendFormat(out, ":04:05.999")
}

// appendCode fills the placeholders from the right, as Excel does. The first one takes all digits that are left.
func (s *section) appendCode(out []byte, v float64) []byte {
	digits := strconv.FormatFloat(v, 'f', 0, 64)
	left := 0 // placeholders
	for _, r := range s.code {
		if r < 0 {
			left++
		}
	}
	for _, r := range s.code {
		if r >= 0 {
			out = utf8.AppendRune(out, r)
			continue
		}
		left--
		taken := max(0, len(digits)-left)
		out = append(out, digits[:taken]...)
		digits = digits[taken:]
		if taken == 0 && r == zeroDigit {
			out = append(out, '0')
		}
	}
	return out
}
