package changelimit

import (
	"encoding/json"
	"regexp"
	"strings"
)

// Syntax is that of the file into which a text is pasted.
type Syntax uint8

// The syntaxes of configuration files.
const (
	YAML Syntax = iota
	JSON
)

var (
	plainScalar = regexp.MustCompile(`^([A-Za-z_][A-Za-z0-9_-]*|[0-9.]+%)$`)
	yamlKeyword = regexp.MustCompile(`^(?i:true|false|null|yes|no|on|off|y|n)$`)
)

// Quote returns a string as the syntax writes it.
func (s Syntax) Quote(text string) string {
	if s == YAML && plainScalar.MatchString(text) && !yamlKeyword.MatchString(text) {
		return text
	}
	quoted, _ := json.Marshal(text) // a string always has JSON, and YAML reads that too
	return string(quoted)
}

// Format returns the stated limits as the value of changeLimits, on one line.
func (l Limits) Format(syntax Syntax) string {
	member := func(key string, limit Limit) string {
		if limit.isCount() {
			return syntax.Quote(key) + ": " + string(limit)
		}
		return syntax.Quote(key) + ": " + syntax.Quote(string(limit))
	}
	var members, columns []string
	for _, stated := range []struct {
		key   Measure
		limit Limit
	}{{Removed, l.Removed}, {Added, l.Added}, {Moved, l.Moved}, {Changed, l.Changed}} {
		if stated.limit != "" {
			members = append(members, member(string(stated.key), stated.limit))
		}
	}
	for _, name := range l.ColumnNames() {
		columns = append(columns, member(name, l.Columns[name]))
	}
	if len(columns) > 0 {
		members = append(members, syntax.Quote("columns")+": "+braces(columns))
	}
	return braces(members)
}

func braces(members []string) string {
	if len(members) == 0 {
		return "{}"
	}
	return "{ " + strings.Join(members, ", ") + " }"
}
