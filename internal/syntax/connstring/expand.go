package connstring

import (
	"errors"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/internal/syntax/placeholder"
)

// mark surrounds the number of a placeholder while the string around it is read. No connection string can have it.
const mark = "\x00"

// Expand replaces the placeholders of a connection string. One that is a whole value gets the quoting of the string's syntax,
// so that no character of a generated password has a meaning. Any other is pasted in, and may bring keywords with it.
func Expand(template string, resolve func(name string) (string, error)) (string, error) {
	if strings.Contains(template, mark) {
		return "", errors.New("a connection string cannot contain the character NUL")
	}
	var values []string
	marked, err := placeholder.Expand(template, func(name string) (string, error) {
		value, err := resolve(name)
		values = append(values, value)
		return mark, err
	})
	if err != nil {
		return "", err
	}
	literals := strings.Split(marked, mark)
	whole, written := wholeValues(literals, values)
	var text strings.Builder
	for i, value := range values {
		text.WriteString(literals[i])
		if whole[i] {
			value = quote(written, value, literals[i])
		}
		text.WriteString(value)
	}
	return text.String() + literals[len(values)], nil
}

// wholeValues reports which of the values between some literals are the whole value of a keyword, or of a part of a URL.
func wholeValues(literals, values []string) (whole []bool, written syntax) {
	marker := func(i int) string { return mark + strconv.Itoa(i) + mark }
	var outline strings.Builder
	for i, value := range values {
		outline.WriteString(literals[i])
		if mayBeginValue(literals[i]) { // any other has to be read, because it may decide the syntax
			value = marker(i)
		}
		outline.WriteString(value)
	}
	pairs, written, _ := split(outline.String() + literals[len(values)]) // an invalid string has no pairs
	if written == urlSyntax {
		// These stand for more than one value: host:port, and user:password.
		hasPassword := slices.ContainsFunc(pairs, func(p pair) bool { return p.key == "password" && p.value != "" })
		pairs = slices.DeleteFunc(pairs, func(p pair) bool { return p.key == "host" || (p.key == "user" && !hasPassword) })
	}
	for i := range values {
		whole = append(whole, slices.ContainsFunc(pairs, func(p pair) bool { return p.value == marker(i) }))
	}
	return whole, written
}

func mayBeginValue(before string) bool {
	before = strings.TrimRight(before, spaces+`"'`)
	return before != "" && strings.ContainsAny(before[len(before)-1:], "=:/")
}

// quote spells a value that follows a text, which may end with an opening quote.
func quote(written syntax, value, before string) string {
	if written == urlSyntax {
		return strings.ReplaceAll(url.QueryEscape(value), "+", "%20")
	}
	delimiter := "'"
	if written == npgsqlSyntax && strings.HasSuffix(before, `"`) {
		delimiter = `"`
	}
	escape := strings.NewReplacer(delimiter, delimiter+delimiter)
	if written == psqlSyntax { // with a bare equals sign, a value could make the string pass for Npgsql's
		escape = strings.NewReplacer(`\`, `\\`, `'`, `\'`, `=`, `\=`)
	}
	if strings.HasSuffix(before, delimiter) {
		return escape.Replace(value)
	}
	return delimiter + escape.Replace(value) + delimiter
}
