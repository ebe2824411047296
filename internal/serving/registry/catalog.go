package registry

import (
	"sync/atomic"
	"time"

	"github.com/honua-io/honua-gitops/internal/model"
)

// Catalog is the services that one version defines. It is immutable, and identified by the digest of the
// version.
type Catalog struct {
	withheld    model.WithheldColumns
	environment string
	digest      string
	label       string
	checks      Checks
	model       *model.Model
	bound       *model.Model // what the layers read; see BuildInput.Bound
	layers      []*Layer
	byID        map[string]*Layer
	bindings    []*binding
	extents     extents

	users   atomic.Int64
	drained chan struct{} // closed when the last user has released it
	retire  func(*Catalog)
}

// Environment returns the environment for which the catalog was built.
func (c *Catalog) Environment() string { return c.environment }

// Digest returns the digest of the version from which the catalog was built.
func (c *Catalog) Digest() string { return c.digest }

// ActivationLabel returns the label with which the catalog was built.
func (c *Catalog) ActivationLabel() string { return c.label }

// Model returns the configuration from which the catalog was built. Do not change it.
func (c *Catalog) Model() *model.Model { return c.model }

// Layers returns the layers in the order of the configuration. Do not change the slice.
func (c *Catalog) Layers() []*Layer { return c.layers }

// Layer finds a layer by its id, or by the id of its service and its own, as in gis-service::cities.
func (c *Catalog) Layer(id string) (*Layer, bool) {
	layer, ok := c.byID[id]
	return layer, ok
}

// SetUpdated sets what Layer.Updated returns, by the ids of the layers. Call it before the catalog is passed to Swap.
func (c *Catalog) SetUpdated(times map[string]time.Time) {
	for _, layer := range c.layers {
		layer.updated = times[layer.definition.ID]
	}
}

// Acquire adds a user. It returns false for a catalog that has drained, because its sources may be closed.
func (c *Catalog) Acquire() bool {
	for {
		users := c.users.Load()
		if users == 0 {
			return false
		}
		if c.users.CompareAndSwap(users, users+1) {
			return true
		}
	}
}

// Release removes a user. The last one closes the data sources that no other catalog uses.
func (c *Catalog) Release() {
	users := c.users.Add(-1)
	switch {
	case users < 0:
		panic("registry: catalog released more often than acquired")
	case users == 0:
		c.retire(c)
		close(c.drained)
	}
}

// Drained returns a channel that is closed when the last user has released the catalog and its sources are
// released.
func (c *Catalog) Drained() <-chan struct{} { return c.drained }

// Withheld returns the columns that the catalog was built to leave out. Do not change them.
func (c *Catalog) Withheld() model.WithheldColumns { return c.withheld }
