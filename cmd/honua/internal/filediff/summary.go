package filediff

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/dustin/go-humanize/english"

	"github.com/honua-io/honua-gitops/internal/change/compare"
	"github.com/honua-io/honua-gitops/internal/dataset/pairing"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

// maxFeatures limits File.Features.
const maxFeatures = 10

// geometryWords has the words for a kind of change: its key in File.Geometries, its label in a list of features, and what
// follows a count of one, and of several.
type geometryWords struct{ key, label, singular, plural string }

var geometryKinds = [...]geometryWords{
	pairing.GeometryLost:   {"lost", compare.Moved, "loses its geometry", "lose their geometry"},
	pairing.GeometryGained: {"gained", compare.Moved, "gets a geometry", "get a geometry"},
	pairing.Shift:          {"moved", compare.Moved, "moved", "moved"},
	pairing.Reshape:        {"reshaped", "reshaped", "reshaped", "reshaped"},
	pairing.HeightChange:   {"height", compare.Changed, "changes in height", "change in height"},
	pairing.LineReversed:   {"reversed", "reversed", "line reversed", "lines reversed"},
	pairing.Rounding:       {"rounded", "rounded", "rounded", "rounded"},
	pairing.RingsReversed:  {"rings", "reversed", "with reversed or rotated rings", "with reversed or rotated rings"},
	pairing.TypeChange:     {"type", compare.Changed, "with another geometry type", "with another geometry type"},
}

// geometrySizes has the size of each change, by its kind.
type geometrySizes [len(geometryKinds)][]float64

func sizesOf(ctx context.Context, review *compare.Review) (sizes geometrySizes) {
	if review.Change.Moved+review.Change.Rounded == 0 {
		return sizes
	}
	for d := range review.Pairs().Differences() {
		if ctx.Err() != nil {
			break
		}
		if d.Moved || d.Rounded {
			change := review.Pairs().GeometryChangeOf(ctx, d)
			sizes[change.Kind] = append(sizes[change.Kind], change.Size)
		}
	}
	return sizes
}

// describe fills in the results of the table. counters are the columns with row numbers.
func (c *comparison) describe(ctx context.Context, review *compare.Review, counters []string) {
	f := c.file
	f.Data = new(review.Change)
	if f.Unreadable != "" {
		c.describeAlone()
		return
	}
	// Git shows that a file is removed, but not that an export has left out a table. With a new table, it may be a rename.
	if f.tableOnly && f.Status == statusRemoved && !c.addsTables {
		f.Data.Signs = append(f.Data.Signs, datachange.Sign{Code: model.SignCountDropped, Message: "the file loses this table", Status: datachange.SignRaised})
	}
	f.Data.Signs = append(f.Data.Signs, f.readingSigns...)
	change := review.Change
	change.Renumbered, f.RowNumbers = c.countRenumbered(review, counters)
	sizes := sizesOf(ctx, review)
	f.change = change
	f.sizes = sizes
	f.counters = counters
	f.AlsoChanged = append(f.AlsoChanged, c.compareLeftovers(review)...)
	f.Geometries = map[string]int{}
	for kind, words := range geometryKinds {
		if count := len(sizes[kind]); count > 0 {
			f.Geometries[words.key] = count
		}
	}
	if c.before.index != nil && c.after.index != nil {
		f.CRS = changeOf(c.before.index.SystemName(), c.after.index.SystemName())
	}
	f.summarize()
	change.Rounded -= len(sizes[pairing.RingsReversed]) // they enclose the same area
	f.Differs = !change.Invisible() || len(f.Data.Signs) > 0 || f.CRS != nil || f.tableOnly || len(f.AlsoChanged) > 0
	c.describeColumns(review)
	f.listFeatures(ctx, review)
}

// describeAlone is for a table whose old version cannot be read.
func (c *comparison) describeAlone() {
	f := c.file
	f.Differs = true
	f.Data = &datachange.Summary{After: f.Data.After, Signs: f.Data.Signs, Reason: "the old version cannot be read"}
	f.Summary = "not compared, because the old version cannot be read"
	if c.after.index != nil {
		f.Summary += "; the new one has " + english.Plural(*f.Data.After, "feature", "features")
	}
}

func changeOf(before, after string) *Change {
	if before == after {
		return nil
	}
	return &Change{Before: before, After: after}
}

