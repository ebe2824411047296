package checkout

import (
	"bytes"
	"context"
	"slices"

	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

// Exposures warns of data that are private in a version and public in it or in another environment of the same revision, and the
// reverse. An environment with errors is left out: its own validation reports them.
func (c *Checkout) Exposures(ctx context.Context, revision string, version *Version) []catalog.Problem {
	model := version.Parse().Model
	if model == nil {
		return nil
	}
	var others []*catalog.Model
	for _, name := range version.Reading.Environments {
		if name == version.Environment || (model.FirstPrivateLayer() == nil && !c.mentionsPrivate(ctx, revision, name)) {
			continue
		}
		if other, err := c.Read(ctx, revision, name); err == nil {
			if parsed := other.Parse(); parsed.Model != nil {
				others = append(others, parsed.Model)
			}
		}
	}
	return model.Exposures(others...)
}

// mentionsPrivate reports whether an environment may have private layers, without reading its data.
func (c *Checkout) mentionsPrivate(ctx context.Context, revision, environment string) bool {
	version, err := c.read(ctx, revision, environment, configurationSelector{})
	return err == nil && slices.ContainsFunc(version.Files, func(f catalog.File) bool { return bytes.Contains(bytes.ToLower(f.Content), []byte("private")) })
}

// configurationSelector selects no data files.
type configurationSelector struct{}

func (configurationSelector) Select(environment string, files []gitsync.File) gitsync.Selection {
	return gitsync.Selection{Configuration: Selector{}.Select(environment, files).Configuration}
}
