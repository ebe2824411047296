package connstring

import (
	"net/url"
	"strings"

	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
)

// Redacted stands for what may be a secret.
const Redacted = "***"

// onlyPlaceholder is a value that only says where the secret is.
var onlyPlaceholder = lazyregexp.New(`^\$\{(\w+|file:[^}]+)\}$`)

// Redact returns a connection string with *** in the place of its passwords. Placeholders such as ${NAME} stay. Of a string
// that cannot be read nothing is left, because any part of it could belong to a password.
func Redact(text string) string {
	text = strings.TrimSpace(text)
	if onlyPlaceholder().MatchString(text) {
		return text
	}
	if scheme, rest, _ := strings.Cut(text, "://"); isScheme(scheme) {
		return scheme + "://" + redactURL(rest)
	}
	pairs, written, err := split(text)
	if err != nil {
		return Redacted
	}
	parts := make([]string, len(pairs))
	changed := false
	for i, p := range pairs {
		if lookup(p.key).class == unknown {
			return Redacted
		}
		if isSecret(p) {
			p.value = Redacted
			changed = true
		}
		parts[i] = p.key + "=" + p.value
	}
	switch {
	case !changed:
		return text
	case written == psqlSyntax:
		return strings.Join(parts, " ")
	}
	return strings.Join(parts, ";")
}

// isSecret reports whether a value is a literal secret, or may include one because a separator is missing.
func isSecret(p pair) bool {
	k := lookup(p.key)
	holdsSecret := strings.HasSuffix(k.setting, "password") || k.class == refused // among those are keys and client secrets
	includesMore := strings.Contains(p.value, "=") || strings.Contains(p.value, "://")
	return includesMore || (holdsSecret && !onlyPlaceholder().MatchString(p.value))
}

// redactURL redacts what follows the scheme of a URL.
func redactURL(text string) string {
	text, query, hasQuery := strings.Cut(text, "?")
	if strings.Contains(text[strings.IndexAny(text, "@/")+1:], "=") { // keywords may follow the URL
		return Redacted
	}
	if at := strings.LastIndexByte(text, '@'); at >= 0 {
		if user, password, found := strings.Cut(text[:at], ":"); found && !onlyPlaceholder().MatchString(password) {
			text = user + ":" + Redacted + text[at:]
		}
	}
	parts := strings.Split(query, "&")
	for _, part := range parts {
		if strings.Contains(part, "@") && !strings.HasPrefix(part, "user=") { // the question mark may be in a password
			return Redacted
		}
	}
	if !hasQuery {
		return text
	}
	for i, part := range parts {
		key, value, _ := strings.Cut(part, "=")
		name, err := url.QueryUnescape(key)
		if err != nil || isSecret(pair{name, value}) {
			return text + "?" + strings.Join(append(parts[:i], key+"="+Redacted), "&") // what follows may be the rest of it
		}
	}
	return text + "?" + query
}
