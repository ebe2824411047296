package cql

import (
	"encoding/binary"
	"math"
	"math/big"
)

// Key converts a property's value, as Feature returns it, into a key for CompareSortValues. It returns nil for null and for a
// value that does not fit the property's type.
func Key(value any, propertyType string) any { return keyOf(value, propertyType) }

// CompareSortValues compares the keys of two features in the same way as filters do. Null comes last in both directions.
func CompareSortValues(a, b any, descending bool) int {
	switch {
	case a == nil && b == nil:
		return 0
	case a == nil:
		return 1
	case b == nil:
		return -1
	}
	order, _ := compare(a, b) // keys of one property are comparable
	if descending {
		return -order
	}
	return order
}

// KeyType returns one type for all property types that have the same keys.
func KeyType(propertyType string) string {
	switch propertyType {
	case "integer", "number":
		return "number"
	case "boolean", "date", "datetime", "uuid":
		return propertyType
	}
	return "string"
}

// AbbreviatedBytes is how many bytes of a string its abbreviation has.
const AbbreviatedBytes = 7

// Abbreviate returns a number that sorts like a key, as far as 64 bits allow: a smaller number means a smaller key. If two
// keys have the same number and both are exact, they are equal. The key must not be nil. The number is neither 0 nor
// math.MaxUint64, so callers can use those for null.
func Abbreviate(key any) (abbreviation uint64, exact bool) {
	const sign = 1 << 63
	switch k := key.(type) {
	case string:
		var first [8]byte // the last byte is for the length, up to eight
		copy(first[:AbbreviatedBytes], k)
		first[AbbreviatedBytes] = byte(1 + min(len(k), len(first)))
		return binary.BigEndian.Uint64(first[:]), len(k) < len(first)
	case moment:
		return uint64(k) ^ sign, true
	case bool:
		if k {
			return 2, true
		}
		return 1, true
	}
	number, exact := nearestFloat(key)
	if math.Signbit(number) {
		return ^math.Float64bits(number), exact
	}
	return math.Float64bits(number) | sign, exact
}

// Remainder returns a key that orders keys with equal, inexact abbreviations. For a string, that is what follows its first
// skip bytes, which the strings must have in common. For a number, it is the error of rounding it to a float64.
func Remainder(key any, skip int) any {
	if text, isText := key.(string); isText {
		return text[skip:]
	}
	rounded, _ := nearestFloat(key)
	rest, _ := exactly(key)
	rest.Sub(rest, new(big.Rat).SetFloat64(rounded))
	if number, exact := rest.Float64(); exact {
		return number
	}
	return decimal(rest.RatString())
}

// nearestFloat rounds the key of a number.
func nearestFloat(key any) (number float64, exact bool) {
	switch k := key.(type) {
	case int64:
		return float64(k), -(1<<53) <= k && k <= 1<<53
	case float64:
		return k, true
	}
	value, _ := exactly(key)
	number, _ = value.Float64()
	return number, false
}
