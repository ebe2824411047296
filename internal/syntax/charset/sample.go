package charset

import (
	"bytes"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Sample has a word of a text for each of its bytes beyond ASCII, so at most 128. Two code pages of single bytes that read
// these words alike read the whole text alike. The zero value is empty.
type Sample struct {
	words [][]byte
	seen  [256]bool
}

// Add looks at a part of the text that splits no word.
func (s *Sample) Add(text []byte) {
	for offset, c := range text {
		if c < utf8.RuneSelf || s.seen[c] {
			continue
		}
		word := wordAt(text, offset)
		s.words = append(s.words, word)
		for _, inWord := range word {
			s.seen[inWord] = true
		}
	}
}

func isDoubleByte(page string) bool { return !strings.HasPrefix(page, "windows-") }

// decode returns the words in a code page, and reports whether it has all their characters.
func (s *Sample) decode(name string) (words []string, fits bool) {
	page, _ := Lookup(name)
	isForeign := func(r rune) bool { return r == utf8.RuneError || (unicode.IsControl(r) && r >= utf8.RuneSelf) }
	for _, written := range s.words {
		word, err := page.NewDecoder().String(string(written))
		if isDoubleByte(name) && len(word) > len("\ufffd") { // a long word, or one that fills its column, may end within a character
			word = strings.TrimSuffix(word, "\ufffd")
		}
		if err != nil || word == "" || strings.ContainsFunc(word, isForeign) {
			return nil, false
		}
		words = append(words, word)
	}
	return words, len(words) > 0
}

const (
	// separators are bytes that no common code page uses within a character.
	separators   = " \t\r\n,;\""
	maxWordBytes = 40
)

func wordStart(text []byte, offset int) int { return bytes.LastIndexAny(text[:offset], separators) + 1 }

// wordAt returns a copy of the word around an offset. A long word is cut, but not within a character of two bytes.
func wordAt(text []byte, offset int) []byte {
	begin := max(wordStart(text, offset), offset-maxWordBytes/2)
	leading := begin
	for leading > 0 && text[leading-1] >= utf8.RuneSelf {
		leading--
	}
	begin -= (begin - leading) % 2
	word := text[begin:min(len(text), begin+maxWordBytes)]
	if end := bytes.IndexAny(word, separators); end >= 0 {
		word = word[:end]
	}
	return bytes.Clone(word)
}
