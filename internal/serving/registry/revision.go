package registry

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"

	"github.com/honua-io/honua-gitops/internal/model/aspect"
	"github.com/honua-io/honua-gitops/internal/serving/edition"
)

// Revision is a hash of all in the configuration that decides which features the layer serves and how: its environment, its
// definition, its source with the files and their dialect, and the page limits. It is the same on every node, and survives
// deployments that change other layers. Version covers the data outside the repository.
func (l *Layer) Revision() string {
	if known := l.revision.Load(); known != nil {
		return *known
	}
	c := l.catalog
	d := l.definition
	limits := c.model.Settings.Ogc
	read := map[string]any{"Layer": aspect.Only(*d, dataAspects), "Source": aspect.Only(l.binding.spec, dataAspects)}
	text, err := json.Marshal([]any{c.environment, read, d.Title, d.Description, d.Terms, d.Private, limits.DefaultLimit, limits.MaxLimit})
	if err != nil { // not for a parsed model
		text = []byte(c.environment + " " + c.digest + " " + d.ID)
	}
	sum := sha256.Sum256(text)
	revision := hex.EncodeToString(sum[:])
	l.revision.Store(&revision)
	return revision
}

// Edition returns the id of the layer's edition, which identifies the exact set of features that the layer serves. It is
// empty unless the layer reads files in the Git repository, or a capture.
func (l *Layer) Edition() string {
	if known := l.edition.Load(); known != nil {
		return *known
	}
	id := edition.ID(l.binding.spec, l.definition)
	l.edition.Store(&id)
	return id
}

// layerKey identifies a layer in caches that outlive its catalog.
type layerKey struct {
	environment, id, revision string
	// source tells apart the databases that one definition names before and after a secret was rotated.
	source poolKey
	// shape changes without a revision if the cluster has recorded another key or other columns than this node detected.
	shape string
}

func (l *Layer) cacheKey() layerKey {
	key := layerKey{environment: l.catalog.environment, id: l.definition.ID, revision: l.Revision(), shape: l.shapeKey()}
	if open := l.binding.open.Load(); open != nil {
		key.source = open.entry.key
	}
	return key
}

// dropObsoleteTiles frees the cached tiles and features of an environment that none of its live catalogs can serve.
func (r *Registry) dropObsoleteTiles(environment string) {
	var live []*Catalog
	r.mu.Lock()
	for c := range r.live {
		if c.environment == environment && c.users.Load() > 0 {
			live = append(live, c)
		}
	}
	r.mu.Unlock()
	r.tiles.forget(func(key layerKey) bool {
		return key.environment == environment && !slices.ContainsFunc(live, func(c *Catalog) bool {
			layer := c.byID[key.id]
			return layer != nil && layer.Revision() == key.revision
		})
	})
}
