package connstring

import (
	"cmp"
	"strings"
)

// DatabaseName returns the name of the database that a connection string selects, whatever its hosts and its role. If the
// string does not tell, the result stands in for the name, and is no valid one.
func DatabaseName(connection string) string {
	parsed, err := Parse(connection)
	settings := parsed.Settings
	switch {
	case err != nil: // a placeholder, for example
		return "\x00" + DigestWithoutHosts(connection)
	case settings["database"] == "" && settings["service"] != "":
		return "\x00" + settings["service"]
	}
	return cmp.Or(settings["database"], settings["user"]) // as PostgreSQL does
}

// DefaultSchema returns the first schema in which a connection looks for a table.
func DefaultSchema(connection string) string {
	parsed, _ := Parse(connection) // an invalid string has no settings
	first, _, _ := strings.Cut(parsed.Settings["search_path"], ",")
	return cmp.Or(strings.Trim(first, ` "`), "public")
}
