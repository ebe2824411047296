package aspect

import (
	"reflect"

	"github.com/honua-io/honua-gitops/internal/syntax/connstring"
)

// field classifies one field of a struct.
type field struct {
	name   string
	aspect Set
	// parts classifies the fields of a struct, or of a list's elements, if they differ in their aspect. aspect is then
	// that of the list's length.
	parts []field
	// further returns the other aspects that a change of the field affects. It is given the structs that have the field.
	further func(before, after reflect.Value) Set
}

// tables has every field of each type, in the order of its declaration. TestEveryFieldIsClassified checks that.
var tables = map[string][]field{
	"Layer": {
		{name: "ID", aspect: Listing},
		{name: "Title", aspect: Labels},
		{name: "Description", aspect: Labels},
		{name: "Terms", aspect: Labels},
		{name: "DataSource", aspect: SourceName},
		{name: "Table", aspect: Table},
		{name: "GeometryColumn", aspect: Geometry},
		{name: "GeometryType", aspect: Shape},
		{name: "SRID", aspect: Geometry},
		{name: "Properties", aspect: Columns, parts: []field{
			{name: "Name", aspect: Columns},
			{name: "Type", aspect: Columns},
			{name: "Extra", aspect: Listing},
			{name: "Description", aspect: Labels},
			{name: "Epoch", aspect: Columns},
			{name: "Format", aspect: Columns},
			{name: "TimeZone", aspect: Columns},
		}},
		{name: "IDColumn", aspect: Shape},
		{name: "Filter", aspect: Filter},
		{name: "BBox", aspect: Listing},
		{name: "Extra", aspect: Listing},
		{name: "Checks", aspect: Checks, parts: []field{
			{name: "Every", aspect: Checks},
			{name: "Unique", aspect: Checks},
			{name: "Count", aspect: Checks},
			{name: "Fresh", aspect: Checks},
			{name: "Message", aspect: Checks},
			{name: "Severity", aspect: Checks},
			{name: "Pos", aspect: None},
		}},
		{name: "Service", aspect: Listing},
		{name: "Pos", aspect: None},
		{name: "Field", aspect: None},
		{name: "Private", aspect: Access},
		{name: "AccessFile", aspect: None},
		{name: "MinZoom", aspect: Listing},
		{name: "MaxZoom", aspect: Listing},
		{name: "ChangeLimits", aspect: Limits},
		{name: "RetainedLimits", aspect: Limits},
		{name: "Info", aspect: Labels},
		{name: "Time", aspect: Listing},
		{name: "CRS", aspect: Listing},
		{name: "VisibleIDs", aspect: Import},
		{name: "FixedColumns", aspect: None},
		{name: "Withheld", aspect: Columns},
		{name: "RowSecurity", aspect: Filter},
		{name: "Secured", aspect: None},
		{name: "ExplicitTimes", aspect: Import},
		{name: "OnlyMulti", aspect: Import},
		{name: "RefinedSigns", aspect: None},
		{name: "BarePhones", aspect: None},
		{name: "SignDialect", aspect: None},
		{name: "ImpliedLimits", aspect: Limits},
	},
	"DataSource": {
		{name: "ID", aspect: SourceName},
		{name: "Type", aspect: Table},
		{name: "ConnectionString", aspect: Connection, further: changedDatabase},
		{name: "Data", parts: []field{
			{name: "Path", aspect: FilePath},
			{name: "SHA256", aspect: Table},
			{name: "Size", aspect: SourceName}, // the hash stands for the content
		}},
		{name: "Path", aspect: SourceName},
		{name: "Files", aspect: SourceName}, // Data has one hash of their contents and paths
		{name: "Dialect", aspect: Import},
		{name: "Options", aspect: Import},
		{name: "Capture", aspect: SourceName}, // a captured layer is bound to another data source, whose Table differs
		{name: "Description", aspect: None},
		{name: "Shared", aspect: SourceName},
		{name: "Overrides", aspect: None},
		{name: "Extra", aspect: SourceName},
		{name: "Pos", aspect: None},
		{name: "Field", aspect: None},
	},
}

// changedDatabase returns Database unless two data sources with different connection strings are known to name the same
// PostgreSQL database. For the other types, the string is the path of a file.
func changedDatabase(before, after reflect.Value) Set {
	isPostgreSQL := func(source reflect.Value) bool { return source.FieldByName("Type").String() == "PostgreSQL" }
	connection := func(source reflect.Value) string { return source.FieldByName("ConnectionString").String() }
	if isPostgreSQL(before) && isPostgreSQL(after) && connstring.SameDatabase(connection(before), connection(after)) {
		return None
	}
	return Database
}

func tableOf(t reflect.Type) []field {
	fields, found := tables[t.Name()]
	if !found {
		panic("aspect: no table for " + t.String())
	}
	return fields
}
