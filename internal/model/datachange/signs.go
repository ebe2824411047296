package datachange

import (
	"fmt"
	"slices"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

// Sign is evidence that an export is broken.
type Sign struct {
	Code string `json:"code"`
	// Message has counts, distances and column names, and never a feature's values, id or position.
	Message string `json:"message"`
	// Status says how the sign affects the risk. plans.Plan.AddData sets it.
	Status string `json:"status,omitempty"`
	// Rows names the first affected rows, such as "lines 12, 17 of stops.csv".
	Rows string `json:"rows,omitempty"`
	// Column is set only for the sign contact-details, which is reported separately for each column.
	Column string `json:"column,omitempty"`
}

// Entry returns the string that a layer has to list in expectedChanges so that this sign does not raise the risk.
func (s Sign) Entry() string {
	if s.IsContactDetails() {
		return model.ContactEntry(s.Column)
	}
	return s.Code
}

// IsContactDetails reports whether the sign is contact-details.
func (s Sign) IsContactDetails() bool { return s.Code == model.SignContactDetails }

// ContactDetails returns the Sign that reports phone numbers or email addresses in `column`. The message reveals nothing
// about the values that were found, because everybody who gets a notification can read the message.
func ContactDetails(column string) Sign {
	message := "readers gain values that look like phone numbers or email addresses, in the column " + column
	return Sign{Code: model.SignContactDetails, Message: message, Column: column}
}

// The values of Sign.Status.
const (
	SignRaised   = "raised"   // it makes the risk High
	SignExpected = "expected" // the layer expects it
	SignWarning  = "warning"  // it only warns: in the review of a file, and in plans that were stored before 0.13.0
	SignUndone   = "undone"   // it only reflects the change that a rollback undoes; AddData keeps this status
)

// EstablishedSigns returns the signs of a broken export that follow from the counts in c. They are therefore also
// available for plans that releases before 0.5.0 stored.
func (c Summary) EstablishedSigns() (signs []Sign) {
	add := func(code, template string, args ...any) {
		signs = append(signs, Sign{Code: code, Message: fmt.Sprintf(template, args...)})
	}
	if c.mostly(c.Displaced) {
		add(model.SignMostMoved, "%s of %s features move far, by a median of %s", quantity.Number(c.Displaced), quantity.Number(c.kept()), quantity.Distance(c.Distance))
	}
	if c.mostly(c.Replaced) {
		add(model.SignMostReplaced, "%s of %s features are replaced by others", quantity.Number(c.Replaced), quantity.Number(c.kept()))
	}
	if c.Columns != nil && len(c.Columns.Emptied) > 0 {
		signs = append(signs, ColumnsEmptied(c.Columns.Emptied))
	}
	if c.leavesExtent() {
		add(model.SignOutliers, "no feature is left in the earlier extent")
	}
	if c.Incomplete {
		add(model.SignIncomplete, "the export says that it is incomplete")
	}
	return signs
}

// AllSigns returns a copy of c.Signs, followed by the established signs that it lacks.
func AllSigns(c Summary) []Sign {
	signs := slices.Clone(c.Signs)
	for _, sign := range c.EstablishedSigns() {
		if !slices.ContainsFunc(signs, func(other Sign) bool { return other.Code == sign.Code }) {
			signs = append(signs, sign)
		}
	}
	return signs
}

// leavesExtent sees lost geometries and swapped axes in a layer that was too large to be compared feature by feature.
func (c Summary) leavesExtent() bool {
	was := c.ExtentBefore
	is := c.ExtentAfter
	if c.Columns == nil || len(was) != 4 || c.After == nil || *c.After == 0 { // plans of earlier releases have no columns
		return false
	}
	if len(is) != 4 || is[1] > was[3] || is[3] < was[1] {
		return true
	}
	// An extent across the antimeridian continues beyond 180, so the other one may meet it a turn further east.
	meets := func(shift float64) bool { return is[0]+shift <= was[2] && is[2]+shift >= was[0] }
	return !meets(0) && !meets(360) && !meets(-360)
}

// ColumnsEmptied returns the sign column-emptied for ColumnChanges.Emptied.
func ColumnsEmptied(names []string) Sign {
	return Sign{Code: model.SignColumnEmptied, Message: "more than half of the values are lost in " + NameColumns(names)}
}

// CountDropped returns the sign count-dropped if a layer shrinks by a fifth, and by five or more features. Otherwise it
// returns nothing.
func CountDropped(before, after int) []Sign { return CountDroppedBy(20, before, after) }

// CountDroppedBy is CountDropped for another percentage.
func CountDroppedBy(percent, before, after int) []Sign {
	const minDrop = 5
	drop := before - after
	if drop < minDrop || 100*drop < percent*before {
		return nil
	}
	message := fmt.Sprintf("the layer shrinks by %d%%, from %s features to %s",
		100*drop/before, quantity.Number(before), quantity.Number(after))
	return []Sign{{Code: model.SignCountDropped, Message: message}}
}
