package connstring

import (
	"errors"
	"net/url"
	"strings"
)

// errURL is the error for a URL that cannot be read.
var errURL = errors.New("write postgres://user:password@host:port/database?sslmode=…, special characters of user and password percent-encoded")

func isScheme(text string) bool { return text == "postgres" || text == "postgresql" }

// splitURL reads what follows the scheme of a URL. Unlike package url, libpq allows several hosts, and takes + and # literally.
func splitURL(text string) ([]pair, error) {
	var user, password string
	if end := strings.IndexAny(text, "@/"); end >= 0 && text[end] == '@' {
		user, password, _ = strings.Cut(text[:end], ":")
		text = text[end+1:]
	}
	text, query, _ := strings.Cut(text, "?")
	authority, database, _ := strings.Cut(text, "/")
	hosts, ports := splitHosts(authority, "")
	pairs := []pair{{"user", user}, {"password", password}, {"host", hosts}, {"port", ports}, {"dbname", database}}
	for parameter := range strings.FieldsFuncSeq(query, func(r rune) bool { return r == '&' }) {
		key, value, found := strings.Cut(parameter, "=")
		if !found {
			return nil, errURL
		}
		pairs = append(pairs, pair{key, value})
	}
	for i, p := range pairs {
		key, keyErr := url.PathUnescape(strings.Trim(p.key, " "))
		value, valueErr := url.PathUnescape(strings.Trim(p.value, " "))
		if keyErr != nil || valueErr != nil {
			return nil, errURL
		}
		pairs[i] = pair{key, value}
		if key == "ssl" && value == "true" { // JDBC's spelling, which libpq accepts
			pairs[i] = pair{"sslmode", "require"}
		}
	}
	return pairs, nil
}
