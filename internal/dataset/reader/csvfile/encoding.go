package csvfile

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"strings"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/syntax/charset"
)

// findEncoding sets the encoding, and checks that the whole file has it.
func (t *table) findEncoding() error {
	t.encoding = t.in.Encoding
	switch {
	case !t.in.DeclaredText():
		t.encoding = t.storedEncoding()
	case t.in.ForReview && t.encoding != "" && t.checkText("") == nil:
		t.encoding = "" // a review has one option for both versions, of which one may have been converted
		return nil
	}
	return t.checkText(t.encoding)
}

func (t *table) checkText(encoding string) error {
	start, err := startOf(charset.NewReader(t.in.Stream(), encoding))
	if err != nil {
		return err
	}
	if bytes.Contains(start, []byte{0, 0, 0}) || (t.in.DeclaredText() && bytes.Contains(start, []byte{0})) {
		return errors.New("it is not text in UTF-8 or a code page; save it as CSV in UTF-8, or set encoding (--encoding) to utf-16le or utf-16be")
	}
	if t.hasStoredCodePage() {
		return nil
	}
	return reader.EncodingError(charset.Validate(t.in.Stream(), encoding))
}

// hasStoredCodePage reports whether a stored version is read in a code page. Its releases checked only the cells of
// features, as the survey does, so its title may have any bytes.
func (t *table) hasStoredCodePage() bool {
	return !t.in.DeclaredText() && t.encoding != "" && t.encoding != charset.UTF8
}

func startOf(text io.Reader) ([]byte, error) { return io.ReadAll(io.LimitReader(text, 64)) }

// storedEncoding returns the encoding of a file before dialects.DeclaredText.
func (t *table) storedEncoding() string {
	start, _ := startOf(t.in.Stream()) // checkText meets the same error
	zeros := bytes.Count(start, []byte{0})
	declared := t.in.Encoding
	named, _ := charset.Lookup(declared)
	switch {
	case !charset.IsVerbatim(t.in, ""), bytes.Contains(start, []byte{0, 0, 0}):
		return ""
	case declared == "" && zeros > len(start)/4:
		return []string{charset.UTF16BE, charset.UTF16LE}[bytes.IndexByte(start, 0)%2]
	case t.in.StrictImport() && strings.HasPrefix(named.Name, "utf-16") && zeros == 0: // delimiters and digits would have zeros
		declared = ""
		t.out.Warn(reader.Warning{Code: "not_utf16", Message: "the text is not UTF-16, as encoding says; its encoding is detected"})
	}
	chosen := charset.StoredEncoding(bufio.NewReaderSize(t.in.Stream(), t.bufferSize()), declared, t.in.StrictImport())
	reader.WarnOfGuess(chosen, declared, t.out.Warn)
	return chosen
}

// bufferSize is small for small files, of which a layer can have thousands.
func (t *table) bufferSize() int { return int(min(t.in.Size+16, 64<<10)) }
