package datachange

import (
	"time"

	"github.com/honua-io/honua-gitops/internal/model"
)

// Summary says how the features of a layer change. It covers only the features and properties that the layer shows.
type Summary struct {
	Added   int `json:"added"`
	Removed int `json:"removed"`
	Moved   int `json:"moved"`   // they have another geometry, and maybe other properties
	Changed int `json:"changed"` // they have other properties only
	// Edited is the number of features that a person should look at: those of the four numbers above, unless they change only
	// in columns that are Rewritten.
	Edited       int `json:"edited"`
	Renumbered   int `json:"renumbered"`   // they get another id
	Rounded      int `json:"rounded"`      // their geometry or a number is written differently, but is the same within the tolerance
	LostGeometry int `json:"lostGeometry"` // those of Moved that have no geometry any more
	// GainedGeometry counts those of Moved that had no geometry before.
	GainedGeometry int `json:"gainedGeometry,omitempty"`
	// Columns is nil if the columns are not known.
	Columns *ColumnChanges `json:"columns,omitempty"`
	// MatchedBy says how the features were paired: MatchedByID or MatchedByContent.
	MatchedBy string `json:"matchedBy,omitempty"`
	// Displaced are those of Moved that move by a tenth of the extent's diagonal or more, and Distance is the median of their
	// ways, in metres.
	Displaced int     `json:"displaced,omitempty"`
	Distance  float64 `json:"distance,omitempty"`
	// Reshaped counts those of Moved whose geometry is not merely shifted.
	Reshaped int `json:"reshaped,omitempty"`
	// MedianMove and LargestMove are how far the moved features move, in metres between the centres of their boxes.
	MedianMove  float64 `json:"medianMove,omitempty"`
	LargestMove float64 `json:"largestMove,omitempty"`
	// Revealed are those of Added that the layer's filter hid before.
	Revealed int `json:"revealed,omitempty"`
	// StableIDColumn would have kept the ids, if most of them change and there is such a column. StableIDGaps counts the
	// features whose value in it is missing or repeats another.
	StableIDColumn string `json:"stableIdColumn,omitempty"`
	StableIDGaps   int    `json:"stableIdGaps,omitempty"`
	// ReassignedIDs counts the earlier features that get another id because model.Layer.VisibleIDs changes. They are not
	// among Renumbered, because the data do not cause that. A plan stores the number in a warning.
	ReassignedIDs int `json:"-"`
	// Signs are the signs of a broken export. Plans of releases before 0.5.0 have none.
	Signs []Sign `json:"signs,omitempty"`
	// Replaced are those of Moved that keep less than half of their values, and of their texts.
	Replaced int `json:"replaced,omitempty"`
	// Incomplete means that the new file says of itself that features are missing.
	Incomplete bool `json:"incomplete,omitempty"`
	// Before and After are the numbers of features. They are nil if they are not known.
	Before *int `json:"before"`
	After  *int `json:"after"`
	// Compared is false if the features were not compared one by one. The first four numbers are 0 then, and Reason says
	// why.
	Compared bool   `json:"compared"`
	Reason   string `json:"reason,omitempty"`
	// ExtentBefore and ExtentAfter are the boxes around the features, as west, south, east and north in degrees. They are
	// there only if the features were not compared one by one.
	ExtentBefore []float64 `json:"extentBefore,omitempty"`
	ExtentAfter  []float64 `json:"extentAfter,omitempty"`
	// ProfiledAt is when Before and After were read from a database. It is zero for files.
	ProfiledAt time.Time `json:"profiledAt,omitzero"`
	// WholeTable means that they ignore the layer's filter, and Estimated that one of them is the database's estimate.
	WholeTable bool `json:"wholeTable,omitempty"`
	Estimated  bool `json:"estimated,omitempty"`
	// Risk is the least risk of a plan that removes so many features, as the policy says; 0 if it says nothing.
	Risk model.Risk `json:"risk,omitempty"`
}

// The values of Summary.MatchedBy.
const (
	MatchedByID      = "id"
	MatchedByContent = "content"
)

// Invisible reports whether readers get the same features as before, because only hidden rows, unpublished columns or the
// formatting of the file change.
func (c Summary) Invisible() bool {
	if !c.Compared || c.Columns == nil {
		return false
	}
	features := c.Added + c.Removed + c.Moved + c.Changed + c.Renumbered + c.Rounded
	columns := len(c.Columns.Added) + len(c.Columns.Removed) + len(c.Columns.Renamed) + len(c.Columns.Retyped) + len(c.Columns.Changed)
	return features+columns == 0
}

// kept returns the number of features that are there both before and after.
func (c Summary) kept() int {
	if c.Before == nil {
		return 0
	}
	return *c.Before - c.Removed
}

// mostly reports whether a number is more than half of the features that stay.
func (c Summary) mostly(count int) bool { return count > 0 && 2*count > c.kept() }

// LosesRows reports whether features were removed. The summary may be nil.
func (c *Summary) LosesRows() bool {
	if c == nil {
		return false
	}
	return c.Removed > 0 || (c.Before != nil && c.After != nil && *c.After < *c.Before)
}

// LosesColumns reports whether columns were removed or emptied. The summary may be nil.
func (c *Summary) LosesColumns() bool {
	return c != nil && c.Columns != nil && len(c.Columns.Removed)+len(c.Columns.Emptied) > 0
}
