package config

import (
	"errors"
	"strings"
)

// errInvalid is wrapped by every error about the content of a file or of a variable.
var errInvalid = errors.New("invalid configuration")

// Problem is one thing wrong with a configuration.
type Problem struct {
	// Source is "file:line:column", a file, or "environment variable NAME". It is "" if the value is a default.
	Source string
	// Key is the full key, such as "GitOps.Watcher.Branch", or "" for a problem of the whole file.
	Key string
	// Message says what is wrong and what to write instead. It never contains a secret.
	Message string
}

// String returns "source: key: message", without the parts that are empty.
func (p Problem) String() string {
	var parts []string
	for _, part := range []string{p.Source, p.Key, p.Message} {
		if part != "" {
			parts = append(parts, part)
		}
	}
	return strings.Join(parts, ": ")
}

// Problems has all problems of a configuration, as one error.
type Problems []Problem

// Error returns one line for each problem.
func (p Problems) Error() string {
	lines := make([]string, len(p))
	for i, one := range p {
		lines[i] = one.String()
	}
	return strings.Join(lines, "\n")
}

// Is makes errors.Is(err, errInvalid) true.
func (p Problems) Is(target error) bool { return target == errInvalid }

// orNil returns nil if there are no problems, because an empty list in an error would not be nil.
func (p Problems) orNil() error {
	if len(p) == 0 {
		return nil
	}
	return p
}
