package layeredit

import (
	"strings"

	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

// takeComments makes the comments of a table and of its published columns the descriptions of a new layer. It returns a
// warning if there are any, because they were written for the users of the database.
func (d *draft) takeComments(found *registry.Discovery) (warnings []string) {
	var taken, columns []string
	d.description = strings.TrimSpace(found.Comments[""])
	if d.description != "" {
		taken = append(taken, "the table")
	}
	for i := range d.properties {
		p := &d.properties[i]
		p.Description = strings.TrimSpace(found.Comments[p.Name])
		if p.Description != "" {
			columns = append(columns, p.Name)
		}
	}
	if len(columns) > 0 {
		const maxNamed = 10
		taken = append(taken, quantity.List(columns, maxNamed))
	}
	if len(taken) == 0 {
		return nil
	}
	return []string{"the database's comments on " + strings.Join(taken, " and on ") +
		" are published as descriptions; read them in the layer's file before you commit"}
}
