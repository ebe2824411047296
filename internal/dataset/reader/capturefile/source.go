package capturefile

// Source says where the rows of a read come from. Each relation is a schema, a dot, and a name.
type Source struct {
	// Database is the name of the database, and Relation the table or view that was read.
	Database, Relation string
	// BaseTables are that relation, those that its views read, and the tables of which these are partitions or children.
	BaseTables []string
	// Materialized has a value for each materialized view among them, which changes when that is refreshed.
	Materialized []string
}

// Definition describes what decides which rows a read gets. It is not in the file, because it is no part of the rows.
// The replicated state stores it as JSON, so the names of its fields never change.
type Definition struct {
	// SQL is a digest of the views and policies as the database prints them. It is empty if that would have had to wait
	// for a lock, and in captures of 0.7.0.
	SQL string `json:"definition,omitempty"`
	// Catalog is a digest of the same as the database stores them. Reading it needs no lock, but it changes whenever a
	// view is created again. It exists from format 9 on, like Effects.
	Catalog string `json:"catalog,omitempty"`
	// Effects is a digest of which policies apply to the reading role and to the owners of views, and who bypasses them.
	Effects string `json:"effects,omitempty"`
}

// Changed reports whether a later read may get other rows than this one because of its definition. What only the later
// read has recorded is no change.
func (d Definition) Changed(later Definition) bool {
	switch {
	case d.Effects != "" && d.Effects != later.Effects:
		return true
	case d.SQL != "" && later.SQL != "":
		return d.SQL != later.SQL
	}
	return d.Catalog != "" && d.Catalog != later.Catalog
}

// ForeignKeys has the base tables of a table, as in Source, and those that their foreign keys refer to.
type ForeignKeys struct {
	BaseTables, Referenced []string
}
