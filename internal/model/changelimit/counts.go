package changelimit

import (
	"cmp"
	"slices"
)

// DefaultIDName stands for the feature ids in Limits.Columns if no column has them.
const DefaultIDName = "id"

// Counts say how the features change that a layer shows. They have no values of rows. The replicated state stores Counts
// as JSON, so the names of the fields never change.
type Counts struct {
	Before int `json:"before"`
	After  int `json:"after"`
	// Compared is false if only the totals are known.
	Compared bool `json:"compared,omitempty"`
	// Removed includes LostGeometry, and Moved does not.
	LostGeometry int `json:"lostGeometry,omitempty"`
	Removed      int `json:"removed,omitempty"`
	Added        int `json:"added,omitempty"`
	Moved        int `json:"moved,omitempty"`
	// Unrecognized are those of Moved that have no unique value in common with the feature that they were. Without a stable
	// id, each may as well be one removed and one added feature.
	Unrecognized int `json:"unrecognized,omitempty"`
	// StableIDs means that this change gives no reason to doubt the ids.
	StableIDs bool `json:"stableIds,omitempty"`
	// IDs counts the features that get another id. IDColumn names the column that has the ids.
	IDs      int    `json:"ids,omitempty"`
	IDColumn string `json:"idColumn,omitempty"`
	// Columns are the published columns in which a value changes.
	Columns []ColumnCount `json:"columns,omitempty"`
	// From describes the earlier load, and To the new one. Both are nil in captures that 0.8.0 recorded.
	From *Load `json:"from,omitempty"`
	To   *Load `json:"to,omitempty"`
	// First means that there is no earlier load, so that only bounds apply.
	First bool `json:"first,omitempty"`
}

// ColumnCount counts the features that get another value in a column.
type ColumnCount struct {
	Name    string `json:"name"`
	Changed int    `json:"changed"`
	// Routine are those of Changed in which a date moves forward, or a coordinate follows its geometry.
	Routine int `json:"routine,omitempty"`
	// Future counts those of the Routine changes that set a date in the future, which means more than a day after the
	// table was read or the file was committed.
	Future int `json:"future,omitempty"`
}

func (c ColumnCount) unusual() int { return c.Changed - c.Routine }

// Size is one number for the extent of a change, by which two changes can be compared.
func (c Counts) Size() int {
	largest := 0
	for _, column := range c.Columns {
		if column.Name != c.IDColumn {
			largest = max(largest, column.unusual())
		}
	}
	return c.Removed + c.Added + c.Moved + largest
}

// Trimmed returns the counts with at most limit columns, which are those that change most.
func (c Counts) Trimmed(limit int) Counts {
	byChanges := func(a, b ColumnCount) int {
		return cmp.Or((b.unusual()+b.Future)-(a.unusual()+a.Future), b.Changed-a.Changed)
	}
	c.Columns = slices.SortedStableFunc(slices.Values(c.Columns), byChanges)
	c.Columns = c.Columns[:min(limit, len(c.Columns))]
	return c
}

// reversed returns the removals and additions with which the layer would return to its size.
func (c Counts) reversed() Counts {
	replaced := min(c.Removed, c.Added)
	return Counts{
		Before: c.After, After: c.Before, Compared: true,
		Removed: replaced + max(0, c.After-c.Before),
		Added:   replaced + max(0, c.Before-c.After),
	}
}

// Record summarises how one load changed a layer. Suggested limits are computed from the records of recent loads.
type Record struct {
	Counts Counts
	// Reasons are the codes of the risk reasons in the load's plan.
	Reasons []string
}
