package compare

import (
	"context"
	"fmt"
	"iter"
	"slices"

	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/dataset/index"
	"github.com/honua-io/honua-gitops/internal/dataset/pairing"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

// captureDropPercent is where count-dropped starts for the captures of a layer without change limits, such as a live layer
// that stays captured after a rollback. It is lower than for files, because nobody has looked at a load before.
const captureDropPercent = 5

// findSigns returns the signs of a broken export, for plans, captures and reviews alike, and completes the result with what it
// learns on the way. result is nil if the features could not be paired. Plan.AddData adds the signs that follow from the
// counts alone.
func findSigns(ctx context.Context, old, next *view, result *pairing.Result) ([]pairing.Evidence, error) {
	if result == nil {
		// A layer may expect that it is not compared. That must not switch off the guard of its filter.
		hidden := hiddenRowsSign(ctx, old, next, estimateHiddenRows(old, next), next.count()-old.count())
		return slices.Concat(countDropped(old, next), hidden, newDefects(old, next, nil)), nil
	}
	found := slices.Concat(newDefects(old, next, result), result.Assess(ctx), countDropped(old, next))
	if contacts := result.FirstContacts(ctx); contacts.Code != "" {
		found = append(found, contacts)
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if next.kind == reviewView {
		// A review must say nothing about hidden rows. It also has no policy, which in a plan rates lost geometries and columns.
		return withTotalLoss(found, old, next, result.Change), nil
	}
	hidden, err := followHiddenRows(ctx, result, old, next)
	if err != nil {
		return nil, err
	}
	result.Change.Revealed = hidden.revealed
	return slices.Concat(hiddenRowsSign(ctx, old, next, hidden, result.Change.Added), found), nil
}

// countDropped returns the sign count-dropped, or nothing.
func countDropped(old, next *view) (found []pairing.Evidence) {
	signs := datachange.CountDropped(old.count(), next.count())
	if next.kind == captureView && !next.limited {
		signs = datachange.CountDroppedBy(captureDropPercent, old.count(), next.count())
	}
	for _, sign := range signs {
		found = append(found, pairing.Evidence{Code: sign.Code, Message: sign.Message, Rows: ascending(nil)})
	}
	return found
}

// signsOf returns the signs as a plan stores them. old is nil for a first version.
func signsOf(found []pairing.Evidence, old, next *view) (signs []datachange.Sign) {
	for _, e := range found {
		for _, column := range e.Columns { // without rows, whose number a plan must not reveal
			signs = append(signs, datachange.ContactDetails(column))
		}
		if len(e.Columns) > 0 {
			continue
		}
		signs = append(signs, datachange.Sign{Code: e.Code, Message: e.Message, Rows: firstRows(e, old, next)})
	}
	return signs
}

// firstRows returns a text such as "lines 12, 17 of stops.csv".
func firstRows(e pairing.Evidence, old, next *view) string {
	var origins []index.Origin
	for row := range e.Rows {
		origins = append(origins, next.index.Origin(row))
		if len(origins) > index.MaxNamedRows {
			break
		}
	}
	if e.Code == model.SignNewDefects {
		skippedBefore, _ := old.index.Skipped()
		if skipped, lines := next.index.Skipped(); skipped > skippedBefore {
			origins = append(origins, lines...)
		}
	}
	if len(origins) > index.MaxNamedRows {
		return index.DescribeOrigins(origins[:index.MaxNamedRows], next.fileName) + ", and more"
	}
	return index.DescribeOrigins(origins, next.fileName)
}

// ascending yields each of the rows once. It overwrites its argument.
func ascending(rows []int) iter.Seq[int] {
	slices.Sort(rows)
	return slices.Values(slices.Compact(rows))
}

// completeSigns finishes the signs of a layer that reads files before and after. err says why the features were not paired,
// or is nil.
func completeSigns(ctx context.Context, data *plans.LayerData, p plans.DataPair, old, next *view, err error) {
	change := &data.Change
	tooLarge := isTooLarge(err)
	if err != nil && !tooLarge {
		data.Failure = err.Error()
	}
	sameFile := p.Old.SHA256 == p.New.SHA256
	if sameFile && p.Before.Filter != p.After.Filter { // the filter explains what comes and goes, and has a risk of its own
		change.Signs = slices.DeleteFunc(slices.Clone(change.Signs), func(sign datachange.Sign) bool { return !sign.IsContactDetails() })
		return
	}
	if err == nil {
		return
	}
	readErr := guardBoth(old, next, func() error {
		found, err := findSigns(ctx, old, next, nil)
		change.Signs = signsOf(found, old, next)
		return err
	})
	if readErr != nil {
		data.Failure = readErr.Error()
	}
	if tooLarge && !sameFile {
		change.Signs = append(change.Signs, datachange.Sign{
			Code:    model.SignNotCompared,
			Message: fmt.Sprintf("the %s features exceed the size limits of the comparison, so damage may go unnoticed", quantity.Number(max(old.count(), next.count()))),
		})
	}
}

// expectedSigns returns the entries of the layer's expectedChanges setting, which exempt signs of a broken export from
// review. An entry counts only if the layer has it both before and after the change, so that a commit cannot exempt its
// own data. The exception is a new layer, whose entries for the signs of a first version count at once. Otherwise a
// layer with phone numbers, or with an island overseas, could not be added in a single commit.
func expectedSigns(p plans.DataPair) []string {
	switch {
	case p.After == nil:
		return nil
	case p.Before == nil:
		return slices.DeleteFunc(p.After.ExpectedChanges(), func(entry string) bool {
			_, isContact := model.ContactColumn(entry)
			return !isContact && entry != model.SignOutliers && entry != model.SignGarbledText
		})
	}
	before := p.Before.ExpectedChanges()
	return slices.DeleteFunc(p.After.ExpectedChanges(), func(code string) bool { return !slices.Contains(before, code) })
}
