package compare

import (
	"context"
	"iter"
	"slices"

	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/dataset/index"
	"github.com/honua-io/honua-gitops/internal/dataset/pairing"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
)

// ReviewSide is one version of a layer. The zero value is a layer that does not exist.
type ReviewSide struct {
	Index *index.Index
	Layer *model.Layer
	// FileName names the file in the rows of signs.
	FileName string
	// X, Y and WKT are the options that name the geometry of a CSV file. They are empty if the importer detected it.
	X, Y, WKT string
}

// Review is a comparison together with its features, for outputs that leave the cluster's access control. It therefore has
// only the rows and columns that neither side hides.
type Review struct {
	// Change has the counts and signs of those rows and columns, as a plan would.
	Change datachange.Summary
	// Withheld means that it lacks rows or columns which one of the sides shows.
	Withheld bool

	old, next *view
	result    *pairing.Result
	signs     []pairing.Evidence
}

// WithReview compares two sides, and calls use with the result, which is valid until use returns. If the context ends, the
// methods of the review leave out features, and WithReview fails.
func WithReview(ctx context.Context, before, after ReviewSide, use func(*Review) error) error {
	return WithReviewIgnoring(ctx, before, after, nil, use)
}

// WithReviewIgnoring is WithReview without some columns, such as those with row numbers.
func WithReviewIgnoring(ctx context.Context, before, after ReviewSide, ignored []string, use func(*Review) error) error {
	old, err := before.view(ctx, ignored)
	if err != nil {
		return err
	}
	defer old.close()
	next, err := after.view(ctx, ignored)
	if err != nil {
		return err
	}
	defer next.close()
	r := &Review{old: old, next: next}
	return guardBoth(old, next, func() error {
		if err := r.compare(ctx); err != nil {
			return err
		}
		if err := use(r); err != nil {
			return err
		}
		return ctx.Err()
	})
}

func (s ReviewSide) view(ctx context.Context, ignored []string) (*view, error) {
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
	v.side.Columns = slices.DeleteFunc(slices.Clone(v.side.Columns), func(p model.Property) bool { return slices.Contains(ignored, p.Name) })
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
		change.Columns = &datachange.ColumnChanges{}
		if r.next != nil {
			r.signs = firstSigns(r.next)
			change.Signs = signsOf(r.signs, nil, r.next)
		}
		columns, err := pairing.ContactColumns(ctx, r.next.shown())
		if err != nil {
			return err
		}
		for _, column := range columns {
			change.Signs = append(change.Signs, datachange.ContactDetails(column))
		}
	}
	change.Incomplete = r.next != nil && r.next.index.Incomplete()
	r.Change = withCountSigns(change)
	return nil
}

// withCountSigns adds the signs that follow from the counts of a change.
func withCountSigns(change datachange.Summary) datachange.Summary {
	// The extent of a few features is so small that every correction would be a long way for it.
	const (
		fewFeatures      = 5
		correctionMetres = 1000
	)
	judged := change
	if *change.Before < fewFeatures && change.Distance < correctionMetres {
		judged.Displaced = 0
	}
	var plan plans.Plan
	plan.AddData([]plans.LayerData{{Layer: &model.Layer{}, Change: judged}})
	change.Signs = plan.Modified[0].Data.Signs
	for i, sign := range change.Signs {
		if sign.IsContactDetails() { // a review does not know who reads the file
			change.Signs[i].Status = datachange.SignWarning
		}
	}
	return change
}

// Pairs returns the matched features.
func (r *Review) Pairs() *pairing.Result { return r.result }

// NameColumn returns the column by which people can tell the features apart, or "".
func (r *Review) NameColumn() string { return r.result.NameColumn() }

// Features yields every feature that the options select by their Edited, Column and Sign: the old ones in their order, and then
// the added ones.
func (r *Review) Features(ctx context.Context, o Options) iter.Seq[Difference] {
	describer := newDescriber(r.result, r.old.shown(), r.next.shown())
	candidates := r.result.Differences()
	if o.Sign != "" {
		candidates = affectedBy(o.Sign, r.signs, r.result)
	}
	return func(yield func(Difference) bool) {
		for d := range until(ctx, candidates) {
			if o.selects(d) && !yield(describer.describe(ctx, d)) {
				return
			}
		}
	}
}

// Largest returns up to limit of the features that the options select by their Edited and Column. Those that raise a sign
// come first, and then the largest changes.
func (r *Review) Largest(ctx context.Context, o Options, limit int) (features []Difference) {
	_, flagged, _ := signExamples(r.signs, r.result)
	largest := ranking{limit: limit}
	for d := range until(ctx, r.result.Differences()) {
		if o.selects(d) {
			at := placement{size: sizeOf(ctx, r.result, d), flagged: len(flagged[d.After]) > 0}
			largest.add(&sampled{Difference: d, placement: at})
		}
	}
	describer := newDescriber(r.result, r.old.shown(), r.next.shown())
	for _, one := range largest.first {
		features = append(features, describer.describe(ctx, one.Difference))
	}
	return features
}

// maxExamples limits the features of a sample that stand for one sign, or for the rewritten columns.
const maxExamples = 200

// Sample returns the edited features as Finder.Find does, and examples of those that raise a sign or change only in rewritten
// columns. Numbers counts the edited ones. Examples of signs come first, and then the largest changes.
func (r *Review) Sample(ctx context.Context) Differences {
	found := describeColumns(r.result, r.next.shown())
	samples := map[string]*sample{Removed: {}, Moved: {}, Changed: {}, Added: {}}
	var rewritten []pairing.Difference
	for d := range until(ctx, r.result.Differences()) {
		if d.Edited {
			samples[kindOf(d)].add(d, spotOfDifference(ctx, r.result, d, r.old.shown(), r.next.shown()))
			found.Numbers[kindOf(d)]++
		} else if len(d.Columns) > 0 && len(rewritten) < maxExamples {
			rewritten = append(rewritten, d)
		}
	}
	raising, codes, counts := signExamples(r.signs, r.result)
	found.Signs = counts
	var edited []pairing.Difference
	for _, one := range share(maxDifferences, samples[Removed], samples[Moved], samples[Changed], samples[Added]) {
		edited = append(edited, one.Difference)
	}
	describer := newDescriber(r.result, r.old.shown(), r.next.shown())
	seen := map[[2]int]bool{}
	for d := range until(ctx, slices.Values(slices.Concat(raising, edited, rewritten))) {
		if seen[[2]int{d.Before, d.After}] {
			continue
		}
		seen[[2]int{d.Before, d.After}] = true
		feature := describer.describe(ctx, d)
		feature.Signs = codes[d.After]
		if len(feature.Signs) > 0 {
			feature.Row = index.DescribeOrigins([]index.Origin{r.next.index.Origin(d.After)}, "")
		}
		found.Features = append(found.Features, feature)
	}
	return found
}

// signExamples returns the first features that raise each sign, their codes by new row, and the totals by code.
func signExamples(signs []pairing.Evidence, result *pairing.Result) (features []pairing.Difference, codes map[int][]string, counts map[string]int) {
	counts = map[string]int{}
	codes = map[int][]string{}
	for _, sign := range signs {
		for d := range affectedBy(sign.Code, signs, result) {
			counts[sign.Code]++
			if counts[sign.Code] <= maxExamples {
				features = append(features, d)
				codes[d.After] = append(codes[d.After], sign.Code)
			}
		}
	}
	return features, codes, counts
}
