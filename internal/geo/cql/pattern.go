package cql

import (
	"slices"
	"strings"
	"unicode"
)

// Pattern is a pattern for LIKE. % matches any characters, _ matches one, and a character after a backslash matches
// itself.
type Pattern struct {
	parts []part
	// folded says that case is ignored.
	folded bool
	// seekers has an element for each %, by its index in parts.
	seekers []*seeker
}

// part is one character or wildcard of a pattern.
type part struct {
	char     rune
	wildcard bool // char is % or _
}

func parsePattern(text string, folded bool) Pattern {
	p := Pattern{folded: folded}
	escaped := false
	for _, c := range text {
		if c == '\\' && !escaped {
			escaped = true
			continue
		}
		p.parts = append(p.parts, part{c, !escaped && (c == '%' || c == '_')})
		escaped = false
	}
	if escaped { // a backslash at the end matches itself
		p.parts = append(p.parts, part{char: '\\'})
	}
	p.seekers = make([]*seeker, len(p.parts))
	for at := range p.parts {
		if p.isPercent(at) {
			p.seekers[at] = p.newSeeker(p.parts[at+1:])
		}
	}
	return p
}

// literalPattern returns a pattern that matches only the given text, ignoring case.
func literalPattern(text string) Pattern {
	p := Pattern{folded: true}
	for _, c := range text {
		p.parts = append(p.parts, part{char: c})
	}
	return p
}

// Folded reports whether case is ignored.
func (p Pattern) Folded() bool { return p.folded }

// letters returns the characters that match a character: itself and, if case is ignored, those that differ only in case
// (https://www.unicode.org/reports/tr44/#CaseFolding.txt, the simple foldings).
func (p Pattern) letters(c rune) []rune {
	letters := []rune{c}
	if p.folded {
		for other := unicode.SimpleFold(c); other != c; other = unicode.SimpleFold(other) {
			letters = append(letters, other)
		}
	}
	return letters
}

// Like returns the pattern for the operator LIKE of SQL, with the backslash as the escape character.
func (p Pattern) Like() string {
	return p.write(func(b *strings.Builder, c rune) {
		if strings.ContainsRune(`%_\`, c) {
			b.WriteByte('\\')
		}
		b.WriteRune(c)
	}, "%", "_")
}

// Glob returns the pattern for the operator GLOB of SQLite, which distinguishes case.
func (p Pattern) Glob() string {
	return p.write(func(b *strings.Builder, c rune) {
		if letters := p.letters(c); len(letters) > 1 {
			b.WriteString("[" + string(letters) + "]")
			return
		}
		if strings.ContainsRune("*?[", c) {
			b.WriteString("[" + string(c) + "]")
			return
		}
		b.WriteRune(c)
	}, "*", "?")
}

// Regexp returns the pattern as a regular expression of PostgreSQL for a complete text.
func (p Pattern) Regexp() string {
	expression, _ := p.RegexpWithin(func(rune) bool { return true })
	return expression
}

// RegexpWithin is like Regexp, for texts in an encoding that has only some characters. The expression has no others.
// possible is false if no such text can match.
func (p Pattern) RegexpWithin(has func(rune) bool) (expression string, possible bool) {
	possible = true
	expression = p.write(func(b *strings.Builder, c rune) {
		letters := slices.DeleteFunc(p.letters(c), func(letter rune) bool { return !has(letter) })
		switch {
		case len(letters) == 0:
			possible = false
		case len(letters) > 1 && slices.Max(letters) > unicode.MaxASCII: // in SQL_ASCII, brackets would match one byte
			b.WriteString("(?:" + strings.Join(strings.Split(string(letters), ""), "|") + ")")
		case len(letters) > 1:
			b.WriteString("[" + string(letters) + "]")
		case strings.ContainsRune(`\.*+?()[]{}|^$`, c):
			b.WriteString(`\` + string(c))
		default:
			b.WriteRune(letters[0])
		}
	}, ".*", ".")
	return "^" + expression + "$", possible
}

func (p Pattern) write(literally func(*strings.Builder, rune), many, one string) string {
	var b strings.Builder
	for _, part := range p.parts {
		switch {
		case !part.wildcard:
			literally(&b, part.char)
		case part.char == '%':
			b.WriteString(many)
		default:
			b.WriteString(one)
		}
	}
	return b.String()
}
