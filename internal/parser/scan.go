package parser

import (
	"bytes"
	"encoding/json/jsontext"
	"fmt"
)

const (
	maxDepth  = 64        // levels of lists and objects in a file
	maxValues = 4_000_000 // values and keys in a file: 64 MB of nodes
	// smallObject is the number of members up to which it is faster to compare every pair of keys than to use a map.
	smallObject = 24
)

// scanner turns the tokens of a JSON text into a tape of nodes.
type scanner struct {
	comments   bool // the dialect allows comments; complete ones were removed before
	content    []byte
	tokens     *jsontext.Decoder
	pos        int     // the end of the last token
	open       []int32 // the containers that are not closed yet, the outermost first
	nodes      []node
	duplicates []int32
}

// scan reads content, which must be valid UTF-8, as one strict JSON value.
func scan(content []byte, comments bool) (*scanner, *syntaxError) {
	s := &scanner{content: content, comments: comments, nodes: make([]node, 0, estimate(content))}
	// The decoder reads a bytes.Buffer in place. It would stop at the first duplicate key, and we report all of them.
	s.tokens = jsontext.NewDecoder(bytes.NewBuffer(content), jsontext.AllowDuplicateNames(true))
	for len(s.nodes) == 0 || len(s.open) > 0 {
		token, err := s.tokens.ReadToken()
		if err != nil {
			return nil, s.explain(err)
		}
		if err := s.add(token.Kind()); err != nil {
			return nil, err
		}
	}
	if s.skipSpace(s.pos) < len(content) {
		return nil, s.explain(nil)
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

// add puts the token that was just read on the tape.
func (s *scanner) add(token jsontext.Kind) *syntaxError {
	start := s.pos
	s.pos = int(s.tokens.InputOffset())
	if token == jsontext.KindEndObject || token == jsontext.KindEndArray {
		s.closeContainer()
		return nil
	}
	// The decoder does not say where a token starts. Only white space and a separator can precede it.
	for s.content[start] <= ' ' || s.content[start] == ',' || s.content[start] == ':' {
		start++
	}
	if len(s.nodes) >= maxValues && !s.awaitsMemberValue() { // the limit is reported at a value, and not at its key
		return tooManyValues(start)
	}
	self := int32(len(s.nodes))
	added := node{start: int32(start), end: int32(s.pos), next: self + 1, kind: kindOf(token)}
	switch added.kind {
	case kindString:
		added.escaped = bytes.IndexByte(s.content[start:s.pos], '\\') >= 0
	case kindObject, kindArray:
		if len(s.open) == maxDepth {
			return &syntaxError{start, fmt.Sprintf("nested deeper than %d levels", maxDepth)}
		}
		s.open = append(s.open, self)
	default:
	}
	s.nodes = append(s.nodes, added)
	return nil
}

func (s *scanner) closeContainer() {
	self := s.open[len(s.open)-1]
	s.open = s.open[:len(s.open)-1]
	s.nodes[self].end = int32(s.pos)
	s.nodes[self].next = int32(len(s.nodes))
	if s.nodes[self].kind == kindObject {
		s.findDuplicates(self)
	}
}

// awaitsMemberValue reports whether the last token was a key.
func (s *scanner) awaitsMemberValue() bool {
	container, tokens := s.tokens.StackIndex(s.tokens.StackDepth())
	return container == jsontext.KindBeginObject && tokens%2 == 1
}

// kindOf returns the kind of the value that begins with a token.
func kindOf(token jsontext.Kind) kind {
	switch token {
	case jsontext.KindBeginObject:
		return kindObject
	case jsontext.KindBeginArray:
		return kindArray
	case jsontext.KindString:
		return kindString
	case jsontext.KindNumber:
		return kindNumber
	case jsontext.KindNull:
		return kindNull
	default:
		return kindBoolean
	}
}
