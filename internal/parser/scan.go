package parser

import (
	"bytes"
	"fmt"
	"unicode/utf8"
)

const (
	maxDepth  = 64        // levels of lists and objects in a file
	maxValues = 4_000_000 // values and keys in a file: 64 MB of nodes
	// smallObject is the number of members up to which it is faster to compare every pair of keys than to use a map.
	smallObject = 24
)

// syntaxError describes the first place at which a text is not strict JSON.
type syntaxError struct {
	offset  int
	message string
}

// scanner turns bytes into a tape of nodes.
type scanner struct {
	comments   bool // the dialect allows comments; complete ones were removed before
	content    []byte
	pos        int
	depth      int
	nodes      []node
	duplicates []int32
}

// scan reads content, which must be valid UTF-8, as one strict JSON value.
func scan(content []byte, comments bool) (*scanner, *syntaxError) {
	s := &scanner{content: content, comments: comments, nodes: make([]node, 0, estimate(content))}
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

// estimate returns about the number of nodes in content. Punctuation in strings counts too, so the result is limited.
func estimate(content []byte) int {
	count := 1
	for _, c := range []byte(",:{[") {
		count += bytes.Count(content, []byte{c})
	}
	return min(count, len(content)/6+16)
}

func (s *scanner) value() *syntaxError {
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
func (s *scanner) container(k kind, closing byte, item func() *syntaxError) *syntaxError {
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
		s.findDuplicates(self)
	}
	return nil
}

// comma reads the comma between two items; a closing character must not follow it.
func (s *scanner) comma(k kind, closing byte) *syntaxError {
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

func (s *scanner) member() *syntaxError {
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

func (s *scanner) push(k kind, start, end int) int32 {
	self := int32(len(s.nodes))
	s.nodes = append(s.nodes, node{start: int32(start), end: int32(end), next: self + 1, kind: k})
	return self
}

func (s *scanner) leaf(k kind, end int) *syntaxError {
	s.push(k, s.pos, end)
	s.pos = end
	return nil
}

func (s *scanner) space() {
	for s.pos < len(s.content) {
		switch s.content[s.pos] {
		case ' ', '\n', '\r', '\t':
			s.pos++
		default:
			return
		}
	}
}

func (s *scanner) at(c byte) bool { return s.pos < len(s.content) && s.content[s.pos] == c }

// word reports whether the letters at pos are exactly w.
func (s *scanner) word(w string) bool { return string(s.content[s.pos:s.wordEnd()]) == w }

func (s *scanner) wordEnd() int {
	end := s.pos
	for end < len(s.content) && (isLetter(s.content[end]) || isDigit(s.content[end])) {
		end++
	}
	return end
}

func (s *scanner) fail(offset int, message string) *syntaxError {
	return &syntaxError{offset: offset, message: message}
}

// unexpected returns an error that names the text at pos and what was wanted instead.
func (s *scanner) unexpected(wanted string) *syntaxError {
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

func isDigit(c byte) bool  { return '0' <= c && c <= '9' }
func isLetter(c byte) bool { return 'a' <= c|0x20 && c|0x20 <= 'z' }
