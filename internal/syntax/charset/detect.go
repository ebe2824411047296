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
	// evidence counts the valid runs' bytes, and more for those that East Asian code pages do not produce by chance.
	evidence int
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
			d.evidence += end - begin
			if text[begin] >= 0xE0 || (begin > 0 && isLetter(text[begin-1])) || (end < len(text) && isLetter(text[end])) {
				d.evidence += conclusive
			}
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

// conclusive is the evidence from which valid UTF-8 is no accident. One character of GBK in four is also valid UTF-8.
const conclusive = 8

// IsUTF8 reports whether all texts are valid UTF-8, which includes ASCII.
func (d *Detector) IsUTF8() bool { return d.invalid == 0 }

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
// result is not simply what was declared. ok is false if somebody has to name the encoding. With strict, UTF-8 also wins
// over East Asian code pages.
func (d *Detector) Choose(declared string, strict bool) (chosen Charset, warning string, ok bool) {
	unicode8, _ := Lookup(UTF8)
	chosen, isDeclared := Lookup(declared)
	_, singleBytes := chosen.Encoding.(*charmap.Charmap)
	validUTF8 := d.invalid == 0 && d.valid > 0
	multiBytes := strict && isDeclared && !singleBytes && !strings.HasPrefix(chosen.Name, "utf-")
	switch {
	case validUTF8 && multiBytes && d.evidence < conclusive:
		return chosen, "the text is read as " + chosen.Name + ", but is also valid UTF-8; if letters look wrong, set encoding (--encoding) to utf-8", true
	case validUTF8 && (singleBytes || multiBytes): // no text in a single-byte encoding is UTF-8 by chance
		return unicode8, "the text is read as UTF-8, which it is, and not as " + chosen.Name, true
	case strict && chosen.Name == Windows1252 && d.looksForeign():
		return chosen, "the text is read as windows-1252, but does not look like it; if letters are wrong, " + Hint, true
	case isDeclared:
		return chosen, "", chosen.Name != UTF8 || d.invalid == 0
	case d.invalid == 0:
		return unicode8, "", true
	case d.looksForeign():
		return Charset{}, "", false
	}
	chosen, _ = Lookup(Windows1252)
	return chosen, "the text is not UTF-8, and is read as windows-1252; if letters look wrong, set encoding (--encoding)", true
}

// looksForeign reports whether texts that are not UTF-8 make no sense in windows-1252 either.
func (d *Detector) looksForeign() bool { return 20*(d.implausible+d.valid) > d.invalid }

// Hint tells people what to do if the encoding of a text is not known, or is not the declared one.
const Hint = "set encoding (--encoding) to that of the file, such as windows-1252, windows-1250, windows-1251, shift_jis, gbk or euc-kr, or save all of it as UTF-8"
