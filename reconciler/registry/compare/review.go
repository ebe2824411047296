package compare

import (
	"context"
	"iter"
	"slices"

	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/dataset/index"
	"github.com/honua-io/honua-gitops/internal/dataset/pairing"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

// ReviewSide is one version of a layer. The zero value is a layer that does not exist.
type ReviewSide struct {
	Index *index.Index
	Layer *catalog.Layer
	// FileName names the file in the rows of signs.
	FileName string
	// X, Y and WKT are the options that name the geometry of a CSV file. They are empty if the importer detected it.
	X, Y, WKT string
}

// Review is a comparison together with its features, for outputs that leave the cluster's access control. It therefore has
// only the rows and columns that neither side hides.
type Review struct {
	// Change has the counts and signs of those rows and columns, as a plan would.
	Change catalog.DataChange
	// Withheld means that it lacks rows or columns which one of the sides shows.
	Withheld bool

	old, next *view
	result    *pairing.Result
	signs     []pairing.Evidence
}

// WithReview compares two sides, and calls use with the result, which is valid until use returns.
func WithReview(ctx context.Context, before, after ReviewSide, use func(*Review) error) error {
	old, err := before.view(ctx)
	if err != nil {
		return err
	}
	defer old.close()
	next, err := after.view(ctx)
	if err != nil {
		return err
	}
	defer next.close()
	r := &Review{old: old, next: next}
	return guardBoth(old, next, func() error {
		if err := r.compare(ctx); err != nil {
			return err
		}
		return use(r)
	})
}

func (s ReviewSide) view(ctx context.Context) (*view, error) {
	if s.Index == nil {
		return nil, nil
	}
	if !s.Index.Retain() {
		return nil, dataset.ErrClosed
	}
	v, err := newView(ctx, s.Index, s.Layer)
	if err != nil {
		return nil, err
	}
	v.fileName = s.FileName
	v.kind = reviewView
	detected := s.Index.Detected()
	v.coordinateColumns = []string{s.X, s.Y, s.WKT, detected["x"], detected["y"], detected["wkt"]}
	return v, nil
}

func (r *Review) compare(ctx context.Context) (err error) {
	replaced := r.old != nil && r.next != nil
	if replaced {
		r.Withheld, err = narrowToShared(ctx, r.old, r.next)
		if err != nil {
			return err
		}
	}
	r.result, err = pairing.Compare(ctx, r.old.shown(), r.next.shown())
	if err != nil {
		return err
	}
	change := r.result.Change
	if replaced {
		r.signs, err = findSigns(ctx, r.old, r.next, r.result)
		if err != nil {
			return err
		}
		change = r.result.Change
		change.Signs = signsOf(r.signs, r.old, r.next)
	} else {
		change.Columns = &catalog.ColumnChanges{}
	}
	change.Incomplete = r.next != nil && r.next.index.Incomplete()
	var plan catalog.Plan // it adds the signs that follow from the counts
	plan.AddData([]catalog.LayerData{{Layer: &catalog.Layer{}, Change: change}})
	r.Change = *plan.Modified[0].Data
	return nil
}

// NameColumn returns the column by which people can tell the features apart, or "".
func (r *Review) NameColumn() string { return r.result.NameColumn() }

// Features yields every feature that the options select by their Edited and Column: the old ones in their order, and then
// the added ones.
func (r *Review) Features(o Options) iter.Seq[Difference] {
	was, is := newFeatureWriters(r.old.shown(), r.next.shown(), r.result.Change.Columns)
	return func(yield func(Difference) bool) {
		for d := range r.result.Differences() {
			if o.selects(d) && !yield(describe(d, was, is)) {
				return
			}
		}
	}
}

// maxExamples limits the features of a sample that stand for one sign, or for the rewritten columns.
const maxExamples = 200

// Sample returns the edited features as Find does, and examples of those that raise a sign or change only in rewritten
// columns. Numbers counts the edited ones. If there are too many, every prefix of the list is a sample too.
func (r *Review) Sample() Differences {
	found := describeColumns(r.result, r.next.shown())
	samples := map[string]*sample{Removed: {}, Moved: {}, Changed: {}, Added: {}}
	var rewritten []pairing.Difference
	for d := range r.result.Differences() {
		if d.Edited {
			samples[kindOf(d)].add(d, spotOfDifference(d, r.old.shown(), r.next.shown()))
			found.Numbers[kindOf(d)]++
		} else if len(d.Columns) > 0 && len(rewritten) < maxExamples {
			rewritten = append(rewritten, d)
		}
	}
	raising, codes, counts := r.signExamples()
	found.Signs = counts
	byKind := map[string][]pairing.Difference{}
	for _, one := range share(MaxDifferences, samples[Removed], samples[Moved], samples[Changed], samples[Added]) {
		kind := kindOf(one.Difference)
		byKind[kind] = append(byKind[kind], one.Difference)
	}
	was, is := newFeatureWriters(r.old.shown(), r.next.shown(), r.result.Change.Columns)
	seen := map[[2]int]bool{}
	for _, d := range append(interleave(raising, byKind[Removed], byKind[Moved], byKind[Changed], byKind[Added]), rewritten...) {
		if seen[[2]int{d.Before, d.After}] {
			continue
		}
		seen[[2]int{d.Before, d.After}] = true
		feature := describe(d, was, is)
		feature.Signs = codes[d.After]
		if len(feature.Signs) > 0 {
			feature.Row = index.DescribeOrigins([]index.Origin{r.next.index.Origin(d.After)}, "")
		}
		found.Features = append(found.Features, feature)
	}
	return found
}

// signExamples returns the first features that raise each sign, their codes by new row, and the totals by code.
func (r *Review) signExamples() (features []pairing.Difference, codes map[int][]string, counts map[string]int) {
	counts = map[string]int{}
	codes = map[int][]string{}
	for _, sign := range r.signs {
		for d := range affectedBy(sign.Code, r.signs, r.result) {
			counts[sign.Code]++
			if counts[sign.Code] <= maxExamples {
				features = append(features, d)
				codes[d.After] = append(codes[d.After], sign.Code)
			}
		}
	}
	return features, codes, counts
}

// interleave merges lists in rounds. Each round takes about a hundred features from all over each list.
func interleave(lists ...[]pairing.Difference) (merged []pairing.Difference) {
	const perRound = 100
	total := len(slices.Concat(lists...))
	for round := 0; len(merged) < total; round++ {
		for step := range perRound {
			for _, list := range lists {
				stride := (len(list) + perRound - 1) / perRound
				if at := round + step*stride; round < stride && at < len(list) {
					merged = append(merged, list[at])
				}
			}
		}
	}
	return merged
}
