package compare

import (
	"context"

	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/dataset/pairing"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
)

// firstSigns returns the signs of a layer that has no earlier version.
func firstSigns(v *view) []pairing.Evidence { return pairing.FirstSigns(v.side, v.index.SRID()) }

// addFirstSigns looks for signs in a layer whose data come from the repository for the first time.
func addFirstSigns(data *plans.LayerData, next *view) {
	err := next.guard(func() error {
		data.Change.Signs = signsOf(firstSigns(next), nil, next)
		return nil
	})
	if err != nil {
		data.Failure = err.Error()
	}
}

// FirstVersion is what a plan would find in a new layer.
type FirstVersion struct {
	Signs []datachange.Sign
	Fit   projection.Fit
}

// JudgeFirstVersion judges a layer before it is committed.
func JudgeFirstVersion(ctx context.Context, side ReviewSide) (found FirstVersion, err error) {
	v, err := side.view(ctx, nil)
	if err != nil {
		return found, err
	}
	defer v.close()
	err = v.guard(func() error {
		found = FirstVersion{Signs: signsOf(firstSigns(v), nil, v), Fit: pairing.AreaFit(v.side, v.index.SRID())}
		return nil
	})
	return found, err
}
