package charset

import (
	"slices"
	"strings"
)

// Error says that a text is not in the encoding in which it has to be read. Its message quotes nothing of the text,
// because clusters store messages, and show them to people who may not read the file.
type Error struct {
	// Place is like "line 3".
	Place    string
	Encoding string
	// Sample is empty if Encoding is a code page.
	Sample Sample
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

// Reading is some words of a file as one encoding reads them.
type Reading struct{ Encoding, Text string }

// Readings returns the common code pages that have all characters of the Sample, each with the words that tell it from the
// others. Of those that read the whole Sample alike, it returns the first. People recognize their language at a glance,
// where a program can only guess.
func (e *Error) Readings() (readings []Reading) {
	var decoded [][]string
	for _, name := range commonPages {
		words, fits := e.Sample.decode(name)
		isRepeated := slices.ContainsFunc(decoded, func(other []string) bool { return slices.Equal(other, words) })
		if fits && !isRepeated {
			decoded = append(decoded, words)
			readings = append(readings, Reading{Encoding: name})
		}
	}
	for word := range e.Sample.words {
		longer := slices.Clone(readings)
		for i := range longer {
			longer[i].Text = strings.TrimPrefix(longer[i].Text+", "+decoded[i][word], ", ")
		}
		if word == 0 || countTexts(longer) > countTexts(readings) {
			readings = longer
		}
	}
	return readings
}

func countTexts(readings []Reading) int {
	texts := map[string]bool{}
	for _, r := range readings {
		texts[r.Text] = true
	}
	return len(texts)
}
