package xlsx

import (
	"archive/zip"
	"bytes"
	"slices"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
)

// sharedStrings are the texts to which cells refer by their number. They lie end to end, so that a million of them need no
// million allocations.
type sharedStrings struct {
	text []byte
	ends []uint32
}

func readSharedStrings(part *zip.File, r rules) (s sharedStrings, err error) {
	if part.UncompressedSize64 > maxLoaded {
		return s, tooLarge(maxLoaded)
	}
	e := newElements(part, r)
	for e.within(0) {
		if e.is("si") {
			s.text = appendRichText(s.text, e)
			s.ends = append(s.ends, uint32(len(s.text)))
		}
	}
	return s, e.failure()
}

func (s *sharedStrings) at(i int) (text []byte, found bool) {
	if i < 0 || i >= len(s.ends) {
		return nil, false
	}
	var begin uint32
	if i > 0 {
		begin = s.ends[i-1]
	}
	return s.text[begin:s.ends[i]], true
}

// appendRichText reads an element whose text may consist of runs in several fonts.
func appendRichText(out []byte, e *elements) []byte {
	begin := len(out)
	for depth := e.depth; e.within(depth); {
		switch {
		case e.is("t"):
			out = e.appendText(out)
		case e.is("rPh"): // the pronunciation of a Japanese text, which Excel keeps from its input
			e.skip()
		}
	}
	return finishText(out, begin, e)
}

// escapedCharacter is how a text has a character that XML forbids, as in _x000D_ (ECMA-376, part 1, 22.9.2.19).
var escapedCharacter = lazyregexp.New(`(?:_x[0-9A-Fa-f]{4}_)+`)

// finishText decodes the text at out[begin:]. Its line breaks become LF, as in a CSV file.
func finishText(out []byte, begin int, e *elements) []byte {
	text := out[begin:]
	if !utf8.Valid(text) {
		e.fail("a text is not UTF-8")
	}
	if !bytes.Contains(text, []byte("_x")) && !bytes.Contains(text, []byte("\r")) {
		return out
	}
	text = escapedCharacter().ReplaceAllFunc(text, func(run []byte) []byte {
		var units []uint16
		for escape := range slices.Chunk(run, len("_x000D_")) {
			unit, _ := strconv.ParseUint(string(escape[2:6]), 16, 16) // they are four hexadecimal digits
			units = append(units, uint16(unit))
		}
		return []byte(string(utf16.Decode(units)))
	})
	text = bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n"))
	return append(out[:begin], bytes.ReplaceAll(text, []byte("\r"), []byte("\n"))...)
}
