// Package placeholder expands ${NAME} and ${file:PATH} in settings and connection strings.
package placeholder

import (
	"fmt"
	"os"
	"strings"

	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
)

var pattern = lazyregexp.New(`\$\{([^}]*)\}`)

// Names returns the NAME or file:PATH of each placeholder in a text.
func Names(text string) (names []string) {
	for _, match := range pattern().FindAllStringSubmatch(text, -1) {
		names = append(names, match[1])
	}
	return names
}

// Unclosed reports whether a text has a "${" without a later "}".
func Unclosed(text string) bool { return strings.LastIndex(text, "${") > strings.LastIndex(text, "}") }

// Expand replaces each placeholder with what resolve returns for its name, and ends at the first error. It does not
// expand the inserted values again.
func Expand(text string, resolve func(name string) (string, error)) (expanded string, err error) {
	expanded = pattern().ReplaceAllStringFunc(text, func(match string) (value string) {
		if err == nil {
			value, err = resolve(match[len("${") : len(match)-len("}")])
		}
		return value
	})
	if err != nil {
		return "", err
	}
	return expanded, nil
}

// Resolve returns the environment variable NAME, or the content of file:PATH without the line breaks at its end. Its
// errors never have a value.
func Resolve(name string) (string, error) {
	if path, isFile := strings.CutPrefix(name, "file:"); isFile {
		content, err := os.ReadFile(path)
		if err != nil {
			return "", fmt.Errorf("${%s}: %w", name, err)
		}
		return strings.TrimRight(string(content), "\r\n"), nil
	}
	value, isSet := os.LookupEnv(name)
	if !isSet {
		return "", fmt.Errorf("environment variable %s is not set", name)
	}
	return value, nil
}
