package connstring

import (
	"errors"
	"fmt"
	"strings"

	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
)

// psqlStart matches a keyword in lower case, as libpq needs it, and a value that no semicolon ends.
var psqlStart = lazyregexp.New(`^[a-z_]+\s*=\s*(?:'(?:\\.|[^'\\])*'?|\S*[^\s;])(?:\s+[^\s;]|\s*$)`)

func startsLikePsql(text string) bool { return psqlStart().MatchString(text) }

// splitPsql reads libpq's grammar: pairs of key=value, separated by spaces. A value may be in single quotes, and a
// backslash escapes the next character.
func splitPsql(text string) ([]pair, error) {
	var pairs []pair
	for text != "" {
		key, rest, found := strings.Cut(text, "=")
		key = strings.TrimRight(key, spaces)
		if !found || strings.ContainsAny(key, spaces) {
			return nil, errors.New("a part of it is not key=value; put a value that holds a space into single quotes")
		}
		value, rest, closed := cutPsqlValue(strings.TrimLeft(rest, spaces))
		if !closed {
			return nil, fmt.Errorf("the quoted value of %s does not end", shownKey(key))
		}
		pairs = append(pairs, pair{key: key, value: value})
		text = strings.TrimLeft(rest, spaces)
	}
	return pairs, nil
}

func cutPsqlValue(text string) (value, rest string, closed bool) {
	text, quoted := strings.CutPrefix(text, "'")
	ends := spaces
	if quoted {
		ends = "'"
	}
	var b strings.Builder
	for i := 0; i < len(text); i++ {
		if strings.IndexByte(ends, text[i]) >= 0 {
			return b.String(), text[i+1:], true
		}
		if text[i] == '\\' && i+1 < len(text) {
			i++
		}
		b.WriteByte(text[i])
	}
	return b.String(), "", !quoted
}
