package cql

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// matches reports whether the pattern matches a complete text. After a mismatch it only goes back to the latest %,
// because that one can match everything that an earlier one could.
func (p Pattern) matches(text string) bool {
	at := 0
	percent := -1
	resume := 0
	for i := 0; i < len(text); {
		c, size := utf8.DecodeRuneInString(text[i:])
		switch {
		case p.isPercent(at) && at == len(p.parts)-1:
			return true
		case p.isPercent(at):
			percent = at
			resume = i
		case at < len(p.parts) && p.accepts(at, c):
			at++
			i += size
			continue
		case percent >= 0:
			_, passed := utf8.DecodeRuneInString(text[resume:])
			resume += passed
		default:
			return false
		}
		resume += p.seekers[percent].seek(text[resume:])
		at = percent + 1
		i = resume
	}
	return onlyPercent(p.parts[at:])
}

func (p Pattern) isPercent(at int) bool { return at < len(p.parts) && p.parts[at] == part{'%', true} }

// accepts reports whether the part at an index matches a character.
func (p Pattern) accepts(at int, c rune) bool {
	part := p.parts[at]
	switch {
	case part.wildcard || part.char == c:
		return true
	case !p.folded:
		return false
	case c < utf8.RuneSelf && part.char < utf8.RuneSelf:
		return unicode.ToLower(c) == unicode.ToLower(part.char)
	}
	for other := unicode.SimpleFold(c); other != c; other = unicode.SimpleFold(other) {
		if other == part.char {
			return true
		}
	}
	return false
}

// seeker skips the characters at which the rest of a pattern cannot begin. A search in long texts spends its time here.
type seeker struct {
	// literal is the text with which the rest begins, as far as that has only one spelling.
	literal string
	// Without a literal, letters has the spellings of the first character. It is empty if any character may follow.
	letters []string
	// last has a bit for the last byte of each letter. The first bytes are the same for a whole alphabet.
	last [4]uint64
}

func (p Pattern) newSeeker(rest []part) *seeker {
	s := &seeker{}
	literal, _ := Pattern{parts: rest}.split()
	for i, char := range literal {
		letters := p.letters(char)
		if len(letters) == 1 {
			continue
		}
		literal = literal[:i]
		for _, letter := range letters {
			text := string(letter)
			last := text[len(text)-1]
			s.letters = append(s.letters, text)
			s.last[last/64] |= 1 << (last % 64)
		}
		break
	}
	s.literal = string(literal)
	return s
}

// seek returns the first offset at which the rest can begin, or the length of the text.
func (s *seeker) seek(text string) int {
	if s.literal != "" || len(s.letters) == 0 {
		if at := strings.Index(text, s.literal); at >= 0 {
			return at
		}
		return len(text)
	}
	for i := range len(text) {
		if b := text[i]; s.last[b/64]&(1<<(b%64)) == 0 {
			continue
		}
		for _, letter := range s.letters {
			if strings.HasSuffix(text[:i+1], letter) {
				return i + 1 - len(letter)
			}
		}
	}
	return len(text)
}
