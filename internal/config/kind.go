package config

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/syntax/duration"
)

// kind describes how values of one type are written. parse gets the text of a
// JSON string, of a number, or of an environment variable.
type kind[T any] struct {
	name    string // for the reference, such as "integer"
	example string // a correct value, for error messages
	parse   func(string) (T, error)
	quiet   bool // values are secret and must not be repeated in messages
}

// parseError is the reason why a value cannot be used.
type parseError string

func (e parseError) Error() string { return string(e) }

func plain() kind[string] {
	return kind[string]{name: "string", example: `"…"`, parse: func(s string) (string, error) { return s, nil }}
}

func secret() kind[Secret] {
	return kind[Secret]{name: "secret string", example: `"…"`, quiet: true, parse: func(s string) (Secret, error) { return Secret(s), nil }}
}

func flag() kind[bool] {
	return kind[bool]{name: "true or false", example: "true", parse: func(s string) (bool, error) {
		switch strings.ToLower(s) {
		case "true":
			return true, nil
		case "false":
			return false, nil
		}
		return false, parseError("is neither true nor false")
	}}
}

const integerName = "integer"

// whole is an integer from low to high, both included.
func whole(low, high int64) kind[int64] {
	return kind[int64]{
		name: integerName, example: strconv.FormatInt(low, 10),
		parse: func(s string) (int64, error) {
			n, err := strconv.ParseInt(s, 10, 64)
			if err != nil {
				return 0, parseError("is not an integer")
			}
			if n < low || n > high {
				return 0, parseError(fmt.Sprintf("must be from %d to %d", low, high))
			}
			return n, nil
		},
	}
}

// count is an integer from 1 to high, for fields of type int.
func count(high int) kind[int] {
	inner := whole(1, int64(high))
	return kind[int]{name: inner.name, example: inner.example, parse: func(s string) (int, error) {
		n, err := inner.parse(s)
		return int(n), err
	}}
}

// spanOrNever is a span, or zero.
func spanOrNever() kind[time.Duration] {
	k := span()
	k.parse = func(s string) (time.Duration, error) {
		if d, err := duration.Parse(s); s == "0" || (err == nil && d == 0) {
			return 0, nil
		}
		return span().parse(s)
	}
	return k
}

// span is a duration of a second or more.
func span() kind[time.Duration] {
	return kind[time.Duration]{
		name: "duration", example: `"01:30:00" (hours, minutes, seconds), "1.00:00:00" (with days) or "90s"`,
		parse: func(s string) (time.Duration, error) {
			d, err := duration.Parse(s)
			if err != nil {
				return 0, parseError("is not a duration")
			}
			if d < time.Second {
				return 0, parseError("must be a second or more")
			}
			return d, nil
		},
	}
}

// oneOf is one of the words, regardless of case. The result is spelled as in
// words.
func oneOf(words ...string) kind[string] {
	list := strings.Join(words, ", ")
	return kind[string]{
		name: "one of " + list, example: strconv.Quote(words[0]),
		parse: func(s string) (string, error) {
			for _, word := range words {
				if strings.EqualFold(word, s) {
					return word, nil
				}
			}
			return "", parseError("is none of " + list)
		},
	}
}
