package sqlite

import (
	"slices"
)

// column is one column of a table.
type column struct {
	name     string
	declared string // in upper case, without a length; empty if the file declares none
	shows    string // the property type for its values; empty for binary data and geometries
	unique   bool   // no two rows have the same value
	notNull  bool
	huge     bool // the first rows have whole numbers that a floating-point number cannot hold exactly
}

// narrow reports whether the column's type allows only whole numbers of at most 32 bits (OGC 12-128r17, table 1).
func (c *column) narrow() bool {
	return slices.Contains([]string{"TINYINT", "SMALLINT", "MEDIUMINT"}, c.declared)
}

// typeOfValues returns the property type for values of these storage classes of SQLite.
func typeOfValues(classes []string) string {
	switch {
	case len(classes) == 0, slices.Contains(classes, "text") && !slices.Contains(classes, "blob"):
		return "string"
	case slices.Contains(classes, "blob"):
		return ""
	case slices.Contains(classes, "real"):
		return "number"
	}
	return "integer"
}

// holds reports whether a property of the declared type can show the column. SQLite has no types for booleans, dates and
// times; it stores them as whole numbers and texts.
func (c *column) holds(declared string) bool {
	switch declared {
	case "string":
		return c.shows == "string" || c.shows == "date" || c.shows == "datetime" || c.shows == "json"
	case "number":
		return c.shows == "integer" || c.shows == "number"
	case "boolean":
		return c.shows == "boolean" || c.shows == "integer"
	case "date":
		return c.shows == "date" || c.shows == "string"
	case "datetime":
		return c.shows == "date" || c.shows == "datetime" || c.shows == "string"
	case "time", "uuid":
		return c.shows == "string"
	case "json":
		return c.shows == "json" || c.shows == "string"
	}
	return c.shows == declared
}
