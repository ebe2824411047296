// Package charset decodes text files, and looks up encodings by the names that users and GIS software give them.
package charset

import (
	"cmp"
	"strconv"
	"strings"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/ianaindex"
)

// The names that Lookup returns for common encodings.
const (
	UTF8        = "utf-8"
	UTF16LE     = "utf-16le"
	UTF16BE     = "utf-16be"
	Windows1252 = "windows-1252"
)

// Charset is an encoding with its usual name, in lower case.
type Charset struct {
	Name string
	encoding.Encoding
}

// Lookup returns the encoding with a name of the WHATWG or IANA, or with the number of a code page as .cpg files have it.
// As in browsers, ISO 8859-1 means windows-1252.
func Lookup(name string) (Charset, bool) {
	name = strings.ToLower(strings.TrimSpace(name))
	if name == "ms949" || name == "ms950" { // as Java calls them
		name = strings.TrimPrefix(name, "ms")
	}
	return LookupStored(name)
}

// LookupStored is Lookup with the names that the releases up to 0.12 know.
func LookupStored(name string) (Charset, bool) {
	name = strings.ToLower(strings.TrimSpace(name))
	if name == "" { // the usual case
		return Charset{}, false
	}
	page := name
	for _, prefix := range []string{"ansi", "oem", "cp", "windows", "iso"} {
		page = strings.TrimLeft(strings.TrimPrefix(page, prefix), " -_")
	}
	aliases := map[string]string{
		"65001": UTF8, "utf-8-sig": UTF8, "1200": UTF16LE, "utf16": UTF16LE, "1201": UTF16BE, "latin-1": Windows1252, "macroman": "macintosh",
		"932": "shift_jis", "936": "gbk", "949": "euc-kr", "950": "big5", "10000": "macintosh", "10007": "x-mac-cyrillic",
	}
	candidates := []string{name, aliases[page], "windows-" + page, "ibm" + page}
	if part, found := strings.CutPrefix(page, "8859"); found {
		candidates = append(candidates, "iso-8859-"+strings.TrimLeft(part, "-_"))
	}
	for _, candidate := range candidates {
		if found, err := htmlindex.Get(candidate); err == nil && found != encoding.Replacement {
			usual, err := htmlindex.Name(found)
			return Charset{usual, found}, err == nil
		}
		if found, err := ianaindex.IANA.Encoding(candidate); err == nil && found != nil {
			usual, err := ianaindex.IANA.Name(found)
			return Charset{strings.ToLower(usual), found}, err == nil
		}
	}
	return Charset{}, false
}

// NameOfPage returns the name that Lookup knows for the number of a Windows code page that has another usual name. It
// returns any other text as it is.
func NameOfPage(page string) string {
	number, _ := strconv.Atoi(strings.TrimPrefix(strings.ToLower(page), "cp")) // 0 is no code page
	if number > 28590 && number <= 28606 {
		return "iso-8859-" + strconv.Itoa(number-28590)
	}
	return cmp.Or(map[int]string{20866: "koi8-r", 21866: "koi8-u", 20932: "euc-jp", 51932: "euc-jp", 20936: "gbk", 51949: "euc-kr", 54936: "gb18030"}[number], page)
}
