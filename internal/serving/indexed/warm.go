package indexed

import (
	"context"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// Warm reads the files, so that the first requests do not have to wait for
// that.
func (d *Driver) Warm(ctx context.Context, source registry.Source, layers []*model.Layer) {
	registry.ReadOne(ctx, source, layers)
}
