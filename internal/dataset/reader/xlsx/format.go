package xlsx

import (
	"archive/zip"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/honua-io/honua-gitops/internal/dataset/reader/cell"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/csvfile"
	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
)

// numberFormat is what the format of a cell says about the meaning of its number. How the number is displayed, such as its
// rounding, currency or percent sign, changes no value.
type numberFormat struct {
	hasDate, hasTime bool
	// isDuration means that the hours go on beyond 24, as in [h]:mm.
	isDuration bool
	// code is set if the format pads with zeros, as 00000 does for a postcode. It has the format's literal text, and
	// zeroDigit or optionalDigit for each placeholder.
	code []rune
}

const (
	zeroDigit     rune = -1
	optionalDigit rune = -2
)

// readFormats returns the number format of each style.
func readFormats(part *zip.File) ([]numberFormat, error) {
	var styles struct {
		Formats []struct {
			ID   int    `xml:"numFmtId,attr"`
			Code string `xml:"formatCode,attr"`
		} `xml:"numFmts>numFmt"`
		Cells []struct {
			Format int `xml:"numFmtId,attr"`
		} `xml:"cellXfs>xf"`
	}
	if err := decodePart(part, &styles); err != nil {
		return nil, err
	}
	custom := map[int]numberFormat{}
	for _, f := range styles.Formats {
		custom[f.ID] = parseFormat(f.Code)
	}
	formats := make([]numberFormat, len(styles.Cells))
	for i, style := range styles.Cells {
		format, isCustom := custom[style.Format]
		if !isCustom {
			format = builtInFormat(style.Format)
		}
		formats[i] = format
	}
	return formats, nil
}

// builtInFormat returns a format that a workbook names only by its number (ECMA-376, part 1, 18.8.30). Those from 27 on
// belong to East Asian and Thai versions of Excel.
func builtInFormat(id int) numberFormat {
	within := func(low, high int) bool { return id >= low && id <= high }
	switch {
	case id == 46, id == 79:
		return numberFormat{hasTime: true, isDuration: true}
	case id == 22, id == 77:
		return numberFormat{hasDate: true, hasTime: true}
	case within(18, 21), within(32, 33), within(45, 47), within(75, 80):
		return numberFormat{hasTime: true}
	case within(14, 17), within(27, 36), within(50, 58), within(71, 74), id == 81:
		return numberFormat{hasDate: true}
	}
	return numberFormat{}
}

// formatToken matches one token of a format: a literal in quotes or after a backslash, a space as wide as a character, a
// fill, a colour or locale in brackets, a word, or one character.
var formatToken = lazyregexp.New(`(?is)"[^"]*"|[\\_*].|\[[^\]]*\]|general|am/pm|e[+-]|.`)

// parseFormat reads the first section of a format, which is that for positive numbers.
func parseFormat(format string) (f numberFormat) {
	var code []rune
	zeros := 0
	isQuantity := false
	hasMonthOrMinute := false
	for _, token := range formatToken().FindAllString(format, -1) {
		if token == ";" {
			break
		}
		lower := strings.ToLower(token)
		switch {
		case token[0] == '"', token[0] == '\\':
			code = append(code, []rune(strings.Trim(strings.TrimPrefix(token, `\`), `"`))...)
		case token[0] == '[':
			f.isDuration = f.isDuration || (len(token) > 2 && strings.Trim(lower, "[]hms") == "")
		case token[0] == '_', token[0] == '*':
		case lower == "y", lower == "d", lower == "e": // e is the year of an era
			f.hasDate = true
		case lower == "h", lower == "s":
			f.hasTime = true
		case lower == "m":
			hasMonthOrMinute = true
		case token == "0":
			zeros++
			code = append(code, zeroDigit)
		case token == "#":
			code = append(code, optionalDigit)
		case len(token) > 1 && token[0] < utf8.RuneSelf, strings.ContainsAny(token, ".,%/?@"):
			isQuantity = true
		default:
			code = append(code, []rune(token)...)
		}
	}
	f.hasTime = f.hasTime || f.isDuration
	f.hasDate = f.hasDate || (hasMonthOrMinute && !f.hasTime)
	if zeros > 1 && !isQuantity && !f.hasDate && !f.hasTime {
		f.code = code
	}
	return f
}

// appendNumber adds the number of a cell as the text that a CSV file would have, and returns the type of that text.
func (f *numberFormat) appendNumber(out []byte, v float64, from1904 bool) ([]byte, csvfile.CellType) {
	const day = 24 * 60 * 60 * 1000
	const lastSerial = 2_958_465 // 9999-12-31
	isTime := (f.hasDate || f.hasTime) && math.Abs(v) <= lastSerial
	milliseconds := int64(math.Round(v * day)) // Excel knows nothing finer
	switch {
	case isTime && v >= 0 && !f.hasDate && (f.isDuration || v < 1):
		return appendClock(out, milliseconds), csvfile.TextCell
	case isTime && !f.isDuration:
		out = appendDay(out, int(math.Floor(float64(milliseconds)/day)), from1904)
		if clock := (milliseconds%day + day) % day; clock != 0 || f.hasTime {
			out = appendClock(append(out, 'T'), clock)
		}
		return out, csvfile.UntypedCell
	case f.code != nil && v >= 0 && v == math.Trunc(v):
		return f.appendCode(out, v), csvfile.TextCell
	}
	return cell.AppendFloat(out, v), csvfile.NumberCell
}

// appendDay adds the date with a serial number.
func appendDay(out []byte, serial int, from1904 bool) []byte {
	// Like Lotus 1-2-3, Excel takes 1900 for a leap year. These two days do not exist, so their column has strings.
	const missingLeapDay = 60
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
func (f *numberFormat) appendCode(out []byte, v float64) []byte {
	digits := strconv.FormatFloat(v, 'f', 0, 64)
	left := 0 // placeholders
	for _, r := range f.code {
		if r < 0 {
			left++
		}
	}
	for _, r := range f.code {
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
