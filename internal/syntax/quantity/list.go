package quantity

import (
	"strconv"
	"strings"
)

// List joins at most limit names, and counts the others: "a, b and 3 more".
func List(names []string, limit int) string {
	if len(names) <= limit {
		return strings.Join(names, ", ")
	}
	return strings.Join(names[:limit], ", ") + " and " + Number(len(names)-limit) + " more"
}

// Truncate replaces the items beyond limit with one item, such as "and 3 more". It does not modify items.
func Truncate(items []string, limit int) []string {
	if len(items) <= limit {
		return items
	}
	return append(items[:limit:limit], "and "+strconv.Itoa(len(items)-limit)+" more")
}
