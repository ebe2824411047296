package checkout

import (
	"bytes"
	"context"
	"slices"

	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
)

// Exposures warns of data that are private in a version and public in it or in another environment of the same revision, and the
// reverse. An environment with errors is left out: its own validation reports them. model is that of the version.
func (c *Checkout) Exposures(ctx context.Context, revision string, version *Version, m *model.Model) []model.Problem {
	if m == nil {
		return nil
	}
	var others []*model.Model
	for _, name := range version.Git.Environments {
		if name == version.Environment || (m.FirstPrivateLayer() == nil && !c.mentionsPrivate(ctx, revision, name)) {
			continue
		}
		if other := c.modelOf(ctx, revision, name); other != nil {
			others = append(others, other)
		}
	}
	return m.Exposures(others...)
}

// environmentAt is a key of the caches that keep a check of all environments from reading each one for every other.
type environmentAt struct{ revision, environment string }

// modelOf returns the model of an environment, or nil if it has errors.
func (c *Checkout) modelOf(ctx context.Context, revision, environment string) *model.Model {
	key := environmentAt{revision, environment}
	model, known := c.models[key]
	if known {
		return model
	}
	if version, err := c.Read(ctx, revision, environment); err == nil {
		model = version.Parse().Model
	}
	c.models[key] = model
	return model
}

// mentionsPrivate reports whether an environment may have private layers, without reading its data.
func (c *Checkout) mentionsPrivate(ctx context.Context, revision, environment string) bool {
	key := environmentAt{revision, environment}
	if mentions, known := c.private[key]; known {
		return mentions
	}
	version, err := c.read(ctx, revision, environment, configurationSelector{c.cache})
	mentions := func(f parser.File) bool { return bytes.Contains(bytes.ToLower(f.Content), []byte("private")) }
	c.private[key] = err == nil && slices.ContainsFunc(version.Files, mentions)
	return c.private[key]
}

// configurationSelector selects no data files.
type configurationSelector struct{ cache *parser.Cache }

func (s configurationSelector) Select(environment string, files []gitsync.File) gitsync.Selection {
	return gitsync.Selection{Configuration: Selector{Cache: s.cache}.Select(environment, files).Configuration}
}
