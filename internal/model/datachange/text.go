package datachange

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/dustin/go-humanize/english"

	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

// mainColumns is how many changed columns the line of a layer names, unless it is wide.
const mainColumns = 3

// String returns the change in words, such as "12 added, 3 removed, of 1,855".
func (c Summary) String() string { return c.Text(false) }

// Text returns the same description as String. If `wide` is set, it names every changed column with its count.
func (c Summary) Text(wide bool) string {
	return cmp.Or(strings.Join(c.clauses(wide), "; "), "no feature changes")
}

// Empty reports whether the summary contains no change that Text would mention.
func (c Summary) Empty() bool { return len(c.clauses(false)) == 0 }

// clauses returns everything that changes for readers, in words.
func (c Summary) clauses(wide bool) []string {
	if !c.Compared {
		return slices.Concat([]string{c.sizes()}, c.Columns.Clauses(), c.signClauses())
	}
	edited, rewritten := c.changedColumns()
	counts := c.Counts(c.geometryCounts(), "rounded")
	list := []string{counts, c.revealedClause(), c.editedClause(edited, wide), c.rewrittenClause(rewritten, wide), c.idClause()}
	list = slices.DeleteFunc(list, func(clause string) bool { return clause == "" })
	return slices.Concat(list, c.Columns.Clauses(), c.signClauses())
}

// Counts returns a text such as "2 added, 1 moved (110 m), of 1,855", or "". The caller words the changes of geometries,
// and what follows the number of rounded features, because a comparison of files knows more about them than a plan.
func (c Summary) Counts(geometries []string, rounded string) string {
	changed := c.Changed
	if c.Columns != nil { // plans of earlier releases have neither columns nor Edited
		changed = c.Edited - c.Added - c.Removed - c.Moved
	}
	parts := appendCount(nil, c.Added, "added", "added")
	parts = appendCount(parts, c.Removed, "removed", "removed")
	parts = append(parts, geometries...)
	parts = appendCount(parts, changed, "changed", "changed")
	parts = appendCount(parts, c.Rounded, rounded, rounded)
	if len(parts) > 0 && c.Before != nil && *c.Before > 0 {
		parts = append(parts, "of "+quantity.Number(*c.Before))
	}
	return strings.Join(parts, ", ")
}

func appendCount(list []string, count int, singular, plural string) []string {
	if count <= 0 {
		return list
	}
	return append(list, english.Plural(count, singular, plural))
}

// geometryCounts counts the features that lose their geometry, are shifted, or are reshaped. The distances are those
// between centres. An outline can grow around its centre, so a short distance says nothing about a reshape.
func (c Summary) geometryCounts() []string {
	const notableMetres = 10
	shifted := c.Moved - c.LostGeometry - c.GainedGeometry - c.Reshaped
	moved := "moved"
	reshaped := "reshaped"
	if c.Reshaped == 0 && c.LargestMove != 0 {
		moved += Distances(shifted, c.MedianMove, c.LargestMove)
	}
	if c.LargestMove >= notableMetres {
		reshaped += " (centres move up to " + quantity.Distance(c.LargestMove) + ")"
	}
	parts := appendCount(nil, c.LostGeometry, "loses its geometry", "lose their geometry")
	parts = appendCount(parts, c.GainedGeometry, "gets a geometry", "get a geometry")
	parts = appendCount(parts, shifted, moved, moved)
	return appendCount(parts, c.Reshaped, reshaped, reshaped)
}

// Distances says how far a number of features move, such as " (median 2 m, up to 110 m)".
func Distances(count int, medianMetres, largestMetres float64) string {
	median := quantity.Distance(medianMetres)
	largest := quantity.Distance(largestMetres)
	switch {
	case count == 1:
		return " (" + median + ")"
	case median == largest:
		return " (median " + median + ")"
	}
	return " (median " + median + ", up to " + largest + ")"
}

func (c Summary) revealedClause() string {
	if c.Revealed == 0 {
		return ""
	}
	return english.Plural(c.Revealed, "hidden row becomes visible", "hidden rows become visible")
}

// changedColumns returns the columns whose values change, the most frequent first.
func (c Summary) changedColumns() (edited, rewritten []string) {
	if c.Columns == nil {
		return nil, nil
	}
	counts := c.Columns.Changed
	for _, name := range slices.SortedFunc(maps.Keys(counts), func(a, b string) int { return cmp.Or(counts[b]-counts[a], cmp.Compare(a, b)) }) {
		if Rewritten(counts[name], c.kept()) {
			rewritten = append(rewritten, name)
		} else {
			edited = append(edited, name)
		}
	}
	return edited, rewritten
}

func (c Summary) editedClause(columns []string, wide bool) string {
	switch {
	case len(columns) == 0:
		return ""
	case wide:
		return "changes in " + c.withCounts(columns)
	case len(columns) <= mainColumns:
		return "changes in " + strings.Join(columns, ", ")
	}
	return "mostly " + mainOf(columns)
}

