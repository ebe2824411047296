package shapefile

import (
	"bytes"
	"fmt"
	"slices"
	"unicode/utf8"

	"golang.org/x/text/transform"

	"github.com/honua-io/honua-gitops/internal/syntax/charset"
)

// nameWidth is the number of bytes after which programs cut off the name of a column.
const nameWidth = 10

// declaredEncoding returns the encoding that the option, the .cpg or the language byte of the .dbf names, or "". A .cpg that
// says "System" names none, and neither does the byte 87, which means the same.
func declaredEncoding(p parts, option string, language byte) (string, error) {
	if option != "" {
		return option, nil
	}
	name, err := p.text(".cpg")
	if _, known := charset.Lookup(name); known || err != nil {
		return name, err
	}
	for page, languages := range map[string][]byte{
		"437": {1, 9, 11, 13, 15, 17, 21, 24, 25, 27}, "850": {2, 10, 14, 16, 18, 20, 22, 26, 29, 55}, "852": {31, 34, 35, 64, 100, 135},
		"860": {36}, "863": {28, 108}, "865": {8, 23, 102}, "866": {38, 101}, "874": {80, 124},
		"932": {19, 123}, "936": {77, 122}, "949": {78, 121}, "950": {79, 120}, "10000": {4}, "10007": {150},
		"1250": {200}, "1251": {201}, "1252": {3, 88, 89}, "1253": {203}, "1254": {202}, "1255": {125}, "1256": {126}, "1257": {204},
	} {
		if slices.Contains(languages, language) {
			return page, nil
		}
	}
	return "", nil
}

// textSurvey collects what the texts of a table say about their encoding. Programs cut texts at the width of the column, also
// within a character, so it looks at each text twice: whole, and without what may be the beginning of a character of UTF-8.
type textSurvey struct {
	whole      charset.Detector
	invalid    bool  // a text is not UTF-8, even if it was cut off
	invalidRow int64 // the first such row; 0 for the header
	multibyte  bool  // a text has a whole character of UTF-8 beyond ASCII
}

func (s *textSurvey) add(text []byte, width int, row int64) {
	if isASCII(text) {
		return
	}
	s.whole.Add(text)
	text = withoutCutRune(text, width)
	switch {
	case utf8.Valid(text):
		s.multibyte = s.multibyte || !isASCII(text)
	case !s.invalid:
		s.invalid, s.invalidRow = true, row
	}
}

func (s *textSurvey) decoder(declared string, warn func(string)) (*decoder, error) {
	named, _ := charset.Lookup(declared)
	undeclaredUTF8 := declared == "" && s.multibyte
	if !s.invalid && (named.Name == charset.UTF8 || undeclaredUTF8) {
		return &decoder{name: charset.UTF8}, nil
	}
	chosen, warning, ok := s.whole.Choose(declared)
	if !ok {
		return nil, notEncodedAs("UTF-8", s.invalidRow)
	}
	if warning != "" {
		warn(warning)
	}
	return &decoder{name: chosen.Name, transformer: chosen.NewDecoder()}, nil
}

func notEncodedAs(name string, row int64) error {
	if row == 0 {
		return fmt.Errorf("the names of the columns in the .dbf are not %s; %s", name, charset.Hint)
	}
	return fmt.Errorf("row %d of the .dbf is not %s; %s", row, name, charset.Hint)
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

// decoder converts the texts of a table that was surveyed to UTF-8.
type decoder struct {
	name        string
	transformer transform.Transformer
	buffer      []byte
}

// decode returns a text that is valid until the next call, and whether all its characters exist in the encoding.
func (d *decoder) decode(text []byte, width int) ([]byte, bool) {
	if d.name == charset.UTF8 {
		return withoutCutRune(text, width), true
	}
	if isASCII(text) {
		return text, true
	}
	var err error
	d.buffer, _, err = transform.Append(d.transformer, d.buffer[:0], text)
	if len(text) >= width {
		d.buffer = bytes.TrimSuffix(d.buffer, []byte("\ufffd"))
	}
	return d.buffer, err == nil && !bytes.Contains(d.buffer, []byte("\ufffd"))
}
