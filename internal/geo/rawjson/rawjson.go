// Package rawjson reads compact, already validated JSON without decoding or copying it. Its functions check nothing,
// and their results are slices of their arguments.
package rawjson

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"iter"
	"math/bits"
	"slices"

	"github.com/honua-io/honua-gitops/internal/syntax/excerpt"
)

// Filters and downloads spend most of their time in the search for the end of a value, so it looks at eight bytes at a time.

// eachByte is 1 in each of eight bytes.
const eachByte = 0x01010101_01010101

// bytesEqual returns a number that has the highest bit of each byte that equals c, and no other bit.
func bytesEqual(word uint64, c byte) uint64 {
	const lowBits = 0x7f * eachByte
	word ^= eachByte * uint64(c)
	return ^((word&lowBits + lowBits) | word | lowBits)
}

// brackets is bytesEqual for a curly bracket and its square counterpart, which differ in one bit.
func brackets(word uint64, curly byte) uint64 { return bytesEqual(word|0x20*eachByte, curly) }

// countBytes counts the bytes that bytesEqual has found.
func countBytes(found uint64) int { return int(found >> 7 * eachByte >> 56) }

// Skip returns the index after the value that begins at i.
func Skip(b []byte, i int) int {
	switch b[i] {
	case '"':
		return skipString(b, i)
	case '{', '[':
		return skipNested(b, i)
	}
	for ; i+8 <= len(b); i += 8 {
		word := binary.LittleEndian.Uint64(b[i:])
		if found := bytesEqual(word, ',') | brackets(word, '}'); found != 0 {
			return i + bits.TrailingZeros64(found)/8
		}
	}
	for i < len(b) && b[i] != ',' && b[i] != '}' && b[i] != ']' {
		i++
	}
	return i
}

// shortString is the number of bytes after which the processor's vector instructions find a quote faster, despite their call.
const shortString = 32

func skipString(b []byte, i int) int {
	at := i + 1
	for short := min(i+shortString, len(b)-8); at <= short; at += 8 {
		if found := bytesEqual(binary.LittleEndian.Uint64(b[at:]), '"'); found != 0 {
			at += bits.TrailingZeros64(found) / 8
			if b[at-1] != '\\' {
				return at + 1
			}
			break
		}
	}
	for ; ; at++ {
		at += bytes.IndexByte(b[at:], '"')
		backslashes := 0
		for b[at-1-backslashes] == '\\' {
			backslashes++
		}
		if backslashes%2 == 0 {
			return at + 1
		}
	}
}

// special returns the index of the next quote or backslash.
func special(b []byte, i int) int {
	for ; i+8 <= len(b); i += 8 {
		word := binary.LittleEndian.Uint64(b[i:])
		if found := bytesEqual(word, '"') | bytesEqual(word, '\\'); found != 0 {
			return i + bits.TrailingZeros64(found)/8
		}
	}
	for b[i] != '"' && b[i] != '\\' {
		i++
	}
	return i
}

var isStructural = [256]bool{'"': true, '{': true, '[': true, '}': true, ']': true}

func skipNested(b []byte, i int) int {
	depth := 0
	for {
		// Coordinates are the longest values. Eight bytes without a string, in which the value cannot end, are counted at once.
		for depth > 0 && i+8 <= len(b) {
			word := binary.LittleEndian.Uint64(b[i:])
			closed := countBytes(brackets(word, '}'))
			if closed >= depth || bytesEqual(word, '"') != 0 {
				break
			}
			depth += countBytes(brackets(word, '{')) - closed
			i += 8
		}
		for !isStructural[b[i]] {
			i++
		}
		switch b[i] {
		case '"':
			i = skipString(b, i)
			continue
		case '{', '[':
			depth++
		case '}', ']':
			depth--
		}
		i++
		if depth == 0 {
			return i
		}
	}
}

