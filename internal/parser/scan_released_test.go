package parser

import (
	"fmt"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"
)

// This file has the scanner with which the releases up to 0.13.0 read configuration. It shares no grammar with jsontext,
// and is the oracle for what stored versions mean, so do not change what it accepts.

// releasedScanner turns bytes into a tape of nodes.
type releasedScanner struct {
	comments   bool // the dialect allows comments; complete ones were removed before
	content    []byte
	pos        int
	depth      int
	nodes      []node
	duplicates []int32
}

// releasedScan reads content, which must be valid UTF-8, as one strict JSON value.
func releasedScan(content []byte, comments bool) (*releasedScanner, *syntaxError) {
	s := &releasedScanner{content: content, comments: comments, nodes: make([]node, 0, estimate(content))}
	s.space()
	if s.pos == len(content) {
		return nil, s.fail(0, "the file is empty")
	}
	if err := s.value(); err != nil {
		return nil, err
	}
	s.space()
	if s.pos < len(content) {
		return nil, s.unexpected("nothing after the end of the value")
	}
	return s, nil
}

func (s *releasedScanner) value() *syntaxError {
	if s.pos == len(s.content) {
		return s.fail(s.pos, "the file ends where a value should be")
	}
	if len(s.nodes) >= maxValues {
		return s.fail(s.pos, fmt.Sprintf("more than %d values in one file", maxValues))
	}
	c := s.content[s.pos]
	switch {
	case c == '{':
		return s.container(kindObject, '}', s.member)
	case c == '[':
		return s.container(kindArray, ']', s.value)
	case c == '"':
		return s.string()
	case c == '-' || isDigit(c):
		return s.number()
	case s.word("true"), s.word("false"):
		return s.leaf(kindBoolean, s.wordEnd())
	case s.word("null"):
		return s.leaf(kindNull, s.wordEnd())
	default:
		return s.unexpected("a value")
	}
}

// container reads the items between the opening character at pos and the closing one.
func (s *releasedScanner) container(k kind, closing byte, item func() *syntaxError) *syntaxError {
	s.depth++
	if s.depth > maxDepth {
		return s.fail(s.pos, fmt.Sprintf("nested deeper than %d levels", maxDepth))
	}
	self := s.push(k, s.pos, s.pos)
	s.pos++
	s.space()
	for first := true; ; first = false {
		if first && s.at(closing) {
			break
		}
		if err := item(); err != nil {
			return err
		}
		s.space()
		if s.at(closing) {
			break
		}
		if err := s.comma(k, closing); err != nil {
			return err
		}
	}
	s.pos++
	s.depth--
	s.nodes[self].end = int32(s.pos)
	s.nodes[self].next = int32(len(s.nodes))
	if k == kindObject {
		tape := scanner{content: s.content, nodes: s.nodes}
		tape.findDuplicates(self)
		s.duplicates = append(s.duplicates, tape.duplicates...)
	}
	return nil
}

// comma reads the comma between two items; a closing character must not follow it.
func (s *releasedScanner) comma(k kind, closing byte) *syntaxError {
	if !s.at(',') {
		if s.pos == len(s.content) {
			return s.fail(s.pos, fmt.Sprintf("the file ends inside %s: %q is missing", k, closing))
		}
		return s.unexpected(fmt.Sprintf("',' or %q after a value", closing))
	}
	comma := s.pos
	s.pos++
	s.space()
	if s.at(closing) {
		return s.fail(comma, fmt.Sprintf("a trailing comma before %q is not allowed", closing))
	}
	return nil
}

func (s *releasedScanner) member() *syntaxError {
	if !s.at('"') {
		if s.pos == len(s.content) {
			return s.fail(s.pos, "the file ends inside an object")
		}
		return s.unexpected("a property name in double quotes")
	}
	if err := s.string(); err != nil {
		return err
	}
	s.space()
	if !s.at(':') {
		return s.unexpected("':' after a property name")
	}
	s.pos++
	s.space()
	return s.value()
}

func (s *releasedScanner) push(k kind, start, end int) int32 {
	self := int32(len(s.nodes))
	s.nodes = append(s.nodes, node{start: int32(start), end: int32(end), next: self + 1, kind: k})
	return self
}

func (s *releasedScanner) leaf(k kind, end int) *syntaxError {
	s.push(k, s.pos, end)
	s.pos = end
	return nil
}

func (s *releasedScanner) space() {
	for s.pos < len(s.content) {
		switch s.content[s.pos] {
		case ' ', '\n', '\r', '\t':
			s.pos++
		default:
			return
		}
	}
}

func (s *releasedScanner) at(c byte) bool { return s.pos < len(s.content) && s.content[s.pos] == c }

// word reports whether the letters at pos are exactly w.
func (s *releasedScanner) word(w string) bool { return string(s.content[s.pos:s.wordEnd()]) == w }

func (s *releasedScanner) wordEnd() int {
	end := s.pos
	for end < len(s.content) && (isLetter(s.content[end]) || isDigit(s.content[end])) {
		end++
	}
	return end
}

func (s *releasedScanner) fail(offset int, message string) *syntaxError {
	return &syntaxError{offset: offset, message: message}
}

// unexpected returns an error that names the text at pos and what was wanted instead.
func (s *releasedScanner) unexpected(wanted string) *syntaxError {
	if s.pos == len(s.content) {
		return s.fail(s.pos, "expected "+wanted+", but the file ends")
	}
	found, _ := utf8.DecodeRune(s.content[s.pos:])
	hint := ""
	switch found {
	case '/', '#':
		switch {
		case !s.comments:
			hint = "; comments are not allowed"
		case found == '/':
			hint = "; a comment must end with */"
		default:
			hint = "; comments begin with //"
		}
	case '\'':
		hint = "; strings need double quotes"
	}
	return s.fail(s.pos, fmt.Sprintf("expected %s, found %q%s", wanted, found, hint))
}

// string reads the string whose opening quote stands at pos.
func (s *releasedScanner) string() *syntaxError {
	escaped := false
	for i := s.pos + 1; i < len(s.content); i++ {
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
func (s *releasedScanner) number() *syntaxError {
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
func (s *releasedScanner) digits(i int) int {
	for i < len(s.content) && isDigit(s.content[i]) {
		i++
	}
	return i
}
