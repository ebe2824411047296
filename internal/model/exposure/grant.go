// Package exposure decides who gains access to which data when one version of an environment replaces another. It is
// pure, and judges the effect of a configuration, not its text.
//
// The exposure of a version is a list of grants, one for each layer. A gain is a column, for some rows, that no single
// earlier grant to the same audience or to the public covers. Identity errs on the safe side in both directions: only
// data that is certainly the same is covered, and data that may be the same counts as private.
//
// # Restrictions
//
// The state keeps restrictions: what private layers showed, with the public extracts as exceptions. Each restriction is
// self-contained, so rollbacks, restores and lagging nodes can merge lists of them without weakening any. A rollback
// replaces a restriction only to exempt a public layer that returns to other database hosts.
//
// # Identity of data
//
// Data is treated as private if its path, content, table name or layer id could be that of a private layer. Sources are
// compared after the driver has resolved them.
//
// The test for data that was already visible is stricter: the earlier layer must have the same path or content, or the
// same connection and table. Changing a password or a timeout does not make it a different connection.
package exposure

// Public is the audience of a grant that needs no credentials.
const Public = ""

// Grant is what one layer shows, and to whom.
type Grant struct {
	// Layer is the id of the layer. It is empty for a grant that is known only from a restriction.
	Layer string
	// Audience is Public, or the lower-case id of the service whose readers may read the layer.
	Audience string
	Sources  []Source
	Columns  Columns
	Rows     Rows
	// Aliases are those of the terms of Rows. A grant that was stored has none.
	Aliases TermAliases
}

// IsPublic reports whether anybody can read the layer.
func (g *Grant) IsPublic() bool { return g.Audience == Public }

// shows reports whether the grant includes a column for all of the given rows.
func (g *Grant) shows(column string, rows Rows) bool {
	return g.Columns.has(column) && rows.Within(g.Rows)
}
