package registry

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

// Checks says how thoroughly a build checks the live sources.
type Checks int

const (
	// Structural checks only the model. Start-up and catch-up use it.
	Structural Checks = iota
	// Strict opens every source and compares every layer with it. Staging uses it.
	Strict
)

// BuildInput is the input of Build.
type BuildInput struct {
	Environment     string
	Digest          string       // of the version
	ActivationLabel string       // free text for logs, such as the deployment's id
	Model           *model.Model // as parser.Parse returns it
	Checks          Checks
	// OnlyChanged leaves out of the strict checks the layers that the environment serves in the same way already. If they are
	// broken, the new catalog makes nothing worse (I25).
	OnlyChanged bool
	// Active is the model with which OnlyChanged compares, if this registry lags and does not serve it yet.
	Active *model.Model
	// RollbackFrom is the active model if this build is for a rollback, and otherwise nil. In a rollback, an unreachable
	// database is only a warning. It stays an error for a layer that works today, unless the rollback hides data from it.
	RollbackFrom *model.Model
	// Bound is Model with captures in place of its captured tables. It is nil if the layers read what Model says.
	Bound *model.Model
	// Predecessor is a catalog of the same version with other captures or withheld columns, or nil. Nothing is checked then.
	Predecessor *Catalog
	// Withheld are the columns that the layers leave out. It may be nil.
	Withheld model.WithheldColumns
}

// Build makes a catalog. It returns all problems at once; the catalog is nil if and only if one of them is an Error.
// The caller holds the catalog, and must pass it to Swap or call Release. The context limits strict checks; a layer
// that cannot be checked in time is a problem.
func (r *Registry) Build(ctx context.Context, in BuildInput) (*Catalog, []model.Problem) {
	c := &Catalog{
		environment: in.Environment, digest: in.Digest, label: in.ActivationLabel, checks: in.Checks, model: in.Model,
		bound: cmp.Or(in.Bound, in.Model), drained: make(chan struct{}), retire: r.retire, withheld: in.Withheld,
	}
	r.trustSources(in.Active)
	if in.RollbackFrom != nil {
		r.trustSources(in.Model)
	}
	c.byID = make(map[string]*Layer, 2*c.bound.LayerCount()) // plain and qualified ids
	c.users.Store(1)
	c.extents.replaced = make(chan struct{})
	bindings := newBinder(r, c.bound)
	current, release, ok := r.Current(in.Environment)
	if ok {
		defer release()
		bindings.served = current
	}
	problems := c.addLayers(bindings)
	c.bindings = bindings.all
	slices.SortStableFunc(c.bindings, func(a, b *binding) int { return a.index - b.index })
	r.adopt(c)
	if in.Predecessor != nil && !model.HasErrors(problems) {
		c.continueFrom(in.Predecessor)
		c.inheritShapes(ctx, in.Predecessor)
		return c, problems
	}
	var unchanged map[*Layer]*Layer
	if ok {
		unchanged = c.unchangedFrom(current)
	}
	c.inheritShapes(ctx, current)
	isDeployment := in.Checks == Strict && in.RollbackFrom == nil
	if isDeployment {
		active := in.Active
		if active == nil && ok {
			active = current.model
		}
		problems = append(problems, r.checkProtections(in.Model, active)...)
	}
	if in.Checks == Strict && !model.HasErrors(problems) {
		checks := r.checkLayers(ctx, r.layersToCheck(c, in, unchanged), forStaging)
		var warnings []model.Problem
		if in.RollbackFrom != nil && slices.ContainsFunc(checks, layerCheck.isOutage) {
			checks, warnings = r.excuseOutages(ctx, checks, narrowedLayers(in.RollbackFrom, in.Model), current)
		}
		problems = slices.Concat(problems, c.problemsOf(checks), warnings)
	}
	if isDeployment {
		model.RefusePublicIDs(problems)
	}
	if model.HasErrors(problems) {
		c.Release()
		return nil, problems
	}
	for layer, served := range unchanged {
		if layer.unchecked || in.Checks == Structural {
			layer.inherit(served)
		}
	}
	return c, problems
}

// addLayers connects each layer with its source. A validated model causes no problems here.
func (c *Catalog) addLayers(bindings *binder) []model.Problem {
	var problems []model.Problem
	for s := range c.bound.Services {
		service := &c.bound.Services[s]
		for l := range service.Layers {
			layer := &Layer{catalog: c, definition: &service.Layers[l], index: layerIndex{s, l}, health: new(layerHealth)}
			layer.binding = bindings.bind(layer.definition)
			if layer.binding == nil {
				problems = append(problems, layer.problem(geo.Finding{
					Field: "datasource", Code: geo.CodeSourceUnavailable,
					Message: fmt.Sprintf("data source %q is not defined", layer.definition.DataSource),
				}))
				continue
			}
			layer.definition = c.withheld.Apply(layer.definition) // after binding, so that its files need no other import
			c.layers = append(c.layers, layer)
			c.byID[service.ID+"::"+layer.definition.ID] = layer
		}
	}
	// Plain ids are added last, because they take precedence over another layer's qualified id.
	for _, layer := range c.layers {
		c.byID[layer.definition.ID] = layer
	}
	return problems
}
