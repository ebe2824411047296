// Package cqltext splits CQL2 text into tokens and terms. It needs no schema, so that filters can be compared before
// their data is read.
package cqltext

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/honua-io/honua-gitops/internal/syntax/excerpt"
)

// Kind is the kind of a token.
type Kind int

// The kinds of tokens.
const (
	End    Kind = iota
	Word        // an unquoted name, or a keyword
	Name        // a name in double quotes
	String      // a string in single quotes
	Number
	Sign // an operator, a parenthesis or a comma
)

// Token is the part of a text from the byte offset At up to End. The Text of a Name or String has no quotes.
type Token struct {
	Kind    Kind
	Text    string
	At, End int
}

// IsSign reports whether the token is the given operator or punctuation.
func (t Token) IsSign(sign string) bool { return t.Kind == Sign && t.Text == sign }

// IsWord reports whether the token is the given keyword, which is case-insensitive.
func (t Token) IsWord(keyword string) bool {
	return t.Kind == Word && strings.EqualFold(t.Text, keyword)
}

// Excerpt returns the token as the text spells it, truncated if it is long.
func (t Token) Excerpt(text string) string {
	const limit = 40
	return excerpt.Bytes(text[t.At:t.End], limit)
}

// IsCall reports whether a parenthesis follows the token in the text. A Z for heights may be between them.
func (t Token) IsCall(text string) bool {
	rest := strings.TrimLeftFunc(text[t.End:], unicode.IsSpace)
	if rest != "" && (rest[0] == 'Z' || rest[0] == 'z') {
		rest = strings.TrimLeftFunc(rest[1:], unicode.IsSpace)
	}
	return strings.HasPrefix(rest, "(")
}

// Next returns the first token at or after a byte offset. After an error, the token has the offset of the mistake.
func Next(text string, offset int) (Token, error) {
	rest := strings.TrimLeftFunc(text[offset:], unicode.IsSpace)
	at := len(text) - len(rest)
	none := Token{At: at, End: at}
	if rest == "" {
		return none, nil
	}
	c, size := utf8.DecodeRuneInString(rest)
	switch {
	case c == '\'' || c == '"':
		unquoted, length, closed := unquote(rest)
		if !closed {
			return none, fmt.Errorf("the quote %c is not closed", c)
		}
		if c == '"' {
			return Token{Name, unquoted, at, at + length}, nil
		}
		return Token{String, unquoted, at, at + length}, nil
	case isWordPart(c) || (strings.ContainsRune("+-.", c) && len(rest) > size && isNumberStart(rest[size:])):
		word := rest[:wordLength(rest)]
		if isNumber(word) {
			return Token{Number, word, at, at + len(word)}, nil
		}
		return Token{Word, word, at, at + len(word)}, nil
	case strings.HasPrefix(rest, "!="): // the form of SQL and many clients
		return Token{Sign, "<>", at, at + 2}, nil
	case strings.HasPrefix(rest, "<="), strings.HasPrefix(rest, ">="), strings.HasPrefix(rest, "<>"):
		return Token{Sign, rest[:2], at, at + 2}, nil
	}
	minus := c == '-' && strings.HasPrefix(strings.TrimLeftFunc(rest[1:], unicode.IsSpace), "(")
	if !minus && !strings.ContainsRune("()=<>,", c) {
		return none, fmt.Errorf("the character %q has no meaning here: names with it stand in double quotes, texts in single ones", c)
	}
	return Token{Sign, rest[:size], at, at + size}, nil
}

// unquote reads a text in quotes, and returns its length with both quotes. A quote inside is doubled; in single quotes it
// may also have a backslash before it. QGIS doubles backslashes, so two of them become one.
func unquote(rest string) (text string, length int, closed bool) {
	quote := rest[0]
	var b strings.Builder
	for i := 1; i < len(rest); i++ {
		c := rest[i]
		following := byte(0)
		if i+1 < len(rest) {
			following = rest[i+1]
		}
		switch {
		case c == quote && following == quote, quote == '\'' && c == '\\' && (following == quote || following == '\\'):
			b.WriteByte(following)
			i++
		case c == quote:
			return b.String(), i + 1, true
		default:
			b.WriteByte(c)
		}
	}
	return "", 0, false
}

func isWordPart(c rune) bool {
	return c == '_' || c == ':' || unicode.IsDigit(c) || unicode.IsLetter(c) || (c > unicode.MaxASCII && unicode.IsMark(c))
}

func isNumberStart(rest string) bool { return rest[0] == '.' || ('0' <= rest[0] && rest[0] <= '9') }

// wordLength returns the length of the word or number at the beginning of a text. Names may begin with digits, because
// QGIS writes such names without quotes. A sign is part of a number at its beginning and after its e.
func wordLength(rest string) int {
	for i, c := range rest {
		sign := c == '+' || c == '-'
		afterE := i > 0 && sign && strings.ContainsAny(rest[i-1:i], "eE") && isNumber(rest[:i-1])
		if !isWordPart(c) && c != '.' && !(sign && i == 0) && !afterE {
			return i
		}
	}
	return len(rest)
}

// isNumber reports whether a text is a number of CQL2: digits, with an optional point and exponent.
func isNumber(text string) bool {
	text = strings.TrimLeft(text, "+-")
	mantissa, exponent, scientific := strings.Cut(strings.ToLower(text), "e")
	whole, fraction, _ := strings.Cut(mantissa, ".")
	isOther := func(c rune) bool { return c < '0' || c > '9' }
	digits := func(text string) bool { return !strings.ContainsFunc(text, isOther) }
	if scientific {
		exponent = strings.TrimPrefix(strings.TrimPrefix(exponent, "+"), "-")
		if exponent == "" {
			return false
		}
	}
	return whole+fraction != "" && digits(whole) && digits(fraction) && digits(exponent)
}
