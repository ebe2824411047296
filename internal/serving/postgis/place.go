package postgis

import (
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/internal/syntax/connstring"
)

var placeholder = regexp.MustCompile(`\$\{[^}]*\}`)

// Place returns the servers that a connection string names. It reads the string in the same way as Open does, so that
// the result is where a connection would go. Placeholders are not expanded: a part of the address that is one is shown
// as it is written.
func (*Driver) Place(template string) string {
	// Each placeholder is replaced by a number, because a number is valid as a host, port, name or password.
	var written []string
	first := 61000
	for strings.Contains(template, strconv.Itoa(first/100)) {
		first -= 100
	}
	text := placeholder.ReplaceAllStringFunc(template, func(found string) string {
		written = append(written, found)
		return strconv.Itoa(first + len(written) - 1)
	})
	config, err := parseConnection(text)
	if err != nil || len(written) > 100 {
		return ""
	}
	redacted := connstring.Redact(text)
	asWritten := func(part string) string {
		if strings.Contains(text, part) && !strings.Contains(redacted, part) { // it may belong to a password
			return connstring.Redacted
		}
		if n, err := strconv.Atoi(part); err == nil && n >= first && n < first+len(written) {
			return written[n-first]
		}
		return part
	}
	address := func(host string, port uint16) string {
		return net.JoinHostPort(asWritten(host), asWritten(strconv.Itoa(int(port))))
	}
	places := []string{address(config.ConnConfig.Host, config.ConnConfig.Port)}
	for _, other := range config.ConnConfig.Fallbacks {
		if place := address(other.Host, other.Port); !slices.Contains(places, place) {
			places = append(places, place)
		}
	}
	return strings.Join(places, ", ")
}