func (f *File) listFeatures(ctx context.Context, review *compare.Review) {
	change := review.Change
	total := cmp.Or(change.Edited, change.Changed)
	if total == 0 {
		return
	}
	nameColumn := review.NameColumn()
	isNoise := func(column string) bool {
		return change.Edited > 0 && datachange.Rewritten(change.Columns.Changed[column], *change.Before-change.Removed)
	}
	for _, d := range review.Largest(ctx, compare.Options{Edited: change.Edited > 0}, maxFeatures) {
		d.Columns = slices.DeleteFunc(d.Columns, isNoise)
		f.Features = append(f.Features, newFeature(d, nameColumn))
	}
	f.unlisted = total - len(f.Features)
}

// summarize sets f.Summary. The text is like the summary in a deployment's plan, but distinguishes more kinds of geometry
// changes, and does not assume that the file is served as a layer.
func (f *File) summarize() {
	const maxNames = 10
	change := f.change
	clauses := []string{f.countsClause(), columnClauses(change)}
	if change.Renumbered > 0 {
		clauses = append(clauses, english.Plural(change.Renumbered, "feature id changes", "feature ids change"))
	}
	if added := change.Columns.Added; len(added) > 0 {
		clauses = append(clauses, "adds "+english.Plural(len(added), "column", "columns")+": "+quantity.List(added, maxNames))
	}
	clauses = slices.DeleteFunc(clauses, func(clause string) bool { return clause == "" })
	switch {
	case len(clauses) > 0:
	case len(f.AlsoChanged) > 0:
		clauses = append(clauses, "same geometries and properties")
	default:
		clauses = append(clauses, noFeatureChanges)
	}
	if f.RowNumbers > 0 {
		place := cmp.Or(quantity.List(f.counters, maxNames), "the ids")
		clauses = append(clauses, english.Plural(f.RowNumbers, "row number changes", "row numbers change")+" in "+place)
	}
	if f.CRS != nil {
		clauses = append(clauses, fmt.Sprintf("the CRS changes from %s to %s", f.CRS.Before, f.CRS.After))
	}
	if len(f.AlsoChanged) > 0 {
		var names []string
		for _, other := range f.AlsoChanged {
			names = append(names, other.Name)
		}
		clauses = append(clauses, "also changed: "+quantity.List(names, maxNames))
	}
	f.Summary = strings.Join(clauses, "; ")
}

const noFeatureChanges = "no feature changes"

// countsClause returns the counts of a plan's summary, with the finer kinds of geometry changes.
func (f *File) countsClause() string {
	change := f.change
	if f.folder != nil { // a folder's total is unknown, as it includes unchanged files
		change.Before = nil
	}
	change.Rounded += change.Moved // less all that have another geometry, which leaves those with rounded properties
	var geometries []string
	for kind, words := range geometryKinds {
		if sizes := f.sizes[kind]; len(sizes) > 0 {
			change.Rounded -= len(sizes)
			count := english.Plural(len(sizes), words.singular, words.plural)
			geometries = append(geometries, count+describeSizes(pairing.GeometryKind(kind), sizes))
		}
	}
	return change.Counts(geometries, "rounded (last digits of numbers)")
}

// describeSizes says in parentheses how large the changes of a kind are, if they have a size. It sorts them.
func describeSizes(kind pairing.GeometryKind, sizes []float64) string {
	slices.Sort(sizes)
	median := sizes[(len(sizes)-1)/2]
	largest := sizes[len(sizes)-1]
	switch kind {
	case pairing.HeightChange:
		return " (by up to " + formatHeight(largest) + ")"
	case pairing.Shift, pairing.Reshape:
		return datachange.Distances(len(sizes), median, largest)
	}
	return ""
}

// formatHeight writes no unit, because files do not say which they use.
func formatHeight(height float64) string {
	return strconv.FormatFloat(math.Round(height*1000)/1000, 'f', -1, 64)
}

// columnClauses returns what a plan says about changed, removed, renamed and retyped columns, or "".
func columnClauses(change datachange.Summary) string {
	columns := *change.Columns
	columns.Added = nil
	columns.Emptied = nil // it is a sign
	rest := datachange.Summary{Compared: true, Before: new(*change.Before - change.Removed), Columns: &columns}
	if rest.Invisible() {
		return ""
	}
	return rest.String()
}
