package postgis

import (
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
)

// requireRowSecurity refuses a table that has lost its row-level security, because all its rows would be served (I40).
//
// A load can replace the table while its description is cached. So each statement tests the table too, and fails as if a table
// were missing. The source then looks the table up again.
func (p *mapping) requireRowSecurity(layer *model.Layer) error {
	t := p.table
	switch {
	case layer.RowSecurity == model.RowSecurityNone:
	case t.rowSecurity:
		name := "E'" + strings.NewReplacer(`\`, `\\`, "'", "''").Replace(t.quoted) + "'::pg_catalog.text"
		p.guard = "(SELECT WHERE (CASE WHEN pg_catalog.row_security_active(" + name + ") THEN 'pg_catalog.pg_class' " +
			"ELSE 'pg_catalog.row_security_removed' END)::pg_catalog.text::pg_catalog.regclass IS NOT NULL) AS secured, "
	case t.wasSecured || layer.Secured:
		return changed(layer, "it has lost its row-level security; restore that, or set rowSecurity: none to serve all its rows")
	}
	return nil
}
