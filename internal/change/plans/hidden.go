package plans

import (
	"slices"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/exposure"
)

// HiddenLayers returns the lower-case ids of the public layers of served whose data a later version hides, sorted (I40). To
// hide is to make a layer private, to remove it, or to show fewer rows or columns of the same source. Data that the later
// version shows under another name are not hidden, and neither are rows that a new export lacks.
func HiddenLayers(served, later *model.Model) (ids []string) {
	grants := later.Grants()
	successors := byID(grants, func(g *exposure.Grant) string { return g.Layer })
	for _, lost := range exposure.NewChange(grants, served.Grants(), nil).Gains() {
		id := model.Fold(lost.Layer)
		next := successors[id]
		if lost.IsPublic() && (next == nil || !next.IsPublic() || showsLess(next, lost.Grant)) {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// showsLess reports whether a grant has fewer rows or columns of a source than an earlier one. A table of the same name counts
// as the same source, so that a new host or password in the same commit makes no difference.
func showsLess(next, earlier *exposure.Grant) bool {
	sharesSource := slices.ContainsFunc(next.Sources, func(a exposure.Source) bool {
		return slices.ContainsFunc(earlier.Sources, func(b exposure.Source) bool {
			return a.Table == b.Table && (a.Table != "" || a.Location == b.Location)
		})
	})
	lacks := func(column string) bool { return !next.Columns.Contains(column) }
	fewerColumns := lacks(exposure.OtherColumns) && slices.ContainsFunc(earlier.Columns, lacks)
	return sharesSource && (fewerColumns || !earlier.Rows.Within(next.Rows))
}
