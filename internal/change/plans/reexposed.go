package plans

import (
	"slices"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/exposure"
)

// Reexposed lists the layers in which a rollback to target shows an audience something that the active version withholds,
// such as "wells (rows)". Another table or file counts, since it may have more of both; another host does not.
func Reexposed(active, target *model.Model) (list []string) {
	current := byID(active.Grants(), func(g *exposure.Grant) string { return g.Layer })
	before, after := layerDatabases(active), layerDatabases(target)
	for _, gain := range newExposureDiff(active, target, nil).change.Gains() {
		id := model.Fold(gain.Layer)
		now := current[id]
		if now == nil || (!now.IsPublic() && now.Audience != gain.Audience) {
			list = append(list, gain.Layer+" (the whole layer)")
			continue
		}
		sameDatabase := before[id] != "" && before[id] == after[id]
		sameData := func(a, b exposure.Source) bool {
			return a.Table == b.Table && (sameDatabase || a.Location == b.Location)
		}
		if !slices.EqualFunc(now.Sources, gain.Sources, sameData) {
			list = append(list, gain.Layer+" (its earlier source)")
		}
		if !gain.Rows.Within(now.Rows) {
			list = append(list, gain.Layer+" (rows)")
		}
		withheld := func(column string) bool { return !now.Columns.Contains(column) }
		if withheld(exposure.OtherColumns) && slices.ContainsFunc(gain.Columns, withheld) {
			list = append(list, gain.Layer+" (columns)")
		}
	}
	return list
}
