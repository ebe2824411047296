package config

import (
	"fmt"
	"io"
	"log/slog"

	"github.com/honua-io/honua-gitops/internal/syntax/placeholder"
)

const redacted = "[redacted]"

// Secret is a text that is never printed: not by fmt, and not in logs, JSON or
// YAML. It may contain ${NAME} and ${file:PATH}; see Expand.
type Secret string

// Reveal returns the text as it was configured, without expanding references.
func (s Secret) Reveal() string { return string(s) }

// Expand returns the text with its references replaced; see the function Expand.
func (s Secret) Expand() (string, error) { return Expand(string(s)) }

// String returns "[redacted]", or "" for an empty secret, so that readers see whether it is set.
func (s Secret) String() string {
	if s == "" {
		return ""
	}
	return redacted
}

// GoString hides the text from %#v.
func (s Secret) GoString() string { return fmt.Sprintf("config.Secret(%q)", s.String()) }

// Format hides the text from every verb. Without it, fmt would print the text for a verb that does not fit strings.
func (s Secret) Format(f fmt.State, verb rune) {
	if verb == 'v' && f.Flag('#') {
		_, _ = io.WriteString(f, s.GoString())
		return
	}
	_, _ = io.WriteString(f, s.String())
}

// MarshalText hides the text from encoders, such as those for JSON and YAML.
func (s Secret) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

var _ slog.LogValuer = Secret("")

// LogValue hides the text from structured logs.
func (s Secret) LogValue() slog.Value { return slog.StringValue(s.String()) }

// Expand replaces ${NAME} with the environment variable NAME, and ${file:PATH}
// with the file's content without line breaks at its end. It does not expand the
// inserted values again. A variable that is not set, an unreadable file and a "${"
// without "}" are errors. They name the reference and never a value, and wrap
// errInvalid.
func Expand(text string) (string, error) {
	if placeholder.Unclosed(text) {
		return "", fmt.Errorf(`%w: a "${" is not closed by "}"`, errInvalid)
	}
	expanded, err := placeholder.Expand(text, placeholder.Resolve)
	if err != nil {
		return "", fmt.Errorf("%w: %w", errInvalid, err)
	}
	return expanded, nil
}
