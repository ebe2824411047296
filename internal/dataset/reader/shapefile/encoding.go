package shapefile

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/transform"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/syntax/charset"
)

// nameWidth is the number of bytes after which programs cut off the name of a column.
const nameWidth = 10

// findDecoder returns the decoder for the option, or else the .cpg, or else the header of the .dbf, or else UTF-8.
func findDecoder(p parts, in reader.Input, language byte) (*decoder, error) {
	declared, err := findDeclaration(p, language)
	if err != nil {
		return nil, err
	}
	name := cmp.Or(in.Encoding, declared.page, charset.UTF8)
	if _, known := charset.Lookup(name); !known {
		return &decoder{unsupported: declared.unsupported(p.source(in.Path))}, nil
	}
	d := newDecoder(name)
	d.isAssumed = in.Encoding == "" && declared.page == ""
	return d, nil
}

// pageOfLanguage returns the code page for the language byte of a .dbf, or "".
func pageOfLanguage(language byte) string {
	for page, languages := range map[string][]byte{
		"437": {1, 9, 11, 13, 15, 17, 21, 24, 25, 27}, "850": {2, 10, 14, 16, 18, 20, 22, 26, 29, 55}, "852": {31, 34, 35, 64, 100, 135},
		"860": {36}, "863": {28, 108}, "865": {8, 23, 102}, "866": {38, 101}, "874": {80, 124},
		"932": {19, 123}, "936": {77, 122}, "949": {78, 121}, "950": {79, 120}, "10000": {4}, "10007": {150},
		"1250": {200}, "1251": {201}, "1252": {3, 88, 89}, "1253": {203}, "1254": {202}, "1255": {125}, "1256": {126}, "1257": {204},
	} {
		if slices.Contains(languages, language) {
			return page
		}
	}
	return ""
}

// declaration is a code page that a Shapefile names itself.
type declaration struct {
	page  string // empty if there is none
	place string // for messages
	inCPG bool
}

func findDeclaration(p parts, language byte) (declaration, error) {
	name, err := p.text(".cpg")
	if number, found := strings.CutPrefix(strings.ToUpper(name), "LDID/"); found {
		parsed, _ := strconv.ParseUint(number, 10, 8) // 0 names no code page
		name = ""
		language = byte(parsed)
	}
	if !slices.Contains([]string{"", "system", "ansi", "oem"}, strings.ToLower(name)) {
		return declaration{page: charset.NameOfPage(name), place: "the .cpg", inCPG: true}, err
	}
	unsupported := map[byte]string{103: "861", 104: "895", 105: "620", 106: "737", 107: "857", 134: "737", 136: "857", 151: "10029", 152: "10006"}
	return declaration{page: cmp.Or(pageOfLanguage(language), unsupported[language]), place: "the header of the .dbf"}, err
}

func (d declaration) unsupported(source reader.Source) error {
	return fmt.Errorf("%s declares the code page %.20q, which is not read here; set encoding (--encoding), or convert the file with %s, and publish the result",
		d.place, d.page, source.Command())
}

func isASCII(text []byte) bool {
	var all byte
	for _, c := range text {
		all |= c
	}
	return all < utf8.RuneSelf
}

// withoutCutRune drops an unfinished character of UTF-8 from the end of a text that fills its column.
func withoutCutRune(text []byte, width int) []byte {
	for i := len(text) - 1; len(text) >= width && i >= max(0, len(text)-utf8.UTFMax); i-- {
		if !utf8.FullRune(text[i:]) {
			return text[:i]
		}
	}
	return text
}

// decoder converts the texts of a table to UTF-8.
type decoder struct {
	name        string
	transformer transform.Transformer
	// isAssumed means that nothing declares the encoding, so that only the texts can show that they are UTF-8.
	isAssumed bool
	// unsupported is set if the table declares an unknown code page, which does no harm while all texts are ASCII.
	unsupported error
	// sample has words of all texts, for a refusal.
	sample charset.Sample
	buffer []byte
}

// newDecoder takes a name that charset.Lookup knows.
func newDecoder(name string) *decoder {
	named, _ := charset.Lookup(name)
	return &decoder{name: named.Name, transformer: named.NewDecoder()}
}

// decode returns a text that is valid until the next call. `row` is 0 for the name of a column. Programs cut texts at the
// width of the column, also within a character.
func (d *decoder) decode(text []byte, width int, row int64) ([]byte, error) {
	switch {
	case isASCII(text):
		return text, nil
	case d.unsupported != nil:
		return nil, d.unsupported
	case d.name == charset.UTF8:
		uncut := withoutCutRune(text, width)
		if d.isAssumed && isASCII(uncut) { // the last byte of "Café" in windows-1252 looks like a cut character
			uncut = text
		}
		if !utf8.Valid(uncut) {
			return nil, d.refusal(row)
		}
		return uncut, nil
	}
	var err error
	d.buffer, _, err = transform.Append(d.transformer, d.buffer[:0], text)
	if len(text) >= width {
		d.buffer = bytes.TrimSuffix(d.buffer, []byte("\ufffd"))
	}
	if err != nil || bytes.Contains(d.buffer, []byte("\ufffd")) {
		return nil, d.refusal(row)
	}
	return d.buffer, nil
}

func (d *decoder) refusal(row int64) error {
	place := fmt.Sprintf("row %d of the .dbf", row)
	if row == 0 {
		place = "the header of the .dbf"
	}
	return reader.EncodingError(&charset.Error{Place: place, Encoding: d.name, Sample: d.sample})
}
