package charset

import (
	"cmp"
	"io"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
)

// StoredEncoding returns the encoding in which the releases up to 0.12 read a text without a byte order mark. It is only
// for the versions that they stored, which are served as they were. `strict` is dialects.StrictImport.
//
// They read UTF-8 despite a declared code page, unless a few East Asian characters may be UTF-8 by chance. They read any
// other undeclared text as windows-1252.
func StoredEncoding(text io.RuneReader, declared string, strict bool) string {
	const conclusive = 8
	isLetter := func(r rune) bool { return r|0x20 >= 'a' && r|0x20 <= 'z' }
	named, isDeclared := Lookup(declared)
	evidence := 0 // for UTF-8
	for previous := ' '; ; {
		r, size, err := text.ReadRune()
		if err != nil {
			break
		}
		follows := previous >= utf8.RuneSelf
		switch {
		case r == utf8.RuneError && size == 1:
			return cmp.Or(named.Name, Windows1252)
		case size > 1 && !follows && (size > 2 || isLetter(previous)), follows && isLetter(r):
			evidence += conclusive
		case size > 1:
			evidence += size
		}
		previous = r
	}
	_, isSingleByte := named.Encoding.(*charmap.Charmap)
	isEastAsian := !isSingleByte && !strings.HasPrefix(named.Name, "utf-")
	if !isDeclared || (isSingleByte && evidence > 0) || (isEastAsian && strict && evidence >= conclusive) {
		return UTF8
	}
	return named.Name
}
