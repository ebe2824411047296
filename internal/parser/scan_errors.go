package parser

import (
	"bytes"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"strconv"
	"unicode/utf8"
)

// The decoder decides what is JSON. Its errors are worded for programmers, and may change with each release of Go, so
// this file words them for the person who wrote the file.

// syntaxError describes the first place at which a text is not strict JSON.
type syntaxError struct {
	offset  int
	message string
}

func tooManyValues(offset int) *syntaxError {
	return &syntaxError{offset, fmt.Sprintf("more than %d values in one file", maxValues)}
}

// explain describes the mistake that follows the last token. cause is the decoder's error, or nil after the outermost
// value.
func (s *scanner) explain(cause error) *syntaxError {
	at := s.skipSpace(s.pos)
	if len(s.nodes) == 0 {
		if at == len(s.content) {
			return &syntaxError{0, "the file is empty"}
		}
		return s.explainValue(at, cause)
	}
	// The decoder accepts the beginning of 007 and of nullable as a token.
	last := s.nodes[len(s.nodes)-1]
	next := s.byteAt(int(last.end))
	isWord := last.kind == kindNull || last.kind == kindBoolean
	switch {
	case last.kind == kindNumber && isDigit(next):
		return &syntaxError{int(last.start), "a number must not begin with 0"}
	case isWord && (isLetter(next) || isDigit(next)):
		return s.unexpected(int(last.start), "a value")
	case len(s.open) == 0:
		return s.unexpected(at, "nothing after the end of the value")
	case !s.awaitsMemberValue():
		return s.explainItem(at, cause)
	case s.byteAt(at) != ':':
		return s.unexpected(at, "':' after a property name")
	default:
		return s.explainValue(s.skipSpace(at+1), cause)
	}
}

// explainItem describes a mistake in the next element of a list or the next key of an object, or in the comma before it.
func (s *scanner) explainItem(at int, cause error) *syntaxError {
	self := s.open[len(s.open)-1]
	container := s.nodes[self].kind
	closing := byte(']')
	if container == kindObject {
		closing = '}'
	}
	isFirst := int(self) == len(s.nodes)-1
	if !isFirst {
		comma := at
		at = s.skipSpace(comma + 1)
		switch {
		case comma == len(s.content):
			return &syntaxError{comma, fmt.Sprintf("the file ends inside %s: %q is missing", container, closing)}
		case s.content[comma] != ',':
			return s.unexpected(comma, fmt.Sprintf("',' or %q after a value", closing))
		case s.byteAt(at) == closing:
			return &syntaxError{comma, fmt.Sprintf("a trailing comma before %q is not allowed", closing)}
		}
	}
	switch {
	case container == kindArray:
		return s.explainValue(at, cause)
	case at == len(s.content):
		return &syntaxError{at, "the file ends inside an object"}
	case s.content[at] != '"':
		return s.unexpected(at, "a property name in double quotes")
	default:
		return s.explainString(at, cause)
	}
}

func (s *scanner) explainValue(at int, cause error) *syntaxError {
	switch {
	case at == len(s.content):
		return &syntaxError{at, "the file ends where a value should be"}
	case len(s.nodes) >= maxValues:
		return tooManyValues(at)
	case s.content[at] == '"':
		return s.explainString(at, cause)
	case s.content[at] == '-' || isDigit(s.content[at]):
		return &syntaxError{at, explainNumber(s.content[at:])}
	default:
		return s.unexpected(at, "a value")
	}
}

// explainString describes the character at which the decoder has stopped in the string that begins at start.
func (s *scanner) explainString(start int, cause error) *syntaxError {
	at := len(s.content)
	if located, ok := errors.AsType[*jsontext.SyntacticError](cause); ok {
		at = int(located.ByteOffset)
	}
	switch {
	case at >= len(s.content):
		return &syntaxError{start, "a string is not closed before the end of the file"}
	case s.content[at] == '\\':
		return &syntaxError{at, explainEscape(s.content[at:])}
	case s.content[at] == '\n' || s.content[at] == '\r':
		return &syntaxError{at, `a string must end on its line (write \n for a line break)`}
	default:
		return &syntaxError{at, "a string holds an unescaped control character"}
	}
}

// explainEscape describes the invalid escape sequence with which text begins.
func explainEscape(text []byte) string {
	const length = len(`\u0000`)
	if len(text) == 1 {
		return "the file ends inside an escape sequence"
	}
	if text[1] != 'u' {
		return "an unknown escape sequence in a string"
	}
	if len(text) >= length {
		if _, err := strconv.ParseUint(string(text[2:length]), 16, 16); err == nil {
			return "half of a surrogate pair in a string"
		}
	}
	return `\u must be followed by four hexadecimal digits`
}

// explainNumber describes the incomplete number with which text begins.
func explainNumber(text []byte) string {
	const digits = "0123456789"
	text = bytes.TrimPrefix(text, []byte("-"))
	rest := bytes.TrimLeft(text, digits)
	fraction, hasPoint := bytes.CutPrefix(rest, []byte("."))
	switch {
	case len(rest) == len(text):
		return "a number has no digits"
	case hasPoint && (len(fraction) == 0 || !isDigit(fraction[0])):
		return "a number needs digits after its decimal point"
	default:
		return "a number needs digits in its exponent"
	}
}

// unexpected returns an error that names the text at an offset, and what was wanted instead.
func (s *scanner) unexpected(at int, wanted string) *syntaxError {
	if at == len(s.content) {
		return &syntaxError{at, "expected " + wanted + ", but the file ends"}
	}
	found, _ := utf8.DecodeRune(s.content[at:])
	hint := ""
	switch {
	case found == '\'':
		hint = "; strings need double quotes"
	case (found == '/' || found == '#') && !s.comments:
		hint = "; comments are not allowed"
	case found == '/':
		hint = "; a comment must end with */"
	case found == '#':
		hint = "; comments begin with //"
	}
	return &syntaxError{at, fmt.Sprintf("expected %s, found %q%s", wanted, found, hint)}
}

// skipSpace returns the offset of the first byte from at on that is not white space, or the length of the content.
func (s *scanner) skipSpace(at int) int {
	return len(s.content) - len(bytes.TrimLeft(s.content[min(at, len(s.content)):], " \t\r\n"))
}

// byteAt returns the byte at an offset, or 0 at the end of the content.
func (s *scanner) byteAt(at int) byte {
	if at == len(s.content) {
		return 0
	}
	return s.content[at]
}

func isDigit(c byte) bool  { return '0' <= c && c <= '9' }
func isLetter(c byte) bool { return 'a' <= c|0x20 && c|0x20 <= 'z' }
