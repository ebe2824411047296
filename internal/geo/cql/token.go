package cql

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

type tokenKind int

const (
	tokenEnd    tokenKind = iota
	tokenWord             // a name without quotes, or a keyword
	tokenName             // a name in double quotes
	tokenText             // a text in single quotes
	tokenNumber           //
	tokenSign             // an operator, a parenthesis or a comma
)

// token is a piece of the text. Names and texts have no quotes.
type token struct {
	kind    tokenKind
	text    string
	at, end int
}

func (t token) isSign(sign string) bool { return t.kind == tokenSign && t.text == sign }

func (t token) isWord(keyword string) bool {
	return t.kind == tokenWord && strings.EqualFold(t.text, keyword)
}

// written returns the token as it is in the text, shortened if it is long.
func (t token) written(text string) string {
	const limit = 40
	if written := text[t.at:t.end]; len(written) <= limit {
		return written
	}
	return strings.ToValidUTF8(text[t.at:t.at+limit], "") + "…"
}

// isCall reports whether a parenthesis follows the next token. A Z for heights may be between them.
func (p *textParser) isCall() bool {
	rest := strings.TrimLeftFunc(p.text[p.rest:], unicode.IsSpace)
	if rest != "" && (rest[0] == 'Z' || rest[0] == 'z') {
		rest = strings.TrimLeftFunc(rest[1:], unicode.IsSpace)
	}
	return strings.HasPrefix(rest, "(")
}

// advance reads the next token.
func (p *textParser) advance() error {
	rest := strings.TrimLeftFunc(p.text[p.rest:], unicode.IsSpace)
	at := len(p.text) - len(rest)
	p.token = token{at: at, end: at}
	if rest == "" {
		p.rest = at
		return nil
	}
	c, size := utf8.DecodeRuneInString(rest)
	switch {
	case c == '\'' || c == '"':
		text, length, closed := unquote(rest)
		if !closed {
			return p.errorf(at, "the quote %c is not closed", c)
		}
		p.token.kind, p.token.text, p.token.end = tokenText, text, at+length
		if c == '"' {
			p.token.kind = tokenName
		}
	case isWordPart(c) || (strings.ContainsRune("+-.", c) && len(rest) > size && isNumberStart(rest[size:])):
		length := wordLength(rest)
		p.token.kind, p.token.text, p.token.end = tokenWord, rest[:length], at+length
		if isNumber(p.token.text) {
			p.token.kind = tokenNumber
		}
	default:
		length := size
		if strings.HasPrefix(rest, "!=") { // the form of SQL and many programs
			p.token.kind, p.token.text, p.token.end = tokenSign, string(NotEqual), at+2
			break
		}
		if len(rest) > 1 && (rest[:2] == "<=" || rest[:2] == ">=" || rest[:2] == "<>") {
			length = 2
		}
		minus := c == '-' && strings.HasPrefix(strings.TrimLeftFunc(rest[1:], unicode.IsSpace), "(")
		if !minus && !strings.ContainsRune("()=<>,", c) {
			return p.errorf(at, "the character %q has no meaning here: names with it stand in double quotes, texts in single ones", c)
		}
		p.token.kind, p.token.text, p.token.end = tokenSign, rest[:length], at+length
	}
	p.rest = p.token.end
	return nil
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
	return c == '_' || c == ':' || unicode.IsLetter(c) || unicode.IsDigit(c) || unicode.IsMark(c)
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
	digits := func(text string) bool { return strings.Trim(text, "0123456789") == "" }
	if scientific {
		exponent = strings.TrimPrefix(strings.TrimPrefix(exponent, "+"), "-")
		if exponent == "" {
			return false
		}
	}
	return whole+fraction != "" && digits(whole) && digits(fraction) && digits(exponent)
}
