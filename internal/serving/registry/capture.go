package registry

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/honua-io/honua-gitops/internal/dataset/reader/capturefile"
	"github.com/honua-io/honua-gitops/internal/geo"
)

// Capturer is a Source whose tables can be captured.
type Capturer interface {
	Capture(ctx context.Context, request capturefile.Request, to io.Writer) (capturefile.Result, error)
}

// errNoCapture is the fault of a captured layer for which no capture is published. It never falls back on its table (I27).
var errNoCapture = fmt.Errorf("%w: the table has no published capture that serves the layer; see honua capture list", geo.ErrUnavailable)

// Capture copies the rows of the layer's table, in one consistent read. It fails like Query.
func (l *Layer) Capture(ctx context.Context, request capturefile.Request, to io.Writer) (capturefile.Result, error) {
	open, err := l.binding.source(ctx)
	if err != nil {
		return capturefile.Result{}, err
	}
	source, ok := open.entry.source.(Capturer)
	if !ok {
		return capturefile.Result{}, errors.ErrUnsupported
	}
	result, err := source.Capture(ctx, request, to)
	if errors.Is(err, capturefile.ErrUnconvertible) {
		return result, capturefile.ErrUnconvertible
	}
	if errors.Is(err, capturefile.ErrTooLarge) { // no fault of the source
		return result, err
	}
	if err != nil {
		return result, l.binding.fail(open, err)
	}
	return result, nil
}

// continueFrom makes a catalog the successor of one that differs only in its captures. The other layers keep their health
// and their sources, and verification still probes those that passed at staging (I25).
func (c *Catalog) continueFrom(earlier *Catalog) {
	c.checks = earlier.checks
	unchanged := c.unchangedFrom(earlier)
	for _, layer := range c.layers {
		served := unchanged[layer]
		layer.unchecked = served == nil || served.unchecked
		if served != nil {
			layer.inherit(served)
		}
	}
}
