package stored

import "strings"

// Quote quotes the name of a table or column for an SQLite statement.
func Quote(name string) string {
	return `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
}