func (c Summary) rewrittenClause(columns []string, wide bool) string {
	switch {
	case len(columns) == 0:
		return ""
	case len(columns) == 1 && c.Columns.Changed[columns[0]] == c.kept():
		return columns[0] + " changes in all " + quantity.Number(c.kept())
	case len(columns) == 1:
		return fmt.Sprintf("%s changes in %s of %s", columns[0], quantity.Number(c.Columns.Changed[columns[0]]), quantity.Number(c.kept()))
	case wide:
		return c.withCounts(columns) + " change in nearly all " + quantity.Number(c.kept())
	}
	return mainOf(columns) + " change in nearly all " + quantity.Number(c.kept())
}

// mainOf names the first columns, and counts the others.
func mainOf(columns []string) string {
	if len(columns) <= mainColumns {
		return strings.Join(columns, ", ")
	}
	return fmt.Sprintf("%s (%s)", strings.Join(columns[:mainColumns], ", "), english.Plural(len(columns)-mainColumns, "more column", "more columns"))
}

func (c Summary) withCounts(columns []string) string {
	texts := make([]string, len(columns))
	for i, name := range columns {
		texts[i] = fmt.Sprintf("%s (%s)", name, quantity.Number(c.Columns.Changed[name]))
	}
	return strings.Join(texts, ", ")
}

func (c Summary) idClause() string {
	if c.Renumbered == 0 {
		return ""
	}
	text := english.Plural(c.Renumbered, "feature id changes, so links to this feature break", "feature ids change, so links to these features break")
	switch {
	case c.StableIDColumn == "":
		return text
	case c.StableIDGaps == 0:
		return fmt.Sprintf("%s (%s is stable: set idColumn: %[2]s)", text, c.StableIDColumn)
	}
	return fmt.Sprintf("%s (%s is stable: fix its %s, and set idColumn: %[2]s)", text, c.StableIDColumn,
		english.Plural(c.StableIDGaps, "missing or repeated value", "missing or repeated values"))
}

// signClauses names the signs that the layer expects, and says if a rollback undoes any. The others are among the plan's
// reasons or warnings, except in plans of earlier releases.
func (c Summary) signClauses() (list []string) {
	if len(c.Signs) == 0 {
		for _, sign := range c.EstablishedSigns() {
			list = append(list, sign.Message)
		}
		return list
	}
	for _, sign := range c.Signs {
		if sign.Status == SignExpected {
			list = append(list, sign.Entry())
		}
	}
	if len(list) > 0 {
		list = []string{"expectedChanges: " + strings.Join(list, ", ")}
	}
	if slices.ContainsFunc(c.Signs, func(sign Sign) bool { return sign.Status == SignUndone }) {
		list = append(list, "this undoes an unusual change")
	}
	return list
}

func (c Summary) sizes() string {
	var parts []string
	for _, side := range []struct {
		count  *int
		extent []float64
		when   string
	}{{c.Before, c.ExtentBefore, "before"}, {c.After, c.ExtentAfter, "after"}} {
		if side.count == nil {
			continue
		}
		text := quantity.Number(*side.count)
		switch {
		case len(parts) > 0:
		case c.WholeTable:
			text += " rows"
		default:
			text += " features"
		}
		text += " " + side.when
		if !slices.Equal(c.ExtentBefore, c.ExtentAfter) && len(side.extent) > 0 {
			text += " (in the box " + boxText(side.extent) + ")"
		}
		parts = append(parts, text)
	}
	if len(parts) == 0 {
		return "not compared: " + c.Reason
	}
	return strings.Join(parts, ", ") + "; " + c.Reason
}

func boxText(box []float64) string {
	texts := make([]string, len(box))
	for i, number := range box {
		texts[i] = strings.TrimRight(strings.TrimRight(strconv.FormatFloat(number, 'f', 5, 64), "0"), ".")
	}
	return strings.Join(texts, ", ")
}

// Clauses returns phrases that name the columns that are added, removed, renamed or retyped. c may be nil.
func (c *ColumnChanges) Clauses() (list []string) {
	if c == nil {
		return nil
	}
	if len(c.Added) > 0 {
		list = append(list, "publishes "+NameColumns(c.Added))
	}
	if len(c.Removed) > 0 {
		list = append(list, "removes "+NameColumns(c.Removed))
	}
	var others []string
	for _, r := range c.Renamed {
		others = append(others, r.From+" is renamed to "+r.To)
	}
	for _, r := range c.Retyped {
		others = append(others, fmt.Sprintf("%s changes from %s to %s", r.Name, r.From, r.To))
	}
	if len(others) > 0 {
		list = append(list, enumerate(others))
	}
	if len(c.Unpublished) > 0 {
		list = append(list, "new and not published: "+enumerate(c.Unpublished))
	}
	return list
}

// NameColumns formats column names for a sentence: "the column a" for one name, and otherwise "the columns" followed by
// the list.
func NameColumns(names []string) string {
	if len(names) == 1 {
		return "the column " + names[0]
	}
	return "the columns " + enumerate(names)
}

// MaxEnumerated is the maximum number of names that one sentence of a plan lists.
const MaxEnumerated = 100

func enumerate(texts []string) string { return quantity.List(texts, MaxEnumerated) }

// ForeignKeyWarning is the warning for a captured layer whose table refers to those of other captured layers.
func ForeignKeyWarning(layers []string) string {
	const named = 3
	return "its table has a foreign key to that of " + quantity.List(layers, named) +
		". Tables are captured and published separately, so readers can get features that refer to missing ones"
}
