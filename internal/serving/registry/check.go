package registry

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/network/admission"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

// layerCheck is the result of comparing one layer with its source.
type layerCheck struct {
	layer    *Layer
	started  time.Time
	findings []geo.Finding
	err      error // why the source could not be read
	cut      bool  // the context ended before the source answered
}

// checksPerServer is how many layers of one database server are checked at the same time.
const checksPerServer = 4

// checkLayers compares layers with their live sources, several sources at a time, and returns the results in the
// order of the layers.
func (r *Registry) checkLayers(ctx context.Context, layers []*Layer, mode checkMode) []layerCheck {
	checks := make([]layerCheck, len(layers))
	var order []*binding
	bySource := make(map[*binding][]*layerCheck)
	for i, layer := range layers {
		checks[i].layer = layer
		if bySource[layer.binding] == nil {
			order = append(order, layer.binding)
		}
		bySource[layer.binding] = append(bySource[layer.binding], &checks[i])
	}
	var group errgroup.Group
	group.SetLimit(r.config.Parallel)
	for _, b := range order {
		group.Go(func() error {
			checkSource(ctx, bySource[b], mode)
			return nil
		})
	}
	_ = group.Wait() // the errors are in the results
	return checks
}

// checkSource fills in the results for the layers of one source. A server that is unreachable is not asked again.
func checkSource(ctx context.Context, checks []*layerCheck, mode checkMode) {
	if !checks[0].layer.Remote() {
		var round inspection
		for _, check := range checks {
			*check = check.layer.checkIn(ctx, mode, &round)
		}
		return
	}
	var unreachable atomic.Pointer[error]
	var group errgroup.Group
	group.SetLimit(checksPerServer)
	for _, check := range checks {
		group.Go(func() error {
			if err := unreachable.Load(); err != nil {
				check.started = time.Now()
				check.err = *err
				return nil
			}
			*check = check.layer.checkIn(ctx, mode, new(inspection))
			if errors.Is(check.err, ErrUnreachable) {
				unreachable.Store(&check.err)
			}
			return nil
		})
	}
	_ = group.Wait() // the errors are in the results
}

// checkMode says how long a check waits.
type checkMode int

const (
	// forStaging waits for locks and slow sources until the context is done.
	forStaging checkMode = iota
	// forProbe does not wait for locks, and gives each layer its own deadline.
	forProbe
)

// checkIn compares the layer with its live source.
func (l *Layer) checkIn(ctx context.Context, mode checkMode, round *inspection) layerCheck {
	bounded := ctx
	timeout := l.probeTimeout()
	if mode == forProbe {
		var cancel context.CancelFunc
		bounded, cancel = context.WithTimeout(ctx, timeout)
		defer cancel()
	}
	result := layerCheck{layer: l, started: time.Now()}
	result.findings, result.err = l.check(admission.WithControl(bounded), mode, round)
	switch {
	case result.err == nil:
	case ctx.Err() != nil:
		result.cut = true
	case bounded.Err() != nil:
		result.err = fmt.Errorf("data source %q: %w: it does not answer within %v", l.definition.DataSource, ErrTimeout, timeout)
	}
	return result
}

// probeTimeout is long for a database, so that a slow view that still answers its clients passes.
func (l *Layer) probeTimeout() time.Duration {
	if l.Remote() {
		return stallLimit
	}
	return l.binding.registry.config.OpenTimeout
}

// problemsOf records the checks of a staging, and returns their problems: one for each finding, and one for each source that cannot be
// read, however many layers use it. A source that no layer uses is not opened.
func (c *Catalog) problemsOf(checks []layerCheck) []model.Problem {
	var problems []model.Problem
	failed := make(map[*binding][]layerCheck)
	warned := make(map[[2]string]bool) // by source and message
	for _, check := range checks {
		check.layer.health.record(check)
		if check.err != nil {
			failed[check.layer.binding] = append(failed[check.layer.binding], check)
		}
		for _, finding := range check.findings {
			if finding.Code == geo.CodeConnectionString { // each layer of the source has it
				key := [2]string{check.layer.definition.DataSource, finding.Message}
				if warned[key] {
					continue
				}
				warned[key] = true
			}
			problems = append(problems, check.layer.problem(finding))
		}
	}
	var unavailable []model.Problem
	for _, b := range c.bindings {
		if checks := failed[b]; len(checks) > 0 {
			unavailable = append(unavailable, b.problem(checks))
		}
	}
	return append(unavailable, problems...)
}

// problem reports that the source cannot be read, at the place where the source is defined.
func (b *binding) problem(checks []layerCheck) model.Problem {
	err := checks[0].err
	code := geo.CodeSourceUnavailable
	field := "connectionString"
	switch {
	case errors.Is(err, errUnknownType):
		code = geo.CodeSourceType
		field = "type"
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
	return model.Problem{
		Position: b.spec.Pos, Field: field, Code: code, Severity: model.Error,
		Message: fmt.Sprintf("%s (%s)", geo.ForLayer(err.Error(), checks[0].layer.definition.ID), layerNames(checks)),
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
func (l *Layer) problem(f geo.Finding) model.Problem {
	return geo.ProblemAt(f, l.definition, l.index.service, l.index.layer)
}
