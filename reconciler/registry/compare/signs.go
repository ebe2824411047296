package compare

import (
	"context"
	"fmt"
	"slices"

	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

// addSigns adds the signs that need no pairs. err says why the features were not paired, or is nil.
func addSigns(ctx context.Context, data *catalog.LayerData, p catalog.DataPair, old, next *view, err error) {
	change := &data.Change
	tooLarge := isTooLarge(err)
	if err != nil && !tooLarge {
		data.Failure = err.Error()
	}
	sameFile := p.Old.SHA256 == p.New.SHA256
	if sameFile && p.Before.Filter != p.After.Filter { // the filter explains what comes and goes, and has a risk of its own
		change.Signs = nil
		return
	}
	change.Signs = slices.Concat(change.Signs, catalog.CountDropped(old.count(), next.count())) // the first list is shared
	if !tooLarge || sameFile {
		return
	}
	// A layer may expect that it is not compared. That must not switch off the guard of its filter.
	allAppear := next.hiddenCount() == 0 && next.count() > old.count()
	readErr := guardBoth(old, next, func() error {
		change.Signs = append(change.Signs, hiddenRowsSign(ctx, old, next, allAppear)...)
		return nil
	})
	if readErr != nil {
		data.Failure = readErr.Error()
	}
	change.Signs = append(change.Signs, catalog.Sign{
		Code:    catalog.SignNotCompared,
		Message: fmt.Sprintf("the %s features exceed the size limits of the comparison, so damage may go unnoticed", quantity.Number(max(old.count(), next.count()))),
	})
}

// expectedSigns returns the codes that a layer lists both before and after a change: a commit cannot excuse itself.
func expectedSigns(p catalog.DataPair) []string {
	if p.Before == nil || p.After == nil {
		return nil
	}
	before := p.Before.ExpectedChanges()
	return slices.DeleteFunc(p.After.ExpectedChanges(), func(code string) bool { return !slices.Contains(before, code) })
}
