package node

import (
	"context"
	"errors"
	"fmt"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// errNoPreview says that a deployment cannot be looked at before it is active.
var errNoPreview = errors.New("there is no preview")

// Preview builds the catalog of a deployment, or of the layers of a capture, without activating it. It also returns the
// data sources that were left out, because nobody has approved them yet. The caller releases the catalog.
func (n *Node) Preview(ctx context.Context, id string) (*registry.Catalog, []registry.Withheld, error) {
	state := n.config.Store.State()
	if c := state.Capture(id); c != nil {
		built, err := n.previewCapture(ctx, state, c)
		return built, nil, err
	}
	deployment, allowed, withheld, err := n.previewed(id)
	if err != nil {
		return nil, nil, err
	}
	bound := n.previewBinding(deployment).Preview(allowed)
	if err := n.loadData(ctx, bound, n.data.Fetch, nil); errors.Is(err, errDataMissing) { // a failed import costs only its layer
		return nil, nil, fmt.Errorf("%w: %w", errNoPreview, err)
	}
	built, problems := n.config.Registry.Build(ctx, registry.BuildInput{
		Environment: deployment.Environment, Digest: deployment.Digest, ActivationLabel: "preview of " + id,
		Model: allowed, Bound: bound, Checks: registry.Structural,
	})
	if built == nil {
		return nil, nil, fmt.Errorf("%w: %s", errNoPreview, problems[0].Message)
	}
	return built, withheld, nil
}

// OpenedSources returns the data sources that Preview opens although nothing uses them yet, because somebody who may
// approve the deployment allowed it.
func (n *Node) OpenedSources(id string) []string { return n.config.Store.State().OpenedSources(id) }

// Withheld returns the address in a data source that Preview leaves out. ok is false if Preview does not leave it out.
func (n *Node) Withheld(id, source string) (place string, ok bool, err error) {
	_, _, withheld, err := n.previewed(id)
	for _, w := range withheld {
		if w.DataSource == source {
			return w.Place, true, nil
		}
	}
	return "", false, err
}

// previewed reads the version of a deployment, and separates the data sources that may be opened from the others.
func (n *Node) previewed(id string) (*fsm.Deployment, *model.Model, []registry.Withheld, error) {
	state := n.config.Store.State()
	deployment := state.Deployment(id)
	if deployment == nil {
		return nil, nil, nil, fmt.Errorf("%w: no deployment %q", errNoPreview, id)
	}
	if state.Version(deployment.Digest) == nil {
		return nil, nil, nil, fmt.Errorf("%w: the content of %s is not kept", errNoPreview, id)
	}
	next, err := n.model(state, deployment.Environment, deployment.Digest)
	if err != nil {
		return nil, nil, nil, fmt.Errorf("%w: %w", errNoPreview, err)
	}
	var active *model.Model
	if current, release, ok := n.config.Registry.Current(deployment.Environment); ok {
		active = current.Model()
		defer release()
	}
	allowed, withheld := registry.InUse(next, active, state.OpenedSources(id))
	for i, w := range withheld {
		if source, found := next.DataSource(w.DataSource); found {
			withheld[i].Place = n.config.Registry.Place(source)
		}
	}
	return deployment, allowed, withheld, nil
}

// previewBinding returns the captures that would serve a deployment now.
func (n *Node) previewBinding(d *fsm.Deployment) capture.Binding {
	choice, _ := capture.ForDeployment(n.config.Versions, n.config.Store.State(), d) // previewed has read the version
	return choice.Binding()
}

// previewCapture builds the layers that a capture would serve. Their filters and columns apply, so it shows nothing that
// readers would not get. A capture that does not serve them has no preview (I27).
func (n *Node) previewCapture(ctx context.Context, state *fsm.State, c *fsm.Capture) (*registry.Catalog, error) {
	tables, err := capture.ReadersOf(n.config.Versions, state, c)
	table := capture.Named(tables, c.Table)
	if table == nil {
		return nil, errors.Join(fmt.Errorf("%w: no layer reads the table of capture %s", errNoPreview, c.ID), err)
	}
	if mismatch := table.Mismatch(c); mismatch != capture.NoMismatch {
		return nil, fmt.Errorf("%w: capture %s %s", errNoPreview, c.ID, mismatch)
	}
	// As in a served catalog, the model names the table, so that the exposure of the two can be compared.
	m := table.Live(c.Environment)
	m.Settings = model.DefaultSettings() // they have the page sizes
	bound := table.Model(c.Environment, capture.FileOf(c))
	if err := n.loadData(ctx, bound, n.data.Fetch, nil); errors.Is(err, errDataMissing) {
		return nil, fmt.Errorf("%w: %w", errNoPreview, err)
	}
	built, problems := n.config.Registry.Build(ctx, registry.BuildInput{
		Environment: c.Environment, Digest: c.SHA256, ActivationLabel: "preview of " + c.ID, Model: m, Bound: bound,
	})
	if built == nil {
		return nil, fmt.Errorf("%w: %s", errNoPreview, problems[0].Message)
	}
	return built, nil
}
