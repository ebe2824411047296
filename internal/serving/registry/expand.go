package registry

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/network/admission"
	"github.com/honua-io/honua-gitops/internal/syntax/connstring"
	"github.com/honua-io/honua-gitops/internal/syntax/placeholder"
)

// maxSecretBytes limits the size of the file of a ${file:PATH}.
const maxSecretBytes = 64 << 10

// expander replaces placeholders by their values on this node.
type expander struct {
	lookupEnv func(string) (string, bool)
	readFile  func(string) ([]byte, error)
	// private reports whether a placeholder names a secret of the node itself.
	private func(string) bool
}

// expansion is an expanded connection string, with the secrets in it that must never be shown.
type expansion struct {
	value   string
	secrets []secret
}

// secret is an expanded value, with the placeholder that is shown instead.
type secret struct{ value, placeholder string }

// expand replaces each ${NAME} and ${file:PATH} in the connection string of a type of data source. Placeholders within their
// values are not expanded.
func (e expander) expand(sourceType, text string) (expansion, error) {
	if placeholder.Unclosed(text) {
		return expansion{}, fmt.Errorf("%w: a ${ is not closed by }", ErrConnectionString)
	}
	substitute := placeholder.Expand
	if sourceType == model.TypePostgreSQL {
		substitute = connstring.Expand
	}
	var secrets []secret
	expanded, err := substitute(text, func(name string) (string, error) {
		value, err := e.resolve(name)
		secrets = append(secrets, secret{value: value, placeholder: "${" + name + "}"})
		return value, err
	})
	if err != nil {
		return expansion{}, err
	}
	return expansion{value: expanded, secrets: secrets}, nil
}

// Expand implements Secrets, which only PostgreSQL needs.
func (e expander) Expand(template string) (string, error) {
	expanded, err := e.expand(model.TypePostgreSQL, template)
	return expanded.value, err
}

func (e expander) resolve(name string) (string, error) {
	if e.private(name) {
		return "", fmt.Errorf("%w: ${%s} is the node's own: name a secret that is made for this data source", ErrConnectionString, name)
	}
	if path, isFile := strings.CutPrefix(name, "file:"); isFile {
		return e.fileValue(path)
	}
	if !isVariableName(name) {
		return "", fmt.Errorf("%w: ${%s} is neither ${NAME} nor ${file:PATH}", ErrConnectionString, name)
	}
	value, ok := e.lookupEnv(name)
	if !ok {
		return "", fmt.Errorf("%w: environment variable %s is not set on this node", ErrConnectionString, name)
	}
	return value, nil
}

// fileValue returns the content of a secret's file without the line end that editors and `echo` add.
func (e expander) fileValue(path string) (string, error) {
	content, err := e.readFile(path)
	if err != nil {
		return "", fmt.Errorf("%w: ${file:%s}: %s", ErrConnectionString, path, fileReason(err))
	}
	if len(content) > maxSecretBytes {
		return "", fmt.Errorf("%w: ${file:%s}: larger than %d bytes", ErrConnectionString, path, maxSecretBytes)
	}
	return strings.TrimRight(string(content), "\r\n"), nil
}

// fileReason describes an error without its text, which could hold parts of the file.
func fileReason(err error) string {
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return "the file does not exist on this node"
	case errors.Is(err, fs.ErrPermission):
		return "permission denied"
	}
	return "the file cannot be read"
}

func isVariableName(name string) bool {
	for i, r := range name {
		letter := r == '_' || ('a' <= r && r <= 'z') || ('A' <= r && r <= 'Z')
		digit := '0' <= r && r <= '9'
		if !letter && (i == 0 || !digit) {
			return false
		}
	}
	return name != ""
}

// redact replaces each expanded value in a text by its placeholder, also where the value is escaped as in URLs or
// quoted messages.
func (x expansion) redact(text string) string {
	for _, s := range x.secrets {
		if s.value == "" {
			continue
		}
		quoted := strconv.Quote(s.value)
		forms := []string{s.value, quoted[1 : len(quoted)-1], url.QueryEscape(s.value), url.PathEscape(s.value),
			url.UserPassword("", s.value).String()[1:]}
		for _, form := range forms {
			text = strings.ReplaceAll(text, form, s.placeholder)
		}
	}
	return text
}

// redactError returns an error without expanded values in its text. err is not nil. errors.Is still finds the sentinels that err
// wraps, but not err itself, because its text may hold a secret.
func (x expansion) redactError(err error) error {
	if len(x.secrets) == 0 {
		return err
	}
	sentinels := []error{
		context.Canceled, context.DeadlineExceeded, errors.ErrUnsupported,
		admission.ErrBusy, ErrBusy, ErrLocked, ErrTimeout, ErrUnreachable, ErrConnectionString,
		geo.ErrUnavailable, geo.ErrFeatureNotFound, geo.ErrCRS, geo.ErrCursor,
	}
	wrapped := slices.DeleteFunc(sentinels, func(sentinel error) bool { return !errors.Is(err, sentinel) })
	return redactedError{text: x.redact(err.Error()), kind: errors.Join(wrapped...)}
}

type redactedError struct {
	text string
	kind error
}

func (e redactedError) Error() string { return e.text }
func (e redactedError) Unwrap() error { return e.kind }
