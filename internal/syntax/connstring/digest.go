package connstring

import (
	"crypto/sha256"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
	"github.com/honua-io/honua-gitops/internal/syntax/pinned"
)

// Digest identifies the database behind a connection string, in any order of its keywords. It leaves out those
// that cannot change which tables and rows are read, so that a new password or timeout is not a new source.
//
// Restrictions store the result, so it must not change between releases.
func Digest(connection string) string {
	parts := strings.Split(connection, ";")
	if u, err := url.Parse(connection); err == nil && u.Host != "" {
		parts = append(strings.Split(u.RawQuery, "&"), "url="+u.User.Username()+"@"+u.Host+u.Path)
	} else if strings.ContainsAny(connection, `"'`) || hidesPairs(connection) { // a quoted value may contain semicolons
		parts = []string{"quoted=" + connection}
	}
	var significant []string
	for _, part := range parts {
		keyword, value, _ := strings.Cut(part, "=")
		keyword = normalize(keyword)
		incidental := slices.ContainsFunc([]string{"password", "pwd", "pool", "timeout", "ssl", "applicationname", "keepalive"}, func(word string) bool {
			return strings.Contains(keyword, word)
		})
		hasMoreKeywords := strings.Contains(value, " ") && strings.Contains(value, "=") // as in "password=x host=y"
		if keyword != "" && (!incidental || hasMoreKeywords || strings.Contains(keyword, "${")) {
			significant = append(significant, keyword+"="+strings.TrimSpace(value))
		}
	}
	slices.Sort(significant)
	return fmt.Sprintf("%.8x", sha256.Sum256([]byte(strings.Join(significant, ";"))))
}

// hidesPairs reports whether a string in psql's syntax has characters for which Digest would take a keyword for part of a password.
func hidesPairs(connection string) bool {
	pairs, written, _ := split(connection)
	return written == psqlSyntax && len(pairs) > 1 && strings.ContainsAny(connection, ";\t\r\n\v\f")
}

// DigestWithoutHosts is like Digest, but ignores hosts and ports, so it stays the same when a database moves.
func DigestWithoutHosts(connection string) string { return Digest(withoutHosts(connection)) }

var (
	// connectionURL matches the scheme with the credentials, the hosts, the database and the parameters.
	connectionURL = lazyregexp.New(`^(postgres(?:ql)?://(?:[^/?]*@)?)[^/?]*([^?]*)\??(.*)$`)
	// semicolonPair and spacePair match one keyword with its value, in Npgsql's and in libpq's style.
	semicolonPair = lazyregexp.New(`(?:"[^"]*"|'[^']*'|[^;])+`)
	spacePair     = lazyregexp.New(`(?:'(?:\\.|[^'\\])*'|\s*=\s*|\S)+`)
)

// withoutHosts removes from a connection string the hosts, their ports, and the keywords that choose among them.
func withoutHosts(connection string) string {
	connection = strings.TrimSpace(connection)
	if m := connectionURL().FindStringSubmatch(connection); m != nil {
		parameters := slices.DeleteFunc(strings.Split(m[3], "&"), selectsHost)
		return m[1] + "host" + m[2] + "?" + strings.Join(parameters, "&")
	}
	pairs := semicolonPair().FindAllString(connection, -1)
	if len(pairs) == 1 {
		pairs = spacePair().FindAllString(connection, -1)
	}
	return strings.Join(slices.DeleteFunc(pairs, selectsHost), ";")
}

func selectsHost(pair string) bool {
	keyword, value, _ := strings.Cut(pair, "=")
	keyword = normalize(keyword)
	hostKeywords := []string{"host", "server", "port", "targetsessionattributes", "targetsessionattrs", "loadbalancehosts"}
	return slices.Contains(hostKeywords, keyword) && !strings.Contains(value, "=")
}

// normalize gives the spellings of a keyword in Npgsql and in libpq one form.
func normalize(keyword string) string {
	return strings.NewReplacer(" ", "", "_", "").Replace(pinned.Current.Lower(keyword))
}
