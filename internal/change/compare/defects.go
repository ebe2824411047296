package compare

import (
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"github.com/honua-io/honua-gitops/internal/dataset/pairing"
	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

// defects are the occurrences of one kind of damage in one version of a layer.
type defects struct {
	singular, plural string
	count            int
	rows             []uint32 // ascending
	// habitual means that this is how the file is written, such as with a delimiter at the end of each row.
	habitual bool
}

// defects returns an entry for each kind, in a fixed order.
func (v *view) defects() []defects {
	unreadable := slices.DeleteFunc(v.index.Defective(reader.UnreadablePosition), func(row uint32) bool { return !v.shows(int(row)) })
	skipped, _ := v.index.Skipped()
	return []defects{
		{singular: "position cannot be read", plural: "positions cannot be read", count: len(unreadable), rows: unreadable},
		v.misshapenRows(reader.ShortRow, "too few cells"),
		v.misshapenRows(reader.LongRow, "too many cells"),
		{singular: "line of one cell is left out", plural: "lines of one cell are left out", count: skipped},
		v.repeatedIDs(),
	}
}

// misshapenRows includes hidden rows, because the filter may have read the wrong cell.
func (v *view) misshapenRows(kind reader.Defect, problem string) defects {
	rows := v.index.Defective(kind)
	return defects{
		singular: "row has " + problem, plural: "rows have " + problem,
		count: len(rows), rows: rows, habitual: 2*len(rows) > v.index.Len(),
	}
}

// repeatedIDs counts the visible features that lose their id. The rows include those that keep it, which may be the new ones.
func (v *view) repeatedIDs() defects {
	d := defects{singular: "id is repeated", plural: "ids are repeated"}
	for row, owner := range v.index.LayerIDs(v.layer).Repeated() {
		if v.shows(row) {
			d.count++
			d.rows = append(d.rows, uint32(owner), uint32(row))
		}
	}
	slices.Sort(d.rows)
	d.rows = slices.Compact(d.rows)
	return d
}

// newDefects returns the sign new-defects, or nothing. pairs tells the new defects from the old ones, and may be nil.
func newDefects(old, next *view, pairs *pairing.Result) []pairing.Evidence {
	if !old.index.HasDefectCounts() || !next.index.HasDefectCounts() {
		return nil
	}
	var messages []string
	var rows []int
	before := old.defects()
	for kind, is := range next.defects() {
		was := before[kind]
		if is.count <= was.count || was.habitual {
			continue
		}
		message := english.Plural(is.count, is.singular, is.plural)
		if was.count > 0 {
			message += ", up from " + quantity.Number(was.count)
		}
		messages = append(messages, message)
		for _, row := range is.rows {
			if !was.includesPartner(int(row), pairs) {
				rows = append(rows, int(row))
			}
		}
	}
	if len(messages) == 0 {
		return nil
	}
	return []pairing.Evidence{{Code: model.SignNewDefects, Message: strings.Join(messages, "; "), Rows: ascending(rows)}}
}

// includesPartner reports whether a new row is known to have had the defect before.
func (d defects) includesPartner(row int, pairs *pairing.Result) bool {
	if pairs == nil || len(d.rows) == 0 {
		return false
	}
	pair, _ := pairs.DifferenceAt(row)
	_, found := slices.BinarySearch(d.rows, uint32(pair.Before))
	return found && pair.Before >= 0
}
