// Package jsonc parses JSON with comments and trailing commas, within a limit on nesting.
package jsonc

import (
	"bytes"
	"errors"
	"fmt"
	"strings"

	"github.com/tailscale/hujson"

	"github.com/honua-io/honua-gitops/internal/syntax/charset"
)

// maxDepth bounds the recursion of the parser, which has no limit of its own.
const maxDepth = 1000

// errTooDeep means that a document exceeds the limit on nesting.
var errTooDeep = fmt.Errorf("objects and arrays are nested more than %d levels deep", maxDepth)

// ParseFile decodes a file, and returns its syntax tree. Its errors are worded for the person who wrote the file.
func ParseFile(content []byte) (hujson.Value, error) {
	text, err := charset.Decode(content)
	if err != nil {
		return hujson.Value{}, fmt.Errorf("%w; save the file as UTF-8", err)
	}
	tree, err := Parse(text)
	if err != nil {
		return tree, errors.New("not JSON: " + strings.TrimPrefix(err.Error(), "hujson: "))
	}
	return tree, nil
}

// Parse returns the syntax tree of a document. The tree aliases the text.
func Parse(text []byte) (hujson.Value, error) {
	depth := 0
	for rest := text; len(rest) > 0; rest = skipToken(rest) {
		switch rest[0] {
		case '{', '[':
			depth++
		case '}', ']':
			depth--
		}
		if depth > maxDepth {
			return hujson.Value{}, errTooDeep
		}
	}
	return hujson.Parse(text)
}

// skipToken returns the text after its leading comment or string, or else after its first byte.
func skipToken(text []byte) (rest []byte) {
	switch {
	case bytes.HasPrefix(text, []byte("//")):
		_, rest, _ = bytes.Cut(text, []byte("\n"))
	case bytes.HasPrefix(text, []byte("/*")):
		_, rest, _ = bytes.Cut(text[2:], []byte("*/"))
	case text[0] == '"':
		rest = skipString(text)
	default:
		rest = text[1:]
	}
	return rest
}

func skipString(text []byte) []byte {
	for i := 1; i < len(text); i++ {
		switch text[i] {
		case '\\':
			i++
		case '"':
			return text[i+1:]
		}
	}
	return nil
}
