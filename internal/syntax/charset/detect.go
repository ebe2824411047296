package charset

import (
	"bytes"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
)

// Detector finds the encoding of texts that may not name it. It tells UTF-8 and plausible windows-1252 from everything
// else, and guesses no further: garbled names are worse than a question.
type Detector struct {
	// These count runs of bytes beyond ASCII: those that are UTF-8, the others, and those of the others that no Western
	// language has.
	valid, invalid, implausible int
}

// Add looks at a text, which must not end within a character. It returns the offset of the first bytes that are not
// UTF-8, or -1.
func (d *Detector) Add(text []byte) int {
	first := -1
	for end := 0; end < len(text); end++ {
		if text[end] < utf8.RuneSelf {
			continue
		}
		begin := end
		for end < len(text) && text[end] >= utf8.RuneSelf {
			end++
		}
		if utf8.Valid(text[begin:end]) {
			d.valid++
			continue
		}
		d.invalid++
		if first < 0 {
			first = begin
		}
		if !isWestern(text[begin:end], begin > 0 && isLetter(text[begin-1]) && end < len(text) && isLetter(text[end])) {
			d.implausible++
		}
	}
	return first
}

func isLetter(c byte) bool { return c|0x20 >= 'a' && c|0x20 <= 'z' }

// isWestern reports whether a run of bytes beyond ASCII makes sense in windows-1252. Other scripts have long runs, and
// other Latin code pages put signs into the middle of words.
func isWestern(run []byte, inWord bool) bool {
	if len(run)-bytes.Count(run, []byte{0xA0}) > 3 {
		return false
	}
	letters := 0
	for _, c := range run {
		r := charmap.Windows1252.DecodeByte(c)
		switch {
		case r == utf8.RuneError, unicode.IsControl(r), strings.ContainsRune("ƒ‚ˆ˜¸¯¨¤¦¬", r), inWord && r == 'Ÿ':
			return false
		case unicode.IsLetter(r):
			letters++
		case inWord && !strings.ContainsRune("’‘´–—…·°\u00a0\u00ad", r):
			return false
		}
	}
	return letters < 3
}

// Choose returns the encoding of the texts, given the name that was declared for them, or "". The warning says where the
// result is not simply what was declared. ok is false if somebody has to name the encoding.
func (d *Detector) Choose(declared string) (chosen Charset, warning string, ok bool) {
	unicode8, _ := Lookup(UTF8)
	chosen, isDeclared := Lookup(declared)
	_, singleBytes := chosen.Encoding.(*charmap.Charmap)
	switch {
	case singleBytes && d.invalid == 0 && d.valid > 0: // no text in such an encoding is UTF-8 by chance
		return unicode8, "the text is read as UTF-8, which it is, and not as " + chosen.Name, true
	case isDeclared:
		return chosen, "", chosen.Name != UTF8 || d.invalid == 0
	case d.invalid == 0:
		return unicode8, "", true
	case 20*(d.implausible+d.valid) > d.invalid:
		return Charset{}, "", false
	}
	chosen, _ = Lookup(Windows1252)
	return chosen, "the text is not UTF-8, and is read as windows-1252; if letters look wrong, set encoding (--encoding)", true
}

// Hint tells people what to do if the encoding of a text is not known, or is not the declared one.
const Hint = "set encoding (--encoding) to that of the file, such as windows-1252, windows-1250, windows-1251, shift_jis, gbk or euc-kr, or save all of it as UTF-8"
