package stored

import "strings"

// QuoteIdentifier quotes the name of a table or column for an SQLite statement.
func QuoteIdentifier(name string) string {
	return `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
}
