package pairing

import (
	"bytes"
	"math"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
)

// form is the way in which a value is written. The zero value is free text, or anything else without a form.
type form struct {
	kind formKind
	// separator and yearAt are the pattern of a date. yearAt counts its three fields from 1, and is 0 for a two-digit year.
	separator, yearAt byte
}

type formKind uint8

const (
	listForm formKind = iota + 1
	numberForm
	booleanForm
	dateForm
)

// plural names the values of a kind in messages.
func (k formKind) plural() string {
	return [...]string{listForm: "lists", numberForm: "numbers", booleanForm: "booleans", dateForm: "dates of one pattern"}[k]
}

// formOf returns the form of a JSON value that is not missing, and the magnitude of a number. Quotes make no difference to
// numbers and booleans, because one bad cell turns a whole column of a CSV file into strings.
func formOf(value []byte) (_ form, magnitude float64) {
	if value[0] == '[' {
		return form{kind: listForm}, 0
	}
	text := bytes.TrimSpace(rawjson.Plain(value))
	if bytes.EqualFold(text, []byte("true")) || bytes.EqualFold(text, []byte("false")) {
		return form{kind: booleanForm}, 0
	}
	if len(text) == 0 || strings.IndexByte("+-.0123456789", text[0]) < 0 {
		return form{}, 0
	}
	if date, ok := datePattern(text); ok {
		return date, 0
	}
	if bytes.ContainsAny(text, "_xX") { // Go would read 12_31 and 0x1p3 as numbers
		return form{}, 0
	}
	number, err := strconv.ParseFloat(strings.Replace(string(text), ",", ".", 1), 64)
	if err != nil {
		return form{}, 0
	}
	return form{kind: numberForm}, math.Abs(number)
}

// houseNumber matches 56D, 56-58 and 56/2.
var houseNumber = lazyregexp.New(`^[1-9]\d{0,3}([A-Za-z]|[-/]\d{1,4})$`)

// isHarmlessVariant reports whether a value of another form is one that people rightly put into a column: an ISO date
// among local ones, or a house number among small integers.
func (s *formSurvey) isHarmlessVariant(found form, value []byte) bool {
	const maxHouseNumber = 99_999
	if s.usual.kind == dateForm {
		return found == form{kind: dateForm, separator: '-', yearAt: 1}
	}
	smallIntegers := s.usual.kind == numberForm && !s.hasFractions && s.largest <= maxHouseNumber
	return smallIntegers && houseNumber().Match(bytes.TrimSpace(rawjson.Plain(value)))
}

// datePattern recognizes dates such as 2030-12-31 and 1/2/30. Leading zeros and a time of day are no part of the pattern.
func datePattern(text []byte) (form, bool) {
	date := form{kind: dateForm}
	for field := byte(1); ; field++ {
		digits := 0
		for digits < len(text) && text[digits]-'0' <= 9 {
			digits++
		}
		text = text[digits:]
		switch {
		case digits == 4 && field != 2 && date.yearAt == 0:
			date.yearAt = field
		case digits == 0 || digits > 2:
			return form{}, false
		}
		if field == 3 {
			return date, len(text) == 0 || text[0] == 'T' || text[0] == ' '
		}
		if len(text) == 0 || strings.IndexByte("-/.", text[0]) < 0 || (field == 2 && text[0] != date.separator) {
			return form{}, false
		}
		date.separator = text[0]
		text = text[1:]
	}
}
