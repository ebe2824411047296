package postgis

import (
	"net/url"
	"regexp"
	"strings"
)

const redacted = "***"

// onlyPlaceholder is a value that only says where the secret is.
var onlyPlaceholder = regexp.MustCompile(`^\$\{(\w+|file:[^}]+)\}$`)

// Redact returns a connection string with *** in the place of its passwords. Placeholders such as ${NAME} stay. Of a string
// that the driver would not understand nothing is left, because any part of it could belong to a password.
func Redact(text string) string {
	text = strings.TrimSpace(text)
	if onlyPlaceholder.MatchString(text) {
		return text
	}
	if scheme, rest, _ := strings.Cut(text, "://"); scheme == "postgres" || scheme == "postgresql" {
		return scheme + "://" + redactURL(rest)
	}
	pairs, err := parsePairs(text)
	if err != nil {
		return redacted
	}
	known := keywords()
	parts := make([]string, len(pairs))
	changed := false
	for i, p := range pairs {
		keyword, found := known[foldKey(p.key)]
		switch {
		case !found:
			return redacted
		case strings.HasSuffix(keyword.name, "password") && !onlyPlaceholder.MatchString(p.value),
			strings.Contains(p.value, "="): // the semicolon before a password may be missing
			p.value, changed = redacted, true
		}
		parts[i] = p.key + "=" + p.value
	}
	if !changed {
		return text
	}
	return strings.Join(parts, ";")
}

// redactURL redacts what follows the scheme of a URL.
func redactURL(text string) string {
	text, query, hasQuery := strings.Cut(text, "?")
	if strings.Contains(query, "@") { // the question mark may be in a password
		return redacted
	}
	if at := strings.LastIndexByte(text, '@'); at >= 0 {
		if user, password, found := strings.Cut(text[:at], ":"); found && !onlyPlaceholder.MatchString(password) {
			text = user + ":" + redacted + text[at:]
		}
	}
	if !hasQuery {
		return text
	}
	parts := strings.Split(query, "&")
	for i, part := range parts {
		key, value, _ := strings.Cut(part, "=")
		name, err := url.QueryUnescape(key)
		literalPassword := strings.HasSuffix(keywords()[foldKey(name)].name, "password") && !onlyPlaceholder.MatchString(value)
		if err != nil || literalPassword {
			return text + "?" + strings.Join(append(parts[:i], key+"="+redacted), "&") // what follows may be the rest of it
		}
	}
	return text + "?" + query
}
