package registry

import (
	"context"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
)

// CRSChecker is a Source that may lack a CRS of one of its layers.
type CRSChecker interface {
	SupportsCRS(ctx context.Context, epsg int) (bool, error)
}

// SupportsCRS reports whether the layer can return its features in its own CRS or an additional one, and select them by areas
// in it. It never asks a database, which always can. If the source is unavailable, the result is true: requests then fail
// for that reason, whatever their CRS.
func (l *Layer) SupportsCRS(ctx context.Context, epsg int) bool {
	if epsg == geo.WGS84 || epsg == geo.WebMercator || !l.InMemory() {
		return true
	}
	if _, err := projection.RulesOf(l.binding.spec.Dialect).ByCode(epsg); err == nil {
		return true // without opening the source, which may have to build its index
	}
	open, err := l.binding.source(ctx)
	if err != nil {
		return true
	}
	checker, ok := open.entry.source.(CRSChecker)
	if !ok {
		return true
	}
	supported, err := checker.SupportsCRS(ctx, epsg)
	return supported || err != nil
}
