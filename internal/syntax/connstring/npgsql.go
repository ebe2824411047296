package connstring

import (
	"errors"
	"fmt"
	"strings"
)

// splitNpgsql reads the grammar of .NET's DbConnectionStringBuilder: pairs of key=value, separated by semicolons. A
// value may be in single or double quotes, which are doubled inside it. In a key, == stands for an equals sign.
func splitNpgsql(text string) ([]pair, error) {
	var pairs []pair
	for {
		text = strings.TrimLeft(text, "; \t\r\n")
		if text == "" {
			return pairs, nil
		}
		key, rest, err := cutKey(text)
		if err != nil {
			return nil, err
		}
		value, rest, err := cutValue(key, rest)
		if err != nil {
			return nil, err
		}
		pairs = append(pairs, pair{key: key, value: value})
		text = rest
	}
}

// cutKey returns the keyword and the text after its equals sign.
func cutKey(text string) (key, rest string, err error) {
	var b strings.Builder
	for {
		before, after, found := strings.Cut(text, "=")
		if !found || strings.Contains(before, ";") {
			// The text is not shown, because it may be the second half of a password that contains a semicolon.
			return "", "", errors.New("a part of it is not key=value; put a value that holds ; into quotes")
		}
		b.WriteString(before)
		if !strings.HasPrefix(after, "=") {
			return strings.TrimSpace(b.String()), after, nil
		}
		b.WriteByte('=')
		text = after[1:]
	}
}

// cutValue returns the value and the text after its semicolon.
func cutValue(key, text string) (value, rest string, err error) {
	text = strings.TrimLeft(text, " \t\r\n")
	if text == "" || (text[0] != '\'' && text[0] != '"') {
		value, rest, _ = strings.Cut(text, ";")
		return strings.TrimSpace(value), rest, nil
	}
	quote := text[:1]
	var b strings.Builder
	for text = text[1:]; ; {
		before, after, closed := strings.Cut(text, quote)
		if !closed {
			return "", "", fmt.Errorf("the quoted value of %s does not end", shownKey(key))
		}
		b.WriteString(before)
		if !strings.HasPrefix(after, quote) {
			text = strings.TrimLeft(after, " \t\r\n")
			break
		}
		b.WriteString(quote)
		text = after[1:]
	}
	if text != "" && text[0] != ';' {
		return "", "", fmt.Errorf("something follows the quoted value of %s", shownKey(key))
	}
	return b.String(), strings.TrimPrefix(text, ";"), nil
}

// shownKey quotes a known keyword. Other text is not shown, because it may be part of a secret.
func shownKey(key string) string {
	if lookup(key).class != unknown {
		return fmt.Sprintf("%q", key)
	}
	return "a keyword"
}
