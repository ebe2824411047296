package shapefile

import (
	"bytes"
	"cmp"
	"fmt"
	"unicode/utf8"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/syntax/charset"
)

// This file finds the encoding of a table before dialects.DeclaredText, so that stored versions are served as they were.

// textSurvey samples the texts of a table: whole, and without what may be the beginning of a character of UTF-8.
type textSurvey struct {
	whole, uncut sample
	// words are for the refusal of a later dialect.
	words charset.Sample
}

// sample has enough of the texts beyond ASCII for charset.StoredEncoding.
type sample struct {
	text    []byte
	invalid bool // a text is not UTF-8
}

func (s *sample) add(text []byte) {
	const enough = 2 << 10
	if s.invalid || isASCII(text) {
		return
	}
	s.invalid = !utf8.Valid(text)
	if s.invalid || len(s.text) < enough {
		s.text = append(append(s.text, text...), '\n')
	}
}

func (s *textSurvey) add(text []byte, width int) {
	if !isASCII(text) {
		s.words.Add(text)
	}
	s.whole.add(text)
	s.uncut.add(withoutCutRune(text, width))
}

// hasUTF8 reports whether some texts have whole characters beyond ASCII, and all of these are UTF-8.
func (s *textSurvey) hasUTF8() bool { return !s.uncut.invalid && len(s.uncut.text) > 0 }

// isUTF8 reports whether all texts are UTF-8, which includes ASCII.
func (s *textSurvey) isUTF8() bool { return !s.whole.invalid || s.hasUTF8() }

// findDecoder is the function of that name for a stored version.
func (s *textSurvey) findDecoder(p parts, in reader.Input, language byte, warn func(reader.Warning)) (*decoder, error) {
	cpg, err := p.text(".cpg")
	if _, known := charset.LookupStored(cpg); !known {
		cpg = ""
	}
	declared := cmp.Or(in.Encoding, cpg, pageOfLanguage(language))
	if in.StrictImport() {
		declared, err = s.checkDeclaration(p, in, language, warn)
	}
	if err != nil {
		return nil, err
	}
	texts := s.whole
	if s.hasUTF8() && (in.StrictImport() || declared == "") {
		texts = s.uncut
	}
	chosen := charset.StoredEncoding(bytes.NewReader(texts.text), declared, in.StrictImport())
	reader.WarnOfGuess(chosen, declared, warn)
	return newDecoder(chosen), nil
}

// checkDeclaration returns the declared encoding from dialects.StrictImport on. Unless the text is UTF-8, a code page that
// the file declares is used or refused, and the option does not override a .cpg.
func (s *textSurvey) checkDeclaration(p parts, in reader.Input, language byte, warn func(reader.Warning)) (string, error) {
	declared, err := findDeclaration(p, language)
	own, known := charset.LookupStored(declared.page)
	option, _ := charset.LookupStored(in.Encoding)
	disproved := own.Name == charset.UTF8 && s.uncut.invalid
	switch {
	case err != nil, declared.page == "":
		return in.Encoding, err
	case s.isUTF8() && !known, disproved && in.Encoding != "":
		return in.Encoding, nil
	case !known:
		return "", declared.unsupported(p.source(in.Path))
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
