package xlsx

import (
	"archive/zip"
	"bytes"
	"cmp"
	"fmt"
	"io"

	"github.com/orisano/gosax"
)

// elements streams the XML of a large part. encoding/xml allocates for each token, and takes ten times as long.
//
// The tokenizer does not check that tags match. The archive's checksum finds damage, and the depth finds a part that its
// writer has left unfinished.
type elements struct {
	events *gosax.Reader
	err    error

	// These describe the current start tag. The slices are valid until the next call of a method.
	name, attributes []byte // the name has no prefix
	// depth is the number of open elements, including the current one.
	depth int
	rules rules
}

func newElements(part *zip.File, r rules) *elements {
	const bufferBytes = 32 << 10
	content, err := openPart(part)
	e := &elements{events: gosax.NewReaderSize(content, bufferBytes), err: err, rules: r}
	e.events.EmitSelfClosingTag = true
	return e
}

// within moves to the next start tag inside the element that was opened at a depth, or inside the part for 0. It returns
// false at the end of that element, and after an error.
func (e *elements) within(depth int) bool {
	for e.err == nil && e.depth >= depth {
		event := e.advance()
		switch event.Type() {
		case gosax.EventStart:
			e.name, e.attributes = gosax.Name(event.Bytes)
			e.name = e.name[bytes.IndexByte(e.name, ':')+1:]
			return true
		case gosax.EventEOF:
			return false
		}
	}
	return false
}

// child is within for the direct children of an element. Others with the same name belong to extensions, such as the row
// at which a button is anchored.
func (e *elements) child(depth int) bool {
	for e.within(depth) {
		if e.depth == depth+1 || !e.rules.showsValues() {
			return true
		}
	}
	return false
}

func (e *elements) advance() gosax.Event {
	event, err := e.events.Event()
	switch {
	case err != nil:
		e.err = err
	case event.Type() == gosax.EventStart:
		e.depth++
		e.err = cmp.Or(e.err, e.rules.checkDepth(e.depth))
	case event.Type() == gosax.EventEnd:
		e.depth--
	case event.Type() == gosax.EventEOF && e.depth > 0:
		e.err = io.ErrUnexpectedEOF
	}
	return event
}

func (e *elements) is(name string) bool { return string(e.name) == name }

// eachAttribute yields the names and values of the current tag's attributes, without unescaping them.
func (e *elements) eachAttribute(yield func(name, value []byte) bool) {
	for rest := e.attributes; len(rest) > 0 && e.err == nil; {
		var a gosax.Attribute
		a, rest, e.err = gosax.NextAttribute(rest)
		if len(a.Value) >= len(`""`) && !yield(a.Key, a.Value[1:len(a.Value)-1]) {
			return
		}
	}
}

// appendText reads the current element to its end, and appends its text.
func (e *elements) appendText(out []byte) []byte {
	for depth := e.depth; e.err == nil && e.depth >= depth; {
		event := e.advance()
		switch event.Type() {
		case gosax.EventText:
			var text []byte
			text, e.err = gosax.Unescape(event.Bytes)
			out = append(out, text...)
		case gosax.EventCData:
			out = append(out, event.Bytes[len("<![CDATA["):len(event.Bytes)-len("]]>")]...)
		}
	}
	return out
}

// skip reads the current element to its end.
func (e *elements) skip() {
	for depth := e.depth; e.err == nil && e.depth >= depth; {
		e.advance()
	}
}

// fail records damage that the tokenizer cannot see.
func (e *elements) fail(format string, args ...any) {
	e.err = cmp.Or(e.err, fmt.Errorf(format, args...))
}

// failure returns the error for the reader's user, or nil.
func (e *elements) failure() error {
	if e.err != nil {
		return damaged(e.err)
	}
	return nil
}

func isTrue(value []byte) bool { return string(value) == "1" || string(value) == "true" }
