package model

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// The maximum lengths of names.
const (
	MaxIDBytes     = 128 // bytes of an id
	MaxColumnBytes = 256 // bytes of a table's or column's name; a database may have a lower limit
)

// ValidID reports whether an id can stand in a URL: up to 128 letters, digits, '.', '_' and '-' of ASCII, the first of
// them a letter, a digit or '_'.
func ValidID(id string) bool {
	for i := range len(id) {
		c := id[i]
		innerPunctuation := i > 0 && (c == '.' || c == '-')
		if !isLetter(c) && !isDigit(c) && c != '_' && !innerPunctuation {
			return false
		}
	}
	return id != "" && len(id) <= MaxIDBytes
}

// ValidColumn reports whether a name can be a column's: up to 256 bytes without control characters. Real tables have
// names with spaces, hyphens, colons, quotes, leading digits and letters of any language. This is safe, because SQL
// only gets names that the data source really has, and in quotes.
func ValidColumn(name string) bool {
	return name != "" && len(name) <= MaxColumnBytes && utf8.ValidString(name) && !strings.ContainsFunc(name, unicode.IsControl)
}

// ValidTable reports whether a name is a table's, with or without its schema: like cities or public.cities. The data
// source decides whether a point belongs to the name or follows the schema. Quotes, as in "my.schema"."my.table", leave
// no doubt.
func ValidTable(name string) bool { return ValidColumn(name) }

// TableName is one way to read the name of a table.
type TableName struct{ Schema, Table string } // Schema is empty where the name has none

// TableNames returns the possible meanings of a table's name, the most likely one first: public.cities is the table
// cities in the schema public, or else a table whose name has a point.
func TableNames(name string) []TableName {
	if schema, rest, ok := cutQuoted(name); ok {
		if rest == "" {
			return []TableName{{"", schema}}
		}
		if table, end, ok := cutQuoted(strings.TrimPrefix(rest, ".")); ok && end == "" && rest[0] == '.' {
			return []TableName{{schema, table}, {"", name}}
		} else if rest[0] == '.' && len(rest) > 1 {
			return []TableName{{schema, rest[1:]}, {"", name}}
		}
	}
	var names []TableName
	for i := range len(name) {
		if name[i] == '.' && i > 0 && i+1 < len(name) {
			table := name[i+1:]
			if unquoted, end, ok := cutQuoted(table); ok && end == "" {
				table = unquoted
			}
			names = append(names, TableName{name[:i], table})
		}
	}
	return append(names, TableName{"", name})
}

// cutQuoted takes an identifier in double quotes, doubled inside, from the start of a text.
func cutQuoted(text string) (name, rest string, ok bool) {
	if !strings.HasPrefix(text, `"`) {
		return "", text, false
	}
	var b strings.Builder
	for text = text[1:]; ; {
		before, after, closed := strings.Cut(text, `"`)
		if !closed {
			return "", text, false
		}
		b.WriteString(before)
		if !strings.HasPrefix(after, `"`) {
			return b.String(), after, b.Len() > 0
		}
		b.WriteByte('"')
		text = after[1:]
	}
}

func isDigit(c byte) bool  { return '0' <= c && c <= '9' }
func isLetter(c byte) bool { return 'a' <= c|0x20 && c|0x20 <= 'z' }

// Spelled returns the element of `words` that equals `text`, ignoring case, or "" if there is none.
func Spelled(text string, words []string) string {
	for _, word := range words {
		if strings.EqualFold(text, word) {
			return word
		}
	}
	return ""
}
