package pairing

import (
	"fmt"
	"strings"

	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

// maxNamedColumns limits the columns that the message of a sign names.
const maxNamedColumns = 3

// findSigns looks for the signs of a broken export that need pairs. Each detector returns its message, or "". Most of them
// decide from the tally that they need not read the features again.
func (r *Result) findSigns(t *tally) {
	if *r.Change.Before == 0 { // there is nothing to compare with
		return
	}
	for _, sign := range []catalog.Sign{
		{Code: catalog.SignOutliers, Message: r.outliers(t)},
		{Code: catalog.SignDuplicates, Message: r.duplicates()},
		{Code: catalog.SignMostMoved, Message: r.mostMoved(t)},
		{Code: catalog.SignGarbledText, Message: r.garbledText(t)},
		{Code: catalog.SignColumnUniform, Message: r.uniformColumn(t)},
	} {
		if sign.Message != "" {
			r.Change.Signs = append(r.Change.Signs, sign)
		}
	}
}

func listColumns(names []string) string {
	if more := len(names) - maxNamedColumns; more > 0 {
		return fmt.Sprintf("%s and %s", strings.Join(names[:maxNamedColumns], ", "), quantity.Count(more, "more column", "more columns"))
	}
	return strings.Join(names, ", ")
}

// outOf formats "186 of 1,855 features".
func outOf(count, total int) string {
	return quantity.Number(count) + " of " + quantity.Count(total, "feature", "features")
}
