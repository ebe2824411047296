package console

import (
	"context"
	"slices"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/exposure"
)

// gain is what the audience of one layer can read in a preview, and could not read before.
type gain struct {
	audience string
	// columns are new for at least some rows, and hidden are those of them that the audience could read in no row.
	columns, hidden exposure.Columns
}

// gainOf compares a layer with the version before it. description is nil if a database would have to be asked for it.
func gainOf(ctx context.Context, v versions, description *geo.Description) gain {
	id := v.after.Definition().ID
	after := slices.DeleteFunc(v.next.Model().Grants(), func(g exposure.Grant) bool { return g.Layer != id })
	if description != nil {
		for i := range after {
			after[i].Columns = withNames(after[i].Columns, description.Properties)
		}
	}
	before := earlierGrants(ctx, v.base, id)
	var found gain
	for _, g := range exposure.NewChange(before, after, nil).Gains() {
		found.audience = g.Audience
		found.columns = g.Gained
	}
	for i := range before {
		before[i].Rows = nil // as if no filter had hidden a row
	}
	for _, g := range exposure.NewChange(before, after, nil).Gains() {
		found.hidden = g.Gained
	}
	return found
}

// earlierGrants returns the exposure of the base. A layer without a list of properties shows all columns of its source, but
// those of a file or a capture were the ones that it had then: the next edition may bring more. They are looked up for the
// layer with the given id. Other layers then cover none, which errs towards showing too much.
func earlierGrants(ctx context.Context, b base, id string) []exposure.Grant {
	if b.catalog == nil {
		return nil
	}
	grants := b.catalog.Model().Grants()
	for i := range grants {
		g := &grants[i]
		layer := b.layer(g.Layer)
		if layer != nil && !layer.InMemory() {
			continue
		}
		var published []model.Property
		if layer != nil && g.Layer == id {
			if description, err := layer.Describe(ctx); err == nil { // an unreadable layer shows nothing
				published = description.Properties
			}
		}
		g.Columns = withNames(g.Columns, published)
	}
	return grants
}

// withNames replaces the placeholder for all columns of a source with their names.
func withNames(columns exposure.Columns, published []model.Property) exposure.Columns {
	if !columns.Contains(exposure.OtherColumns) {
		return columns
	}
	names := slices.DeleteFunc(slices.Clone(columns), func(name string) bool { return name == exposure.OtherColumns })
	for _, p := range published {
		names = append(names, p.Name)
	}
	return exposure.NewColumns(names...)
}
