package postgis

import "slices"

// form says how a column's values are selected, and how they are written as JSON.
type form struct {
	before, after string // SQL around the column's name: constants of this file, never input
	write         func(out, raw []byte) []byte
}

const asText = "::pg_catalog.text"

func (c *column) hasType(names ...string) bool { return slices.Contains(names, c.typeName) }

// isText reports whether a column holds text: strings, also those of extensions such as citext, and
// enumerations.
func (c *column) isText() bool { return c.category == "S" || c.category == "E" }

func (c *column) isInteger() bool {
	return c.hasType("int2", "int4", "int8") || (c.typeName == "numeric" && c.scale == 0)
}

func (c *column) isNumber() bool { return c.isInteger() || c.hasType("numeric", "float4", "float8") }

func (c *column) isTime() bool { return c.hasType("date", "timestamp", "timestamptz") }

// holds reports whether a property of the declared type can show the column.
func (c *column) holds(declared string) bool {
	switch declared {
	case "string":
		return c.natural() == "string" || c.isTime()
	case "integer":
		return c.isInteger()
	case "number":
		return c.isNumber()
	case "boolean":
		return c.hasType("bool")
	case "date":
		return c.hasType("date")
	case "datetime":
		return c.isTime()
	case "time":
		return c.hasType("time", "timetz")
	case "uuid":
		return c.hasType("uuid") || c.isText()
	case "json":
		return !c.hasType("geometry", "geography", "bytea")
	}
	return false
}

// natural returns the property type of a column if the layer declares none. It is empty if features cannot
// show the column.
func (c *column) natural() string {
	switch {
	case c.isInteger():
		return "integer"
	case c.isNumber():
		return "number"
	case c.hasType("bool"):
		return "boolean"
	case c.hasType("date"):
		return "date"
	case c.isTime():
		return "datetime"
	case c.hasType("json", "jsonb", "hstore"), c.category == "A", c.category == "C": // hstore can be cast to json
		return "json"
	case c.hasType("geometry", "geography", "bytea", "raster", "box2d", "box3d"):
		return ""
	}
	return "string" // every type can be converted to text
}

// form returns the form of a column for a property of the declared type.
func (c *column) form(declared string) form {
	switch declared {
	case "integer", "number":
		return c.numeric()
	case "boolean":
		return form{write: appendBool}
	case "date":
		return form{write: appendDate}
	case "datetime":
		return c.instant()
	case "json":
		return c.json()
	}
	if c.hasType("text", "varchar", "name") { // char(n) loses its padding when it becomes text
		return form{write: appendString}
	}
	return form{after: asText, write: appendString}
}

func (c *column) numeric() form {
	switch c.typeName {
	case "int2":
		return form{write: appendInt2}
	case "int4":
		return form{write: appendInt4}
	case "int8":
		return form{write: appendInt8}
	case "float4":
		return form{write: appendFloat4}
	case "float8":
		return form{write: appendFloat8}
	}
	return form{after: asText, write: appendDecimal}
}

func (c *column) instant() form {
	if c.typeName == "date" {
		return form{write: appendMidnight}
	}
	return form{write: appendTimestamp}
}

// json returns JSON columns as they are stored, and converts others to JSON.
func (c *column) json() form {
	if c.hasType("json", "jsonb") {
		return form{after: asText, write: appendJSON}
	}
	return form{before: "pg_catalog.to_json(", after: ")" + asText, write: appendJSON}
}
