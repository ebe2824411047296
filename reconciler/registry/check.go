package registry

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

// layerCheck is the result of comparing one layer with its source.
type layerCheck struct {
	layer    *Layer
	findings []geo.Finding
	err      error // why the source could not be read
	cut      bool  // the context ended before the source answered
}

// checkLayers compares layers with their live sources, several sources at a time, and returns the results in the
// order of the layers. If patience is not 0, it limits each check, and a source that fails one is not asked again:
// its remaining layers get the same error. If patience is 0, only the context limits the checks.
func (r *Registry) checkLayers(ctx context.Context, c *Catalog, layers []*Layer, patience time.Duration) []layerCheck {
	checks := make([]layerCheck, len(layers))
	bySource := make(map[*binding][]int)
	for i, layer := range layers {
		checks[i].layer = layer
		bySource[layer.binding] = append(bySource[layer.binding], i)
	}
	var group sync.WaitGroup
	slots := make(chan struct{}, r.config.Parallel)
	for _, b := range c.bindings {
		slots <- struct{}{}
		group.Go(func() {
			defer func() { <-slots }()
			var failed error
			var round inspection
			for _, i := range bySource[b] {
				if failed == nil || patience == 0 {
					checks[i].findings, failed = checks[i].layer.checkWithin(ctx, patience, &round)
				}
				checks[i].err, checks[i].cut = failed, failed != nil && ctx.Err() != nil
			}
		})
	}
	group.Wait()
	return checks
}

// checkSources returns the problems of the layers: one for each finding, and one for each source that cannot be
// read, however many layers use it. A source that no layer uses is not opened.
func (r *Registry) checkSources(ctx context.Context, c *Catalog, layers []*Layer) []catalog.Problem {
	var problems []catalog.Problem
	failed := make(map[*binding][]layerCheck)
	for _, check := range r.checkLayers(ctx, c, layers, 0) {
		if check.err != nil {
			failed[check.layer.binding] = append(failed[check.layer.binding], check)
		}
		for _, finding := range check.findings {
			problems = append(problems, check.layer.problem(finding))
		}
	}
	var unavailable []catalog.Problem
	for _, b := range c.bindings {
		if checks := failed[b]; len(checks) > 0 {
			unavailable = append(unavailable, b.problem(checks))
		}
	}
	return append(unavailable, problems...)
}

// problem reports that the source cannot be read, at the place where the source is defined.
func (b *binding) problem(checks []layerCheck) catalog.Problem {
	err := checks[0].err
	code, field := geo.CodeSourceUnavailable, "connectionString"
	switch {
	case errors.Is(err, ErrUnknownType):
		code, field = geo.CodeSourceType, "type"
	case errors.Is(err, ErrConnectionString):
		code = geo.CodeConnectionString
	case isCommitted(&b.spec):
		field = "path"
	}
	switch {
	case b.spec.Field != "":
		field = b.spec.Field + "." + field
	case !b.spec.Shared:
		field = fmt.Sprintf("datasources[%d].%s", b.index, field)
	}
	return catalog.Problem{
		Position: b.spec.Pos, Field: field, Code: code, Severity: catalog.Error,
		Message: fmt.Sprintf("%v (%s)", err, layerNames(checks)),
	}
}

// layerNames names only the first few layers, because there may be thousands.
func layerNames(checks []layerCheck) string {
	const shown = 5
	var names []string
	for _, check := range checks {
		names = append(names, fmt.Sprintf("%q", check.layer.definition.ID))
	}
	slices.Sort(names)
	if len(names) == 1 {
		return "layer " + names[0]
	}
	return "layers " + quantity.List(names, shown)
}

// problem reports a finding at the position of the layer's definition.
func (l *Layer) problem(f geo.Finding) catalog.Problem {
	return geo.ProblemAt(f, l.definition, l.index.service, l.index.layer)
}
