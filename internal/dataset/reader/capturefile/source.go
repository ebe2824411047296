package capturefile

// Source says which database relations the rows of a capture come from. Relations are written as "schema.name".
type Source struct {
	// Database is the name of the database, and Relation the table or view that was read.
	Database, Relation string
	// BaseTables lists Relation itself, and every relation that it reads through views. If a listed relation is a
	// partition or inherits from another table, its parent tables are listed too.
	BaseTables []string
	// Materialized has one opaque value for each materialized view in BaseTables. The value changes when the view is refreshed,
	// unless the refresh is concurrent.
	Materialized []string
	// Referenced lists the tables to which the foreign keys of BaseTables refer.
	Referenced []string
}

// Definition holds hashes of the views and row-level security policies that determine which rows a query of a captured
// table returns. A Definition is not stored in the capture's file. The replicated state stores it as JSON, so the JSON
// names of its fields must never change.
type Definition struct {
	// SQL is a hash of the SQL text of the views and policies, as returned by functions such as pg_get_viewdef. It is
	// empty if getting that text would have meant waiting for a lock, or if release 0.7.0 took the capture.
	SQL string `json:"definition,omitempty"`
	// SystemCatalog is a hash of the views and policies as the system catalog stores them. Unlike the field SQL, it can be
	// computed without a lock, but it changes whenever a view is recreated, even with the same text. SystemCatalog and Effects
	// are empty in captures taken before the cluster finished its upgrade to 0.9.0 (format.DefinitionEffects).
	SystemCatalog string `json:"catalog,omitempty"`
	// Effects is a hash of how row-level security applies to the roles involved: the role that reads the table, and each
	// role that owns one of the views. For each role, the hash covers either that the role bypasses row-level security,
	// or which policies apply to the role.
	Effects string `json:"effects,omitempty"`
}

// Changed reports whether `later` differs from d in a way that could change which rows a query of the table returns. If
// a field of d is empty, as when an earlier release did not record it, that field is not compared.
func (d Definition) Changed(later Definition) bool {
	switch {
	case d.Effects != "" && d.Effects != later.Effects:
		return true
	case d.SQL != "" && later.SQL != "":
		return d.SQL != later.SQL
	}
	return d.SystemCatalog != "" && d.SystemCatalog != later.SystemCatalog
}

// ForeignKeys lists the relations behind a table or view (see Source.BaseTables), and the tables that their foreign keys
// reference.
type ForeignKeys struct {
	BaseTables, Referenced []string
}
