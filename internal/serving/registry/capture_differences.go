package registry

import (
	"context"
	"errors"

	"github.com/honua-io/honua-gitops/internal/dataset/reader/capturefile"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/model"
)

// CaptureSurveyor is a Source that can tell beforehand what a capture changes.
type CaptureSurveyor interface {
	CaptureDifferences(ctx context.Context, layer *model.Layer, where *cql.Filter) (capturefile.Differences, error)
	ForeignKeys(ctx context.Context, layer *model.Layer) (capturefile.ForeignKeys, error)
}

// CaptureDifferences scans the table for features that a capture would serve differently.
func (r *Rows) CaptureDifferences(ctx context.Context) (capturefile.Differences, error) {
	surveyor, ok := r.profiler.(CaptureSurveyor)
	if !ok {
		return capturefile.Differences{}, errors.ErrUnsupported
	}
	where, err := r.filter(ctx)
	if err != nil {
		return capturefile.Differences{}, err
	}
	return scan(ctx, r, func() (capturefile.Differences, error) {
		return surveyor.CaptureDifferences(ctx, r.layer.shaped(), where)
	})
}

// ForeignKeys returns the tables that the layer's rows come from, and the tables that their foreign keys reference.
func (r *Rows) ForeignKeys(ctx context.Context) (capturefile.ForeignKeys, error) {
	surveyor, ok := r.profiler.(CaptureSurveyor)
	if !ok {
		return capturefile.ForeignKeys{}, errors.ErrUnsupported
	}
	return scan(ctx, r, func() (capturefile.ForeignKeys, error) { return surveyor.ForeignKeys(ctx, r.layer.shaped()) })
}
