package pairing

import (
	"bytes"
	"fmt"
	"slices"
	"unicode/utf8"

	"github.com/dustin/go-humanize/english"
	"golang.org/x/text/encoding/charmap"

	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/syntax/charset"
)

// garbledText finds values that are newly encoded twice or read in a wrong code page, or that have lost letters. The tally has those of the pairs.
func (r *Result) garbledText(t *tally) Evidence {
	m := r.matcher
	unpaired := make([]int, len(m.columns)) // in added features, beyond those in removed ones
	count := func(s *side, step int) {
		for _, i := range s.unpaired {
			record := s.values(i)
			for _, column := range record.filled {
				if garbles(nil, record.values[column]) {
					unpaired[column] += step
				}
			}
		}
	}
	count(m.next, 1)
	if slices.ContainsFunc(unpaired, func(n int) bool { return n > 0 }) {
		count(m.old, -1)
	}
	total := 0
	names := []string(nil)
	for column, c := range m.columns {
		if n := t.columns[column].garbled + max(0, unpaired[column]); n > 0 {
			total += n
			names = append(names, c.Name)
		}
	}
	if total == 0 {
		return Evidence{}
	}
	return Evidence{Code: model.SignGarbledText, Message: garbledMessage(total, names), Rows: m.rowsWhere(m.isGarbled)}
}

func garbledMessage(values int, columns []string) string {
	return fmt.Sprintf("%s garbled by a wrong encoding, in %s", english.Plural(values, "value is", "values are"), listColumns(columns))
}

// isGarbled reports whether a new feature has a newly garbled value. i may be none.
func (m *matcher) isGarbled(i, j int32) bool {
	is := m.next.values(j)
	return slices.ContainsFunc(is.filled, func(column int) bool {
		var was []byte
		if i != none {
			was = m.old.values(i).values[column]
		}
		return garbles(was, is.values[column])
	})
}

// garbles reports whether a change of a JSON value damages its text. The old value may be nil.
func garbles(was, is []byte) bool {
	if !slices.ContainsFunc(is, mayBeGarbled) {
		return false
	}
	was = textOf(was)
	is = textOf(is)
	replacement := []byte(string(utf8.RuneError))
	switch {
	case bytes.Count(is, replacement) > bytes.Count(was, replacement):
		return true
	case losesLetters(was, is), encodesTwice(was, is), readsUTF8AsEastAsian(was, is), changesCodePage(was, is):
		return true
	}
	return isMojibake(is) && !isMojibake(was)
}

func mayBeGarbled(c byte) bool { return c >= utf8.RuneSelf || c == '?' || c == '\\' }

func textOf(value []byte) []byte {
	if rawjson.IsString(value) {
		return rawjson.Text(value)
	}
	return value
}

// losesLetters reports whether two texts differ only in that characters beyond ASCII have become question marks, one for
// each character or for each of its bytes.
func losesLetters(was, is []byte) bool {
	marks := bytes.Count(is, []byte("?")) - bytes.Count(was, []byte("?"))
	lost := countNonASCII(was) - countNonASCII(is)
	return lost > 0 && marks >= lost && bytes.Equal(skeleton(was), skeleton(is))
}

func countNonASCII(text []byte) (count int) {
	for _, c := range text {
		if c >= utf8.RuneSelf && utf8.RuneStart(c) {
			count++
		}
	}
	return count
}

// skeleton returns the characters that no wrong encoding touches.
func skeleton(text []byte) []byte {
	return slices.DeleteFunc(slices.Clone(text), func(c byte) bool { return c >= utf8.RuneSelf || c == '?' })
}

// encodesTwice reports whether the new text is the UTF-8 of the old one, read in some single-byte code page.
func encodesTwice(was, is []byte) bool {
	if countNonASCII(was) == 0 || utf8.RuneCount(is) != len(was) {
		return false
	}
	misread := []rune(string(is))
	for _, encoding := range charmap.All {
		page, ok := encoding.(*charmap.Charmap)
		if ok && slices.EqualFunc(was, misread, func(b byte, r rune) bool { return page.DecodeByte(b) == r || rune(b) == r }) {
			return true
		}
	}
	return false
}

// readsUTF8AsEastAsian is encodesTwice for the code pages with several bytes for a character.
func readsUTF8AsEastAsian(was, is []byte) bool {
	count := countNonASCII(was)
	if count == 0 || countNonASCII(is) < count { // their characters are no longer than those of UTF-8
		return false
	}
	return slices.ContainsFunc([]string{"shift_jis", "gbk", "big5", "euc-kr"}, func(name string) bool {
		page, _ := charset.Lookup(name)
		misread, err := page.NewDecoder().Bytes(was)
		return err == nil && bytes.Equal(misread, is)
	})
}

// confusedPages are the code pages in which Windows, DOS and Unix save European text.
var confusedPages = []*charmap.Charmap{
	charmap.Windows1250, charmap.Windows1251, charmap.Windows1252, charmap.Windows1253, charmap.Windows1254, charmap.Windows1257,
	charmap.CodePage850, charmap.CodePage852, charmap.CodePage866, charmap.ISO8859_2, charmap.KOI8R, charmap.Macintosh,
}

// changesCodePage reports whether the new text is the old one, saved in one code page and read in another, as "Plzeò" is.
func changesCodePage(was, is []byte) bool {
	count := countNonASCII(was)
	if count == 0 || count != countNonASCII(is) || utf8.RuneCount(was) != utf8.RuneCount(is) || bytes.Equal(was, is) {
		return false
	}
	original := bytes.Runes(was)
	misread := bytes.Runes(is)
	for _, saved := range confusedPages {
		for _, read := range confusedPages {
			isMisread := func(a, b rune) bool {
				c, ok := saved.EncodeRune(a)
				return ok && read.DecodeByte(c) == b
			}
			if slices.EqualFunc(original, misread, isMisread) {
				return true
			}
		}
	}
	return false
}

// isMojibake reports whether a text looks like UTF-8 that was read as Windows-1252 or Latin-1, such as "MÃ¼nchen".
func isMojibake(text []byte) bool {
	if countNonASCII(text) < 2 {
		return false
	}
	original := make([]byte, 0, len(text))
	for _, r := range string(text) {
		b, ok := charmap.Windows1252.EncodeRune(r)
		if r <= 0xFF {
			b = byte(r)
			ok = true
		}
		if !ok {
			return false
		}
		original = append(original, b)
	}
	// One rare character can be an accident: the É’ of "JOSÉ’S" is valid UTF-8 too.
	common := func(r rune) bool {
		isLatin := r >= 0xA0 && r <= 0x17F
		isPunctuation := r >= 0x2000 && r <= 0x2122
		return isLatin || isPunctuation
	}
	return utf8.Valid(original) && (countNonASCII(original) > 1 || bytes.ContainsFunc(original, common))
}
