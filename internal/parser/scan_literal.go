package parser

import (
	"encoding/binary"
	"math/bits"
	"strconv"
	"unicode/utf16"
)

// string reads the string whose opening quote stands at pos.
func (s *scanner) string() *syntaxError {
	escaped := false
	for i := plainEnd(s.content, s.pos+1); i < len(s.content); i = plainEnd(s.content, i+1) {
		c := s.content[i]
		switch {
		case c == '"':
			self := s.push(kindString, s.pos, i+1)
			s.nodes[self].escaped = escaped
			s.pos = i + 1
			return nil
		case c == '\\':
			length, message := escape(s.content[i:])
			if message != "" {
				return s.fail(i, message)
			}
			escaped = true
			i += length - 1
		case c == '\n' || c == '\r':
			return s.fail(i, `a string must end on its line (write \n for a line break)`)
		case c < 0x20:
			return s.fail(i, "a string holds an unescaped control character")
		}
	}
	return s.fail(s.pos, "a string is not closed before the end of the file")
}

// plainEnd returns the offset of the first quote, backslash or control character from an offset on, or the length.
func plainEnd(content []byte, i int) int {
	const (
		ones     = 0x0101010101010101
		highBits = 0x8080808080808080
	)
	for ; i+8 <= len(content); i += 8 {
		// Subtracting n from each byte sets the high bit of the first ASCII byte that is less than n.
		word := binary.LittleEndian.Uint64(content[i:])
		quotes := (word ^ ('"' * ones)) - ones
		backslashes := (word ^ ('\\' * ones)) - ones
		controls := word - ' '*ones
		if found := (quotes | backslashes | controls) &^ word & highBits; found != 0 {
			return i + bits.TrailingZeros64(found)/8
		}
	}
	for i < len(content) && content[i] >= ' ' && content[i] != '"' && content[i] != '\\' {
		i++
	}
	return i
}

// escape returns the length of the escape sequence that b begins with, or what is wrong with it. Halves of surrogate
// pairs are refused: they would silently become another character.
func escape(b []byte) (int, string) {
	if len(b) < 2 {
		return 0, "the file ends inside an escape sequence"
	}
	switch b[1] {
	case '"', '\\', '/', 'b', 'f', 'n', 'r', 't':
		return 2, ""
	case 'u':
	default:
		return 0, "an unknown escape sequence in a string"
	}
	high, ok := hexUnit(b)
	if !ok {
		return 0, `\u must be followed by four hexadecimal digits`
	}
	if !utf16.IsSurrogate(high) {
		return 6, ""
	}
	low, ok := hexUnit(b[6:])
	if !ok || utf16.DecodeRune(high, low) == '\uFFFD' {
		return 0, "half of a surrogate pair in a string"
	}
	return 12, ""
}

// hexUnit reads \uXXXX.
func hexUnit(b []byte) (rune, bool) {
	if len(b) < 6 || b[0] != '\\' || b[1] != 'u' {
		return 0, false
	}
	unit, err := strconv.ParseUint(string(b[2:6]), 16, 16)
	return rune(unit), err == nil
}

// number reads the number that begins at pos: an optional minus, digits without a leading zero, fraction, exponent.
func (s *scanner) number() *syntaxError {
	i := s.pos
	if s.content[i] == '-' {
		i++
	}
	whole := s.digits(i)
	if whole == i {
		return s.fail(s.pos, "a number has no digits")
	}
	if s.content[i] == '0' && whole > i+1 {
		return s.fail(s.pos, "a number must not begin with 0")
	}
	i = whole
	if i < len(s.content) && s.content[i] == '.' {
		fraction := s.digits(i + 1)
		if fraction == i+1 {
			return s.fail(s.pos, "a number needs digits after its decimal point")
		}
		i = fraction
	}
	if i < len(s.content) && s.content[i]|0x20 == 'e' {
		i++
		if i < len(s.content) && (s.content[i] == '+' || s.content[i] == '-') {
			i++
		}
		exponent := s.digits(i)
		if exponent == i {
			return s.fail(s.pos, "a number needs digits in its exponent")
		}
		i = exponent
	}
	return s.leaf(kindNumber, i)
}

// digits returns the end of the run of digits at i.
func (s *scanner) digits(i int) int {
	for i < len(s.content) && isDigit(s.content[i]) {
		i++
	}
	return i
}
