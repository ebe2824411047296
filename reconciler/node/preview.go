package node

import (
	"context"
	"errors"
	"fmt"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
	"github.com/honua-io/honua-gitops/reconciler/registry"
)

// ErrNoPreview says that a deployment cannot be looked at before it is active.
var ErrNoPreview = errors.New("there is no preview")

// Preview builds the catalog of a deployment without activating it. It also returns the data sources that were left
// out, because nobody has approved them yet. The caller releases the catalog.
func (n *Node) Preview(ctx context.Context, id string) (*registry.Catalog, []registry.Withheld, error) {
	deployment, allowed, withheld, err := n.previewed(id)
	if err != nil {
		return nil, nil, err
	}
	if err := n.loadData(ctx, allowed, n.data.Fetch, nil); errors.Is(err, errDataMissing) { // a failed import costs only its layer
		return nil, nil, fmt.Errorf("%w: %w", ErrNoPreview, err)
	}
	built, problems := n.config.Registry.Build(ctx, registry.BuildInput{
		Environment: deployment.Environment, Digest: deployment.Digest, ActivationLabel: "preview of " + id,
		Model: allowed, Checks: registry.Structural,
	})
	if built == nil {
		return nil, nil, fmt.Errorf("%w: %s", ErrNoPreview, problems[0].Message)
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

// previewed reads the content of a deployment, and separates the data sources that may be opened from the others.
func (n *Node) previewed(id string) (*fsm.Deployment, *catalog.Model, []registry.Withheld, error) {
	state := n.config.Store.State()
	deployment := state.Deployment(id)
	if deployment == nil {
		return nil, nil, nil, fmt.Errorf("%w: no deployment %q", ErrNoPreview, id)
	}
	if state.Bundle(deployment.Digest) == nil {
		return nil, nil, nil, fmt.Errorf("%w: the content of %s is not kept", ErrNoPreview, id)
	}
	next, err := n.model(state, deployment.Environment, deployment.Digest)
	if err != nil {
		return nil, nil, nil, fmt.Errorf("%w: %w", ErrNoPreview, err)
	}
	var active *catalog.Model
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
