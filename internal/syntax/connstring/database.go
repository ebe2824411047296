package connstring

import (
	"cmp"
	"strings"
)

// DatabaseName returns the name of the database that a connection string selects. If the name cannot be determined, it
// returns a substitute that starts with a NUL byte, and so cannot equal a real name.
func DatabaseName(connection string) string {
	parsed, err := Parse(connection)
	settings := parsed.Settings
	switch {
	case err != nil: // a placeholder, for example
		return "\x00" + DigestWithoutHosts(connection)
	case settings["database"] == "" && settings["service"] != "":
		return "\x00" + settings["service"]
	}
	return cmp.Or(settings["database"], settings["user"]) // PostgreSQL also defaults to the user name
}

// DefaultSchema returns the first schema in which a connection looks for a table.
func DefaultSchema(connection string) string {
	parsed, _ := Parse(connection) // an invalid string has no settings
	first, _, _ := strings.Cut(parsed.Settings["search_path"], ",")
	return cmp.Or(strings.Trim(first, ` "`), "public")
}
