package charset

import (
	"bytes"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Error says that a text is not in the encoding in which it has to be read. Its message quotes nothing of the text,
// because clusters store messages, and show them to people who may not read the file.
type Error struct {
	// Place is like "line 3".
	Place    string
	Encoding string
	// Word is the first word that is not UTF-8, as the file has it. It is empty if Encoding is a code page.
	Word []byte
}

func (e *Error) Error() string {
	if e.Encoding == UTF8 {
		return e.Place + " is not UTF-8"
	}
	return e.Place + " is not " + e.Encoding
}

// commonPages are the code pages in which Windows saves text around the world.
var commonPages = []string{
	Windows1252, "windows-1250", "windows-1251", "windows-1253", "windows-1254", "windows-1255", "windows-1256",
	"windows-1257", "windows-874", "shift_jis", "gbk", "big5", "euc-kr",
}

// Reading is a word as one encoding reads it.
type Reading struct{ Encoding, Word string }

// Readings returns the Word in each common code page that has all its characters. People recognize their language at a
// glance, where a program can only guess.
func (e *Error) Readings() (readings []Reading) {
	for _, name := range commonPages {
		page, _ := Lookup(name)
		word, err := page.NewDecoder().String(string(e.Word))
		if len(e.Word) == maxWordBytes { // it may end within a character
			word = strings.TrimSuffix(word, "\ufffd")
		}
		isForeign := func(r rune) bool { return r == utf8.RuneError || unicode.IsControl(r) }
		if err == nil && word != "" && !strings.ContainsFunc(word, isForeign) {
			readings = append(readings, Reading{name, word})
		}
	}
	return readings
}

const (
	// separators are bytes that no common code page uses within a character.
	separators   = " \t\r\n,;\""
	maxWordBytes = 40
)

// WordAt returns a copy of the word around an offset.
func WordAt(text []byte, offset int) []byte {
	begin := max(bytes.LastIndexAny(text[:offset], separators)+1, offset-maxWordBytes/2)
	word := text[begin:min(len(text), begin+maxWordBytes)]
	if end := bytes.IndexAny(word, separators); end >= 0 {
		word = word[:end]
	}
	return bytes.Clone(word)
}
