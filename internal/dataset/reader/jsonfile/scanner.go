package jsonfile

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
)

// maxDepth limits arrays and objects inside each other, as encoding/json does.
const maxDepth = 10_000

// scanner checks JSON while it reads it, and copies values without their spaces. It is several times as fast as
// encoding/json, and holds only one value at a time. After its first error, the input seems to have ended.
type scanner struct {
	in     io.Reader
	window []byte
	at     int    // the next byte of the window
	passed int64  // bytes before the window
	out    []byte // what was copied
	err    error
}

// syntaxError says that the byte at an offset is wrong.
type syntaxError struct {
	offset   int64
	reason   string
	encoding bool // the text there is not UTF-8
}

func (e *syntaxError) Error() string { return e.reason }

// end is what peek returns at the end of the input.
const end = -1

func (s *scanner) offset() int64 { return s.passed + int64(s.at) }

func (s *scanner) peek() int {
	if s.at < len(s.window) {
		return int(s.window[s.at])
	}
	return s.refill()
}

// refill replaces a window that was read to its end, and returns the next byte.
func (s *scanner) refill() int {
	if s.err != nil {
		return end
	}
	s.passed += int64(len(s.window))
	n, err := io.ReadAtLeast(s.in, s.window[:cap(s.window)], 1)
	s.window = s.window[:n]
	s.at = 0
	if n > 0 {
		return int(s.window[0])
	}
	if !errors.Is(err, io.EOF) {
		s.stop(err)
	}
	return end
}

func (s *scanner) stop(err error) {
	if s.err == nil && err != nil {
		s.err = err
		s.at = len(s.window)
	}
}

// unexpected refuses the next byte.
func (s *scanner) unexpected(where string) {
	c := s.peek()
	switch {
	case s.err != nil:
	case c == end:
		s.stop(&syntaxError{offset: s.offset(), reason: "unexpected end of JSON input"})
	default:
		s.stop(&syntaxError{offset: s.offset(), reason: fmt.Sprintf("invalid character %q %s", rune(c), where)})
	}
}

// token passes spaces and the record separators of RFC 8142, and returns the next byte.
func (s *scanner) token() int {
	for {
		c := s.peek()
		if c > ' ' || (c != ' ' && c != '\n' && c != '\t' && c != '\r' && c != 0x1e) {
			return c
		}
		s.at++
	}
}

// take copies the byte that peek has returned.
func (s *scanner) take() {
	s.out = append(s.out, s.window[s.at])
	s.at++
}

// value copies the next value. NaN and Infinity, which Python writes for missing numbers, become null.
func (s *scanner) value(depth int) {
	c := s.token()
	switch {
	case c == '"':
		s.text()
	case c == '-' || ('0' <= c && c <= '9'):
		s.number()
	case (c == '[' || c == '{') && depth == maxDepth:
		s.unexpected("exceeded max depth")
	case c == '[':
		for more := s.open(']'); more; more = s.next(']') {
			s.value(depth + 1)
		}
	case c == '{':
		for more := s.open('}'); more; more = s.next('}') {
			s.key()
			s.value(depth + 1)
		}
	case c == 'n':
		s.literal("null", "null")
	case c == 't':
		s.literal("true", "true")
	case c == 'f':
		s.literal("false", "false")
	case c == 'N':
		s.literal("NaN", "null")
	case c == 'I':
		s.literal("Infinity", "null")
	default:
		s.unexpected("looking for beginning of value")
	}
}

// skip passes the next value without holding it in memory.
func (s *scanner) skip(depth int) {
	start := len(s.out)
	c := s.token()
	switch {
	case c == '[' && depth < maxDepth:
		for more := s.open(']'); more; more = s.next(']') {
			s.out = s.out[:start]
			s.skip(depth + 1)
		}
	case c == '{' && depth < maxDepth:
		for more := s.open('}'); more; more = s.next('}') {
			s.key()
			s.out = s.out[:start]
			s.skip(depth + 1)
		}
	default:
		s.value(depth)
	}
	s.out = s.out[:start]
}

