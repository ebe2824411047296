package layeredit

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
)

// configuration is the parsed working tree, by environment.
type configuration struct {
	models map[string]*model.Model
	// defined has the layers of each model, and the disabled ones.
	defined map[string][]model.Layer
	// failures has the first error of each environment that has no model.
	failures map[string]error
}

func (e *Editor) read(ctx context.Context, environments []string) configuration {
	c := configuration{models: map[string]*model.Model{}, defined: map[string][]model.Layer{}, failures: map[string]error{}}
	for _, environment := range environments {
		version, err := e.tree.Read(ctx, "", environment)
		if err != nil {
			c.failures[environment] = err
			continue
		}
		parsed := version.Parse()
		if parsed.Model == nil {
			version.Data = slices.Concat(version.Data, placeholders(version))
			if withPlaceholders := version.Parse(); withPlaceholders.Model != nil {
				parsed = withPlaceholders
			}
		}
		if parsed.Model == nil {
			c.failures[environment] = firstError(parsed.Problems)
			continue
		}
		layers := slices.Clone(parsed.Disabled)
		for _, service := range parsed.Model.Services {
			layers = append(layers, service.Layers...)
		}
		c.models[environment] = parsed.Model
		c.defined[environment] = layers
	}
	return c
}

// valid returns the environments that have a model, sorted.
func (c configuration) valid() []string { return slices.Sorted(maps.Keys(c.models)) }

func (c configuration) firstFailure(environments []string) error {
	for _, environment := range environments {
		if err := c.failures[environment]; err != nil {
			return fmt.Errorf("%s: %w", environment, err)
		}
	}
	return nil
}

// definition returns a layer of an environment, which may be disabled.
func (c configuration) definition(environment, id string) (model.Layer, bool) {
	for _, layer := range c.defined[environment] {
		if strings.EqualFold(layer.ID, id) {
			return layer, true
		}
	}
	return model.Layer{}, false
}

// isCommon reports whether several environments can read a file.
func isCommon(file string) bool { return strings.HasPrefix(file, "environments/common/") }
