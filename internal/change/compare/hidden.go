package compare

import (
	"context"
	"fmt"
	"hash/maphash"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"github.com/honua-io/honua-gitops/internal/dataset/pairing"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

// minHiddenRows is the least number of hidden rows whose appearing, all at once, is a sign.
const minHiddenRows = 5

// hiddenCount returns the number of rows that the layer's filter hides.
func (v *view) hiddenCount() int { return v.index.Len() - v.count() }

// hidden returns the rows that the layer's filter hides, with all columns of the file.
func (v *view) hidden() pairing.Side {
	side := v.side
	side.Rows = make([]int32, 0, v.hiddenCount())
	side.Columns = v.index.Columns()
	visible := v.side.Rows
	for row := range int32(v.index.Len()) {
		if len(visible) > 0 && visible[0] == row {
			visible = visible[1:]
		} else {
			side.Rows = append(side.Rows, row)
		}
	}
	return side
}

// revelation says what becomes of the hidden rows that are still in the file.
type revelation struct {
	revealed, stillHidden int
	rows                  []int // the revealed ones, if they are known
}

// followHiddenRows pairs the rows that were hidden.
func followHiddenRows(ctx context.Context, result *pairing.Result, old, next *view) (revelation, error) {
	if old.hiddenCount() == 0 || result.Change.Added == 0 {
		return revelation{}, nil
	}
	rows, stillHidden, err := result.Reveal(ctx, old.hidden(), next.hidden())
	return revelation{revealed: len(rows), stillHidden: stillHidden, rows: rows}, err
}

// estimateHiddenRows is followHiddenRows without pairs. If the layer grows, it assumes that no hidden row was deleted.
func estimateHiddenRows(old, next *view) revelation {
	if next.count() <= old.count() {
		return revelation{}
	}
	return revelation{revealed: old.hiddenCount() - next.hiddenCount(), stillHidden: next.hiddenCount()}
}

// hiddenRowsSign returns the sign hidden-rows-appear, or nothing.
func hiddenRowsSign(ctx context.Context, old, next *view, r revelation, added int) []pairing.Evidence {
	if sign := skippedRowsSign(old, next, added); sign != nil {
		return sign
	}
	if next.layer.Filter == "" { // removing a filter is a change of the configuration, with a risk of its own
		return nil
	}
	var found []string
	mostAppear := r.revealed >= minHiddenRows && r.revealed > r.stillHidden
	if mostAppear && r.stillHidden == 0 {
		found = append(found, fmt.Sprintf("the filter hid %s rows, and now hides none of them", quantity.Number(old.hiddenCount())))
	}
	for _, column := range next.excludingColumns(ctx) {
		if rows := unseenValues(old, next, column); len(rows) > 0 {
			found = append(found, fmt.Sprintf("%s a new value in %s, which the filter does not exclude",
				english.Plural(len(rows), "visible row has", "visible rows have"), column))
			r.rows = append(r.rows, rows...)
			break
		}
	}
	sign := pairing.Evidence{Code: model.SignHiddenRowsAppear, Rows: ascending(r.rows)}
	switch {
	case len(found) > 0:
		sign.Message = strings.Join(found, "; ")
	case mostAppear:
		sign.Message = fmt.Sprintf("%s of %s hidden rows become visible", quantity.Number(r.revealed), quantity.Number(r.revealed+r.stillHidden))
	default:
		return nil
	}
	return []pairing.Evidence{sign}
}

// skippedRowsSign returns the sign hidden-rows-appear for the rows that a sheet hid, or nothing. An index lacks those rows, so
// they cannot be paired: as many count as revealed as the sheet hides fewer, up to the number of features that are new.
func skippedRowsSign(old, next *view, added int) []pairing.Evidence {
	stillHidden := next.index.SkippedRows()
	revealed := min(old.index.SkippedRows()-stillHidden, added)
	if revealed < minHiddenRows || revealed <= stillHidden {
		return nil
	}
	message := fmt.Sprintf("the sheet hid %s rows, and now hides %s", quantity.Number(old.index.SkippedRows()), quantity.Number(stillHidden))
	return []pairing.Evidence{{Code: model.SignHiddenRowsAppear, Message: message, Rows: ascending(nil)}}
}

// excludingColumns returns the text columns that the layer's filter tests with <>, NOT IN or NOT LIKE. Such a test lets every
// value pass that its author did not foresee, such as another spelling.
func (v *view) excludingColumns(ctx context.Context) (columns []string) {
	filter, err := cql.ParseText(v.layer.Filter, cql.Schema{Properties: v.index.Describe(ctx, v.layer).Filterable, EPSG: geo.WGS84})
	if err != nil {
		return nil // the file is empty
	}
	add := func(negated bool, column, columnType string) {
		if negated && columnType == "string" && !slices.Contains(columns, column) {
			columns = append(columns, column)
		}
	}
	for pending := []cql.Node{filter.Root}; len(pending) > 0; pending = pending[1:] {
		switch node := pending[0].(type) {
		case cql.All:
			pending = append(pending, node...)
		case cql.Any:
			pending = append(pending, node...)
		case *cql.Comparison:
			add(node.Operator == cql.NotEqual, node.Property, node.Type)
		case *cql.FoldedComparison:
			add(node.Operator == cql.NotEqual, node.Property, node.Type)
		case *cql.Among:
			add(node.Not, node.Property, node.Type)
		case *cql.Match:
			add(node.Not, node.Property, node.Type)
		}
	}
	return columns
}

// unseenValues returns the visible rows whose value in a column no visible row had before.
func unseenValues(old, next *view, column string) (rows []int) {
	seed := maphash.MakeSeed()
	hash := func(v *view, row int32) (uint64, bool) {
		value := rawjson.Member(v.index.Properties(int(row)), column)
		if rawjson.IsNull(value) {
			return 0, false
		}
		return maphash.Bytes(seed, rawjson.Plain(value)), true
	}
	seen := make([]uint64, 0, old.count())
	for _, row := range old.side.Rows {
		if value, ok := hash(old, row); ok {
			seen = append(seen, value)
		}
	}
	slices.Sort(seen)
	seen = slices.Compact(seen)
	for _, row := range next.side.Rows {
		value, ok := hash(next, row)
		if _, found := slices.BinarySearch(seen, value); ok && !found {
			rows = append(rows, int(row))
		}
	}
	return rows
}