// Members yields the decoded keys and the values of an object. For any other value it yields nothing.
func Members(object []byte) iter.Seq2[[]byte, []byte] {
	return func(yield func(key, value []byte) bool) {
		if len(object) == 0 || object[0] != '{' || object[1] == '}' {
			return
		}
		for i := 1; i < len(object); i++ {
			key, keyEnd := keyAt(object, i)
			valueEnd := Skip(object, keyEnd+1)
			if !yield(key, object[keyEnd+1:valueEnd]) {
				return
			}
			i = valueEnd
		}
	}
}

// keyAt returns the content of the string that begins at i, and the index after it.
func keyAt(b []byte, i int) (key []byte, end int) {
	end = special(b, i+1)
	if b[end] == '"' {
		return b[i+1 : end], end + 1
	}
	end = skipString(b, i)
	return Text(b[i:end]), end
}

// Elements yields the values of an array. For any other value it yields nothing.
func Elements(array []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		if len(array) == 0 || array[0] != '[' || array[1] == ']' {
			return
		}
		for i := 1; i < len(array); i++ {
			end := Skip(array, i)
			if !yield(array[i:end]) {
				return
			}
			i = end
		}
	}
}

// Text returns the content of a JSON string. It copies the content only if it has escapes.
func Text(quoted []byte) []byte {
	inner := quoted[1 : len(quoted)-1]
	if bytes.IndexByte(inner, '\\') < 0 {
		return inner
	}
	var text string
	if err := json.Unmarshal(quoted, &text); err != nil {
		return inner // not reached with valid JSON
	}
	return []byte(text)
}

// IsString reports whether a value is a string.
func IsString(value []byte) bool { return len(value) > 0 && value[0] == '"' }

// IsNumber reports whether a value is a number.
func IsNumber(value []byte) bool {
	return len(value) > 0 && (value[0] == '-' || ('0' <= value[0] && value[0] <= '9'))
}

// IsNull reports whether a value is null or missing.
func IsNull(value []byte) bool { return len(value) == 0 || value[0] == 'n' }

// Quote returns a name as JSON.
func Quote(name string) []byte {
	// Marshalling a string cannot fail.
	text, _ := json.Marshal(name)
	return text
}

// AppendOrNull adds a value, or null if it is missing.
func AppendOrNull(out, value []byte) []byte {
	if len(value) == 0 {
		return append(out, "null"...)
	}
	return append(out, value...)
}

// Member returns a property's value, or nil if the object has no such property.
func Member(object []byte, name string) []byte {
	if len(object) <= len("{}") || object[0] != '{' {
		return nil
	}
	for i := 1; i < len(object); i++ {
		key, colon := keyAt(object, i)
		i = Skip(object, colon+1)
		if string(key) == name {
			return object[colon+1 : i]
		}
	}
	return nil
}

// WithMember returns a copy of an object in which a property has another value. An object that lacks it is returned as it is.
func WithMember(object []byte, name string, value []byte) []byte {
	old := Member(object, name)
	if old == nil {
		return object
	}
	begin := cap(object) - cap(old) // old is a part of object; a search could find an equal value in another place
	return slices.Concat(object[:begin], value, object[begin+len(old):])
}

// Shorten quotes a value of the file in a message.
func Shorten(value []byte) string {
	const limit = 40
	if len(value) == 0 {
		return "missing"
	}
	return excerpt.Bytes(string(value), limit)
}

// AppendDistinct adds an object in which each member stands once, with its last value. It returns the name of a member
// that stood there twice, or "".
func AppendDistinct(out, object []byte) (written []byte, repeated string) {
	values := make(map[string][]byte)
	var order []string
	for key, value := range Members(object) {
		name := string(key)
		if _, known := values[name]; known {
			repeated = name
		} else {
			order = append(order, name)
		}
		values[name] = value
	}
	out = append(out, '{')
	for i, name := range order {
		if i > 0 {
			out = append(out, ',')
		}
		out = append(append(append(out, Quote(name)...), ':'), values[name]...)
	}
	return append(out, '}'), repeated
}

// Plain returns an id as it appears in a path: the content of a string, or the digits of a number.
func Plain(id []byte) []byte {
	if IsString(id) {
		return Text(id)
	}
	return id
}
