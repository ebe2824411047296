package cql

import (
	"cmp"
	"encoding/json"
	"math"
	"math/big"
	"strconv"
	"strings"
)

// ParseNumber reads a number of JSON, SQL or a request. It returns an int64, or a float64 if that has the same value when
// it is written again, and otherwise the text as a json.Number. Parcel numbers with 20 digits therefore stay different
// from each other. It returns false for a text that is no number, and for a number beyond the range of a float64.
func ParseNumber(text string) (any, bool) {
	if !strings.Contains(text, ".") { // a failed ParseInt allocates its error
		if whole, err := strconv.ParseInt(text, 10, 64); err == nil {
			return whole, true
		}
	}
	number, err := strconv.ParseFloat(text, 64)
	if err != nil || math.IsNaN(number) || math.IsInf(number, 0) || strings.ContainsAny(text, "xXpP_") {
		return nil, false
	}
	const exact = 15 // a float64 keeps all texts with so many digits apart
	if number == 0 || len(text) <= exact || written(number).Cmp(rational(text)) == 0 {
		return number, true
	}
	return json.Number(text), true
}

// decimal is the comparison key of a number that fits neither an int64 nor a float64 exactly. It holds the number as a
// reduced fraction, so equal numbers are equal strings however they were written.
type decimal string

// decimalKey returns the comparison key of a number that is given as a string of digits, or nil if it is malformed.
func decimalKey(text json.Number) any {
	value, ok := ParseNumber(text.String())
	if long, isLong := value.(json.Number); isLong {
		exact := rational(long.String())
		if exact.IsInt() && exact.Num().IsInt64() { // such as 9007199254740993.0
			return exact.Num().Int64()
		}
		return decimal(exact.RatString())
	}
	if !ok {
		return nil
	}
	return keyOf(value, "number")
}

// rational returns the exact value of a number that ParseNumber accepts.
func rational(text string) *big.Rat {
	value, ok := new(big.Rat).SetString(text)
	if !ok {
		return new(big.Rat) // not reached: the text is a number
	}
	return value
}

// written returns the value of a float64 as people and JSON write it: 0.1 is a tenth.
func written(number float64) *big.Rat { return rational(strconv.FormatFloat(number, 'e', -1, 64)) }

// exactly returns the value of a key, or false if it is no number.
func exactly(key any) (*big.Rat, bool) {
	switch k := key.(type) {
	case int64:
		return new(big.Rat).SetInt64(k), true
	case float64:
		return written(k), true
	case decimal:
		return rational(string(k)), true
	}
	return nil, false
}

// compareNumbers returns the order of two keys, or false if one of them is no number.
func compareNumbers(a, b any) (int, bool) {
	switch a := a.(type) {
	case int64:
		switch b := b.(type) {
		case int64:
			return cmp.Compare(a, b), true
		case float64:
			return compareMixed(a, b), true
		}
	case float64:
		switch b := b.(type) {
		case int64:
			return -compareMixed(b, a), true
		case float64:
			return cmp.Compare(a, b), true
		}
	}
	left, leftOK := exactly(a)
	right, rightOK := exactly(b)
	if !leftOK || !rightOK {
		return 0, false
	}
	return left.Cmp(right), true
}

// compareMixed compares a whole number with one that has a fraction or is outside the range of an int64. It rounds
// neither of them.
func compareMixed(whole int64, other float64) int {
	switch {
	case other >= 1<<63:
		return -1
	case other < -(1 << 63):
		return 1
	case whole <= int64(math.Floor(other)):
		return -1
	}
	return 1
}
