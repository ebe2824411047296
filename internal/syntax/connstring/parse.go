// Package connstring reads PostgreSQL connection strings in three syntaxes: URLs, Npgsql's keywords (Host=db;Database=gis)
// and psql's (host=db dbname=gis). It does not connect.
//
// Its errors show nothing of a string except known keywords, because any other part may belong to a password.
//
// [Digest] and [SameDatabase] take two strings for different if in doubt. A guard that decides where a password may be
// sent, or what an unapproved commit may query, must compare the strings themselves instead.
package connstring

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// syntax is the syntax of a connection string.
type syntax int

const (
	npgsqlSyntax syntax = iota
	psqlSyntax
	urlSyntax
)

// pair is one keyword of a connection string and its value.
type pair struct{ key, value string }

// spaces are the characters that separate pairs in psql's syntax.
const spaces = " \t\r\n\v\f"

// split returns the pairs of a string. One that is valid in both keyword syntaxes is read as Npgsql reads it.
func split(text string) ([]pair, syntax, error) {
	text = strings.TrimSpace(text)
	if scheme, rest, _ := strings.Cut(text, "://"); isScheme(scheme) {
		pairs, err := splitURL(rest)
		return pairs, urlSyntax, err
	}
	pairs, err := splitNpgsql(text)
	if err == nil && namesHost(pairs) {
		return pairs, npgsqlSyntax, nil
	}
	if !startsLikePsql(text) {
		return pairs, npgsqlSyntax, err
	}
	pairs, err = splitPsql(text)
	return pairs, psqlSyntax, err
}

func namesHost(pairs []pair) bool {
	return slices.ContainsFunc(pairs, func(p pair) bool { return lookup(p.key).setting == "host" && isHostList(p.value) })
}

// isHostList is false if a missing separator has put another part of the string among the hosts.
func isHostList(value string) bool {
	isSocket := strings.HasPrefix(value, "/")
	return !strings.Contains(value, "=") && (isSocket || !strings.ContainsAny(value, "@;"))
}

// UnknownKeywordError is the error for a keyword that neither Npgsql nor libpq has.
type UnknownKeywordError struct {
	// Keyword must not be shown: it may be the second half of a password.
	Keyword string
}

func (UnknownKeywordError) Error() string { return "unknown keyword" }

// Connection is the meaning of a connection string.
type Connection struct {
	// Settings are the values that are obeyed, by their names in pgx.
	Settings map[string]string
	// Ignored has the keywords that ask for a protection which Honua does not have, as they are written.
	Ignored []string
}

// Parse reads a connection string. If a setting occurs twice, the last value counts.
func Parse(text string) (Connection, error) {
	pairs, written, err := split(text)
	if err != nil {
		return Connection{}, err
	}
	c := Connection{Settings: map[string]string{}}
	for _, p := range pairs {
		if err := c.add(p, written); err != nil {
			return Connection{}, err
		}
	}
	hosts := c.Settings["host"]
	switch {
	case !isHostList(hosts):
		return Connection{}, errors.New("its host is no host name; separate keywords with ; and percent-encode an @ in a URL's password")
	case hosts == "" && written != urlSyntax && c.Settings["service"] == "":
		return Connection{}, errors.New("it names no Host")
	}
	if names, ports := splitHosts(hosts, c.Settings["port"]); ports != "" {
		c.Settings["host"] = names
		c.Settings["port"] = ports
	}
	return c, nil
}

func (c *Connection) add(p pair, written syntax) error {
	k := lookupIn(written, p.key)
	switch {
	case k.class == unknown:
		return UnknownKeywordError{p.key}
	case p.value == "" || slices.Contains(k.unless, foldKey(p.value)):
	case k.class == refused:
		return fmt.Errorf("%s is not supported", p.key)
	case k.class == warned:
		c.Ignored = append(c.Ignored, p.key)
	case k.class == obeyed && k.convert == nil:
		c.Settings[k.setting] = p.value
	case k.class == obeyed:
		value, err := k.convert(p.value)
		if err != nil {
			return fmt.Errorf("%s: %w", p.key, err)
		}
		c.Settings[k.setting] = value
	}
	return nil
}

// DSN returns the settings in psql's syntax, which pgx reads. It includes the password.
func (c Connection) DSN() string {
	escape := strings.NewReplacer(`\`, `\\`, `'`, `\'`)
	var b strings.Builder
	for _, name := range slices.Sorted(maps.Keys(c.Settings)) {
		fmt.Fprintf(&b, "%s='%s' ", name, escape.Replace(c.Settings[name]))
	}
	return b.String()
}

// SameDatabase reports whether two strings differ at most in how the database is reached: in hosts, password, TLS,
// pooling and timeouts.
func SameDatabase(a, b string) bool {
	first, firstOK := selectors(a)
	second, secondOK := selectors(b)
	return a == b || (firstOK && secondOK && maps.Equal(first, second))
}

// selectors returns the settings that decide which tables and rows are read, or false if the string cannot be read.
func selectors(text string) (map[string]string, bool) {
	pairs, written, err := split(text)
	found := map[string]string{}
	for _, p := range pairs {
		k := lookupIn(written, p.key)
		if k.class == unknown || (k.setting == "host" && !isHostList(p.value)) {
			return nil, false
		}
		if k.selects && p.value != "" {
			found[k.setting] = p.value
		}
	}
	return found, err == nil
}

// splitHosts separates the ports from a list such as db1:5433,db2. The second result is empty if the list has no ports.
// A host without one gets the given port, which may be empty.
func splitHosts(list, port string) (hosts, ports string) {
	var names, numbers []string
	own := false
	for host := range strings.SplitSeq(list, ",") {
		name, number := cutPort(strings.TrimSpace(host))
		own = own || number != ""
		if number == "" {
			number = port
		}
		names = append(names, name)
		numbers = append(numbers, number)
	}
	if !own {
		return strings.Join(names, ","), ""
	}
	return strings.Join(names, ","), strings.Join(numbers, ",")
}

// cutPort splits host:port. An address with several colons is IPv6, and has a port only after brackets. A path is the
// directory of a Unix socket.
func cutPort(host string) (name, port string) {
	if inside, after, found := strings.Cut(host, "]"); found && strings.HasPrefix(host, "[") {
		return inside[1:], strings.TrimPrefix(after, ":")
	}
	if strings.Count(host, ":") != 1 || strings.HasPrefix(host, "/") {
		return host, ""
	}
	name, port, _ = strings.Cut(host, ":")
	return name, port
}
