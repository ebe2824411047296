package reader

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/honua-io/honua-gitops/internal/syntax/charset"
)

// EncodingError adds the remedy to an error of package charset, and returns any other error as it is.
func EncodingError(err error) error {
	failure, ok := errors.AsType[*charset.Error](err)
	if !ok {
		return err
	}
	var trial Trial
	if readings := failure.Readings(); len(readings) > 0 {
		trial = Trial{"encoding": readings[0].Encoding}
	}
	return Ask(fmt.Errorf("%w; save the file as UTF-8, or set encoding (--encoding) to its code page", err), trial)
}

// EncodingChoices shows words of a file in the code pages that read it differently, one on each line, or returns "".
// The text quotes the file, so only local commands may show it.
func EncodingChoices(err error) string {
	failure, ok := errors.AsType[*charset.Error](err)
	if !ok {
		return ""
	}
	var text strings.Builder
	for _, reading := range failure.Readings() {
		fmt.Fprintf(&text, "\n  --encoding %-12s reads %q", reading.Encoding, reading.Text)
	}
	return text.String()
}

// WarnOfGuess reports if charset.StoredEncoding has chosen another encoding than the declared one.
func WarnOfGuess(chosen, declared string, warn func(Warning)) {
	named, _ := charset.Lookup(declared)
	if chosen == cmp.Or(named.Name, charset.UTF8) {
		return
	}
	message := "the text is not UTF-8, and is read as windows-1252; if letters look wrong, set encoding (--encoding)"
	if chosen == charset.UTF8 {
		message = "the text is read as UTF-8, which it is, and not as " + named.Name
	}
	warn(Warning{Code: "encoding_guessed", Message: message})
}
