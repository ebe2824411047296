package xlsx

import (
	"cmp"
	"strings"
	"unicode/utf8"

	"github.com/honua-io/honua-gitops/internal/dataset/reader/csvfile"
)

// This file reads cells before dialects.ShownValues, so that stored versions are served as they were.

// readStoredValue is readValue for a stored version.
func (r *rowParser) readStoredValue(c cellHeader) ([]byte, csvfile.CellType) {
	e := r.elements
	begin := len(r.text)
	var hasFormula, hasValue bool
	for depth := e.depth; e.within(depth); {
		switch {
		case e.is("f"):
			hasFormula = true
		case e.is("is"):
			r.text = appendRichText(r.text, e)
			hasValue = true
		case e.is("v") && c.kind == textValue: // a formula may give an empty text
			r.text = finishText(e.appendText(r.text), begin, e)
			hasValue = true
		case e.is("v"):
			r.text = e.appendText(r.text)
			hasValue = len(r.text) > begin
		default:
			continue
		}
		r.width = c.column + 1
	}
	if hasFormula && !hasValue {
		r.row.uncalculated = cmp.Or(r.row.uncalculated, c.column+1)
	}
	if !hasValue {
		return nil, csvfile.UntypedCell
	}
	return r.convert(c, begin)
}

// appendStored is appendShown for a stored version.
func (f cellFormat) appendStored(out []byte, v float64, from1904 bool) ([]byte, csvfile.CellType) {
	out, kind := f.sectionFor(v).appendNumber(out, v, from1904)
	return out, kind & (csvfile.TextCell | csvfile.NumberCell)
}

// parseStoredFormat reads the first section of a format, which is that for positive numbers.
func parseStoredFormat(format string) (f section) {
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
