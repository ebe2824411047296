package csvfile

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"unicode/utf8"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/syntax/charset"
)

// findEncoding sets the encoding and where the text begins. A byte order mark wins over the option, because the program that
// saved the file last wrote it.
func (t *table) findEncoding() error {
	start := make([]byte, 64)
	n, err := t.in.Stream().ReadAt(start, 0)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	start = start[:n]
	declared := t.in.Encoding
	switch {
	case bytes.HasPrefix(start, []byte("\xef\xbb\xbf")):
		declared, t.offset = charset.UTF8, 3
	case bytes.Contains(start, []byte{0, 0, 0}):
		return errors.New("it is not text in UTF-8, UTF-16 or a code page; save it as CSV in UTF-8")
	case bytes.HasPrefix(start, []byte("\xff\xfe")):
		declared, t.offset = charset.UTF16LE, 2
	case bytes.HasPrefix(start, []byte("\xfe\xff")):
		declared, t.offset = charset.UTF16BE, 2
	case t.in.StrictImport() && isUTF16(declared) && !bytes.Contains(start, []byte{0}): // delimiters and digits would have zeros
		declared = ""
		t.out.Warn(reader.Warning{
			Code:    "not_utf16",
			Message: "the text is not UTF-16, as encoding says; its encoding is detected",
		})
	case declared == "" && bytes.Count(start, []byte{0}) > n/4:
		declared = []string{charset.UTF16BE, charset.UTF16LE}[bytes.IndexByte(start, 0)%2]
	}
	var detector charset.Detector
	line, err := firstInvalidLine(bufio.NewReaderSize(t.in.Stream(), t.bufferSize()), &detector)
	if err != nil {
		return err
	}
	chosen, warning, ok := detector.Choose(declared, t.in.StrictImport())
	if !ok {
		return fmt.Errorf("line %d is not UTF-8; %s", line, charset.Hint)
	}
	if warning != "" {
		t.out.Warn(reader.Warning{Code: "encoding_guessed", Message: warning})
	}
	t.charset = chosen
	guessed := declared == "" && chosen.Name != charset.UTF8
	if guessed || (t.in.StrictImport() && charset.Overrides(chosen.Name, t.in.Encoding)) {
		t.detected["encoding"] = chosen.Name
	}
	return nil
}

func isUTF16(name string) bool {
	named, _ := charset.Lookup(name)
	return named.Name == charset.UTF16LE || named.Name == charset.UTF16BE
}

// firstInvalidLine shows a whole text to the detector, and returns its first line that is not UTF-8, or 0.
func firstInvalidLine(text *bufio.Reader, detector *charset.Detector) (int, error) {
	first := 0
	for line := 1; ; {
		part, err := text.Peek(text.Size())
		if err == nil { // the last character may go on
			last := len(part) - 1
			for last > len(part)-utf8.UTFMax && !utf8.RuneStart(part[last]) {
				last--
			}
			part = part[:last]
		} else if !errors.Is(err, io.EOF) {
			return 0, err
		}
		if len(part) == 0 {
			return first, nil
		}
		if at := detector.Add(part); at >= 0 && first == 0 {
			first = line + bytes.Count(part[:at], []byte{'\n'})
		}
		line += bytes.Count(part, []byte{'\n'})
		_, _ = text.Discard(len(part)) // it is in the buffer
	}
}

// bufferSize is small for small files, of which a layer can have thousands.
func (t *table) bufferSize() int { return int(min(t.in.Size+16, 64<<10)) }

// scanner returns the rows of the file in UTF-8.
func (t *table) scanner(delimiter byte) *scanner {
	var text io.Reader = io.NewSectionReader(t.in, t.offset, t.in.Size-t.offset)
	if t.charset.Name != charset.UTF8 {
		text = t.charset.NewDecoder().Reader(text)
	}
	return newScanner(text, delimiter, t.bufferSize())
}
