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
	return pageOfLanguage(language), nil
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
		name, language = "", byte(parsed)
	}
	if !slices.Contains([]string{"", "system", "ansi", "oem"}, strings.ToLower(name)) {
		return declaration{page: charset.NameOfPage(name), place: "the .cpg", inCPG: true}, err
	}
	unsupported := map[byte]string{103: "861", 104: "895", 105: "620", 106: "737", 107: "857", 134: "737", 136: "857", 151: "10029", 152: "10006"}
	return declaration{page: cmp.Or(pageOfLanguage(language), unsupported[language]), place: "the header of the .dbf"}, err
}

// checkDeclaration replaces declaredEncoding from dialects.StrictImport on. Unless the text is UTF-8, a code page that the
// file declares is used or refused. The option is often a guess from an earlier export, so it does not override a .cpg.
func (s *textSurvey) checkDeclaration(p parts, in reader.Input, language byte, warn func(reader.Warning)) (string, error) {
	declared, err := findDeclaration(p, language)
	own, known := charset.Lookup(declared.page)
	option, _ := charset.Lookup(in.Encoding)
	disproved := own.Name == charset.UTF8 && s.invalid
	switch {
	case err != nil, declared.page == "":
		return in.Encoding, err
	case s.isUTF8() && !known, disproved && in.Encoding != "":
		return in.Encoding, nil
	case !known:
		return "", fmt.Errorf("%s declares the code page %.20q, which is not read here; convert the file with %s, and publish the result",
			declared.place, declared.page, p.source(in.Path).Command())
	case in.Encoding == "", own.Name == option.Name, own.Name == charset.UTF8:
		return declared.page, nil
	case s.isUTF8():
	case declared.inCPG:
		return "", fmt.Errorf("the .cpg declares %s, but encoding is %s; if the .cpg is right, leave encoding out, or run %s; otherwise correct the .cpg",
			own.Name, option.Name, reader.UpdateCommand)
	default: // programs often leave a default there
		warn(reader.Warning{
			Code: "encoding_overruled",
			Message: fmt.Sprintf("%s declares %s, but the text is read as %s, as encoding says; leave it out if letters look wrong",
				declared.place, own.Name, option.Name),
		})
	}
	return in.Encoding, nil
}

// textSurvey collects what the texts of a table say about their encoding. Programs cut texts at the width of the column, also
// within a character, so it looks at each text twice: whole, and without what may be the beginning of a character of UTF-8.
type textSurvey struct {
	whole      charset.Detector
	uncut      charset.Detector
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
	s.uncut.Add(text)
	switch {
	case utf8.Valid(text):
		s.multibyte = s.multibyte || !isASCII(text)
	case !s.invalid:
		s.invalid, s.invalidRow = true, row
	}
}

// isUTF8 reports whether all texts are UTF-8, which includes ASCII.
func (s *textSurvey) isUTF8() bool { return s.whole.IsUTF8() || (!s.invalid && s.multibyte) }

func (s *textSurvey) decoder(declared string, strict bool, warn func(reader.Warning)) (*decoder, error) {
	named, _ := charset.Lookup(declared)
	undeclaredUTF8 := declared == "" && s.multibyte
	if !s.invalid && (named.Name == charset.UTF8 || undeclaredUTF8) {
		return &decoder{name: charset.UTF8}, nil
	}
	detector := &s.whole
	if strict && !s.invalid && s.multibyte { // UTF-8, but for characters that were cut off
		detector = &s.uncut
	}
	chosen, warning, ok := detector.Choose(declared, strict)
	if !ok {
		return nil, notEncodedAs("UTF-8", s.invalidRow)
	}
	if warning != "" {
		warn(reader.Warning{Code: "encoding_guessed", Message: warning})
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