// name is key, and returns the name without quotes.
func (s *scanner) name() string {
	start := len(s.out)
	s.key()
	if s.err != nil {
		return ""
	}
	return string(rawjson.Text(s.out[start : len(s.out)-1]))
}

// open enters an array or an object, and reports whether it has an element.
func (s *scanner) open(closing int) bool {
	s.take()
	if s.token() == closing {
		s.take()
		return false
	}
	return true
}

// next copies the comma or the bracket after an element, and reports whether another one follows.
func (s *scanner) next(closing int) bool {
	c := s.token()
	switch {
	case c == ',' || c == closing:
		s.take()
	case closing == ']':
		s.unexpected("after array element")
	default:
		s.unexpected("after object key:value pair")
	}
	return c == ','
}

// key copies the name of a member with its colon.
func (s *scanner) key() {
	if s.token() != '"' {
		s.unexpected("looking for beginning of object key string")
		return
	}
	s.text()
	if s.token() != ':' {
		s.unexpected("after object key")
		return
	}
	s.take()
}

func (s *scanner) literal(word, meaning string) {
	for i := range len(word) {
		if s.peek() != int(word[i]) {
			s.unexpected("in literal " + word)
			return
		}
		s.at++
	}
	s.out = append(s.out, meaning...)
}

func (s *scanner) number() {
	if s.peek() == '-' {
		s.at++
		if s.peek() == 'I' {
			s.literal("Infinity", "null")
			return
		}
		s.out = append(s.out, '-')
	}
	if s.peek() == '0' {
		s.take()
	} else {
		s.digits()
	}
	if s.peek() == '.' {
		s.take()
		s.digits()
	}
	if c := s.peek(); c == 'e' || c == 'E' {
		s.take()
		if s.peek() == '+' || s.peek() == '-' {
			s.take()
		}
		s.digits()
	}
}

// digits copies one digit or more.
func (s *scanner) digits() {
	before := len(s.out)
	for {
		rest := s.window[s.at:]
		n := 0
		for n < len(rest) && rest[n]-'0' <= 9 {
			n++
		}
		s.out = append(s.out, rest[:n]...)
		s.at += n
		if n < len(rest) || s.refill() == end {
			break
		}
	}
	if len(s.out) == before {
		s.unexpected("in numeric literal")
	}
}

func (s *scanner) text() {
	begin := len(s.out)
	var union byte // of all bytes: its highest bit tells whether one of them is not ASCII
	for s.take(); s.err == nil; {
		rest := s.window[s.at:]
		n := 0
		for ; n < len(rest) && rest[n] != '"' && rest[n] != '\\' && rest[n] >= ' '; n++ {
			union |= rest[n]
		}
		s.out = append(s.out, rest[:n]...)
		s.at += n
		c := s.peek()
		switch {
		case c == '"':
			s.take()
			if union >= utf8.RuneSelf && !utf8.Valid(s.out[begin:]) {
				s.stop(&syntaxError{offset: s.offset() - 1, reason: "not valid UTF-8", encoding: true})
			}
			return
		case c == '\\':
			s.escape()
		case c < ' ':
			s.unexpected("in string literal")
		}
	}
}

func (s *scanner) escape() {
	s.take()
	hexadecimal := s.peek() == 'u'
	s.oneOf(`"\/bfnrtu`, "in string escape code")
	for i := 0; hexadecimal && i < 4; i++ {
		s.oneOf("0123456789abcdefABCDEF", `in \u hexadecimal character escape`)
	}
}

func (s *scanner) oneOf(allowed, where string) {
	if c := s.peek(); c == end || strings.IndexByte(allowed, byte(c)) < 0 {
		s.unexpected(where)
		return
	}
	s.take()
}
