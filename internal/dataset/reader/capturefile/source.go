package capturefile

// Source says which database relations the rows of a capture come from. Relations are written as "schema.name".
type Source struct {
	// Database is the name of the database, and Relation the table or view that was read.
	Database, Relation string
	// BaseTables lists Relation itself, every relation that it reads through views, and the parents of any partitions or child
	// tables among them.
	BaseTables []string
	// Materialized has one opaque value for each materialized view in BaseTables. The value changes when the view is refreshed,
	// unless the refresh is concurrent.
	Materialized []string
}

// Definition has digests of the views and row-level security policies that determine which rows a query of the table returns. It
// is not stored in the capture's file, because it is not part of the rows. The replicated state stores it as JSON, so the names
// of its fields must never change.
type Definition struct {
	// SQL is a digest of the views and policies as the database prints them. It is empty if printing them would have had to
	// wait for a lock, and in captures that 0.7.0 took.
	SQL string `json:"definition,omitempty"`
	// Catalog is a digest of the views and policies as the system catalog stores them. Unlike SQL, it can be read without a
	// lock, but it changes whenever a view is recreated, even with the same text. Catalog and Effects exist from format 9 on.
	Catalog string `json:"catalog,omitempty"`
	// Effects is a digest of which policies apply to the reading role and to the owners of views, and of which of these roles
	// bypass row-level security.
	Effects string `json:"effects,omitempty"`
}

// Changed reports whether later differs from d in a way that could change which rows a query of the table returns. If a
// field of d is empty, as when an earlier release did not record it, that field is not compared.
func (d Definition) Changed(later Definition) bool {
	switch {
	case d.Effects != "" && d.Effects != later.Effects:
		return true
	case d.SQL != "" && later.SQL != "":
		return d.SQL != later.SQL
	}
	return d.Catalog != "" && d.Catalog != later.Catalog
}

// ForeignKeys lists the base tables of a table, as in Source, and the tables that their foreign keys reference.
type ForeignKeys struct {
	BaseTables, Referenced []string
}
