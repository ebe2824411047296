package filediff

import (
	"bytes"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/layeredit"
	"github.com/honua-io/honua-gitops/internal/change/compare"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
)

// rowNumberColumns returns the columns that the export has numbered. Removing one row changes them in all that follow.
func (c *comparison) rowNumberColumns() (columns []string) {
	if c.before.index == nil || c.after.index == nil || len(c.options.Columns) > 0 {
		return nil
	}
	for _, column := range c.after.index.Columns() {
		if _, existed := c.before.column(column.Name); !existed || column.Type != "integer" {
			continue
		}
		isCountingKey := column.Name == c.after.layer.IDColumn && layeredit.CountsRows(c.after.index, column.Name)
		if !isCountingKey && !layeredit.NumbersRows(c.after.index, column) {
			continue
		}
		// Row numbers that overwrite real ids are a change.
		if layeredit.IsCounterName(column.Name) || layeredit.CountsRows(c.before.index, column.Name) {
			columns = append(columns, column.Name)
		}
	}
	return columns
}

// countRenumbered counts the features whose id changes, and those whose row number changes, in a counter column or as
// their id. It ignores the ids that Honua generates for features without a unique one.
func (c *comparison) countRenumbered(review *compare.Review, counters []string) (ids, rowNumbers int) {
	for _, column := range counters {
		rowNumbers = max(rowNumbers, c.countChanged(review, column))
	}
	key := c.after.layer.IDColumn
	isPositional := func(s *side) bool { return !s.hasIDs() || layeredit.CountsRows(s.index, key) }
	switch {
	case review.Change.Renumbered == 0, !c.before.hasIDs() && !c.after.hasIDs():
		return 0, rowNumbers
	case isPositional(c.before) && isPositional(c.after):
		return 0, max(rowNumbers, review.Change.Renumbered)
	case c.before.hasIDs() && c.after.hasIDs():
		return c.countChanged(review, key), rowNumbers
	}
	return review.Change.Renumbered, rowNumbers
}

// countChanged counts the pairs that differ in a column, or with "" in their own ids.
func (c *comparison) countChanged(review *compare.Review, column string) (count int) {
	for before, after := range review.Pairs().MatchedRows() {
		was := rawjson.Plain(c.before.index.GivenID(column, before))
		if is := rawjson.Plain(c.after.index.GivenID(column, after)); !bytes.Equal(was, is) {
			count++
		}
	}
	return count
}
