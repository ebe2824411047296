package charset

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"strconv"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// This file decodes every text file that people hand to the product. A byte order mark decides, then the declared
// encoding, and any other text has to be UTF-8. Nothing is guessed: "Plzeò" is as plausible in windows-1252 as "Plzeň" is
// in windows-1250.

// decoder converts text to UTF-8 without a byte order mark. `declared` is a name that Lookup knows, or "".
func decoder(declared string) transform.Transformer {
	if named, known := Lookup(declared); known && named.Name != UTF8 {
		return unicode.BOMOverride(named.NewDecoder())
	}
	return unicode.BOMOverride(transform.Nop)
}

// Decode returns a file as UTF-8 without a byte order mark. Its error is an *Error.
func Decode(content []byte) ([]byte, error) {
	text := DecodeUnchecked(content)
	if utf8.Valid(text) {
		return text, nil
	}
	return nil, Validate(io.NewSectionReader(bytes.NewReader(content), 0, int64(len(content))), "")
}

// DecodeUnchecked is like Decode, but passes invalid UTF-8 through. It is for the start of a file, which may end within a
// character, and for parsers that report such bytes themselves. The result is a copy.
func DecodeUnchecked(content []byte) []byte {
	text, _, _ := transform.Bytes(decoder(""), content) // only a validator fails
	return text
}

// NewReader is DecodeUnchecked for a stream, which may have a declared encoding. Validate checks the text.
func NewReader(file *io.SectionReader, declared string) io.Reader {
	if IsVerbatim(file, declared) {
		return io.NewSectionReader(file, 0, file.Size())
	}
	const maxBuffer = 64 << 10
	buffered := bufio.NewReaderSize(io.NewSectionReader(file, 0, file.Size()), int(min(file.Size(), maxBuffer)))
	return transform.NewReader(buffered, decoder(declared))
}

// IsVerbatim reports whether decoding leaves a file as it is, so that offsets in its text are offsets in the file.
func IsVerbatim(file io.ReaderAt, declared string) bool {
	if named, known := Lookup(declared); known && named.Name != UTF8 {
		return false
	}
	start := make([]byte, utf8.UTFMax)
	n, _ := file.ReadAt(start, 0) // whoever reads the text meets the same error
	return bytes.Equal(DecodeUnchecked(start[:n]), start[:n])
}

// Validate reads a whole file, and returns an *Error if it is not text in the declared encoding, or else in Unicode.
func Validate(file *io.SectionReader, declared string) error {
	named, known := Lookup(declared)
	isCodePage := known && named.Name != UTF8 && IsVerbatim(file, "")
	text := bufio.NewReaderSize(NewReader(file, declared), int(min(file.Size()+16, 64<<10)))
	for line := 1; ; {
		part, err := nextPart(text)
		if len(part) == 0 {
			return err
		}
		if valid := ValidPrefix(part); valid < len(part) {
			return &Error{Place: placeOf(line, part[:valid]), Encoding: UTF8, Sample: sampleOf(part[wordStart(part, valid):], text)}
		}
		// Decoders have no other way to report a byte that their encoding lacks.
		if before, _, ok := bytes.Cut(part, []byte("\ufffd")); isCodePage && ok {
			return &Error{Place: placeOf(line, before), Encoding: named.Name}
		}
		line += bytes.Count(part, []byte{'\n'})
	}
}

// sampleOf returns the sample of a part of a text and of its rest.
func sampleOf(part []byte, rest *bufio.Reader) (sample Sample) {
	for len(part) > 0 {
		sample.Add(part)
		part, _ = nextPart(rest) // the text is refused anyway
	}
	return sample
}

// ValidPrefix returns the offset of the first byte that is not UTF-8, or else the length of the text.
func ValidPrefix(text []byte) int {
	if utf8.Valid(text) { // far quicker than the validator, which also finds the place
		return len(text)
	}
	_, valid, _ := transform.Bytes(encoding.UTF8Validator, text) // its error says no more than the offset
	return valid
}

// nextPart consumes as much as the buffer holds. It ends before a word if it can, and never within a character.
func nextPart(text *bufio.Reader) ([]byte, error) {
	part, err := text.Peek(text.Size())
	switch {
	case err == nil:
		end := bytes.LastIndexAny(part, separators) + 1
		for i := len(part) - 1; end == 0; i-- {
			if utf8.RuneStart(part[i]) || i == len(part)-utf8.UTFMax {
				end = i
			}
		}
		part = part[:end]
	case !errors.Is(err, io.EOF):
		return nil, err
	}
	_, err = text.Discard(len(part))
	return part, err
}

func placeOf(firstLine int, before []byte) string {
	return "line " + strconv.Itoa(firstLine+bytes.Count(before, []byte{'\n'}))
}
