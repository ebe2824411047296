package compare

import (
	"fmt"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"github.com/honua-io/honua-gitops/internal/dataset/pairing"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

// withTotalLoss adds the sign column-emptied if a file loses most of its geometries or most of its columns, and
// count-dropped if it loses all features, however few they were.
func withTotalLoss(found []pairing.Evidence, old, next *view, change datachange.Summary) []pairing.Evidence {
	dropped := slices.ContainsFunc(found, func(e pairing.Evidence) bool { return e.Code == model.SignCountDropped })
	if old.count() > 0 && next.count() == 0 && !dropped {
		message := "no feature is left of " + quantity.Number(old.count())
		found = append(found, pairing.Evidence{Code: model.SignCountDropped, Message: message, Rows: ascending(nil)})
	}
	messages := slices.Concat(lostGeometries(old, next, change), lostColumns(old, next, change))
	if len(messages) == 0 {
		return found
	}
	message := strings.Join(messages, "; ")
	for i := range found {
		if found[i].Code == model.SignColumnEmptied { // a comparison has one sign for each code
			found[i].Message = message + "; " + found[i].Message
			return found
		}
	}
	return append(found, pairing.Evidence{Code: model.SignColumnEmptied, Message: message, Rows: ascending(nil)})
}

// lostGeometries returns a message if most features that had a geometry lose it, or nothing.
func lostGeometries(old, next *view, change datachange.Summary) []string {
	had := old.geometryCount()
	has := next.geometryCount()
	// Features that lose their values too cannot be paired. Then the totals tell.
	moreWithout := (next.count() - has) - (old.count() - had)
	lost := max(change.LostGeometry, min(had-has, moreWithout))
	total := min(had, has+lost) // without the features that are removed
	if 2*lost <= total {
		return nil
	}
	return []string{fmt.Sprintf("the geometry is lost in %s of %s", quantity.Number(lost), english.Plural(total, "feature", "features"))}
}

func (v *view) geometryCount() (count int) {
	for _, row := range v.side.Rows {
		if !rawjson.IsNull(v.index.Geometry(int(row))) {
			count++
		}
	}
	return count
}

// lostColumns returns a message if most columns are removed, or nothing. A renamed column is not removed.
func lostColumns(old, next *view, change datachange.Summary) []string {
	if next.count() == 0 { // an empty GeoJSON file has no columns
		return nil
	}
	// The coordinate columns of a CSV file are its geometry, and would outnumber a few lost attributes.
	isCoordinate := func(name string) bool {
		return slices.ContainsFunc(old.coordinateColumns, func(column string) bool {
			return strings.EqualFold(column, name) || strings.HasPrefix(column, name+".") // a nested member of a JSON record
		})
	}
	removed := slices.DeleteFunc(slices.Clone(change.Columns.Removed), isCoordinate)
	total := 0
	for _, column := range old.side.Columns {
		if !isCoordinate(column.Name) {
			total++
		}
	}
	if 2*len(removed) <= total {
		return nil
	}
	return []string{fmt.Sprintf("the file loses %s of %s: %s",
		quantity.Number(len(removed)), english.Plural(total, "column", "columns"), quantity.List(removed, namedColumns))}
}
