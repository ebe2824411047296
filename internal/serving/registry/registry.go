package registry

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
)

// Registry holds the catalog that each environment serves.
type Registry struct {
	// activated has the connection strings with references that the cluster has activated.
	activated sync.Map
	config    Config
	expander  expander
	pool      *pool
	tiles     *tileCache
	probes    runningProbes
	shapes    atomic.Pointer[map[string]map[string]FixedShape]

	// current points to a map that is never changed: each swap replaces it, so that readers need no lock.
	current atomic.Pointer[map[string]*Catalog]

	mu   sync.Mutex // guards swaps and live
	live map[*Catalog]struct{}
}

// New returns an empty registry, or an error that wraps errConfig.
func New(config Config) (*Registry, error) {
	if err := config.Validate(); err != nil {
		return nil, err
	}
	config = config.withDefaults()
	r := &Registry{
		config:   config,
		expander: expander{lookupEnv: config.LookupEnv, readFile: config.ReadFile, private: config.Private},
		pool:     newPool(),
		tiles:    newTileCache(config.TileBytes),
		live:     make(map[*Catalog]struct{}),
	}
	r.current.Store(&map[string]*Catalog{})
	return r, nil
}

// Current acquires the catalog that an environment serves. The caller must call release exactly once. ok is false
// if the environment serves nothing.
func (r *Registry) Current(environment string) (current *Catalog, release func(), ok bool) {
	for {
		current = (*r.current.Load())[environment]
		if current == nil {
			return nil, nil, false
		}
		// A catalog that has drained since current was loaded has been replaced, so look again.
		if current.Acquire() {
			return current, current.Release, true
		}
	}
}

// Swap makes the environment serve next, and returns the digest that it served before, or "". The registry takes
// over the caller's hold on next, and releases the replaced catalog. If next is nil, the environment serves
// nothing. If next is the current catalog, nothing changes.
func (r *Registry) Swap(environment string, next *Catalog) (previous string) {
	if next != nil {
		r.trustSources(next.model)
	}
	r.mu.Lock()
	old := (*r.current.Load())[environment]
	if old != nil {
		previous = old.digest
	}
	if old == next {
		r.mu.Unlock()
		return previous
	}
	replaced := maps.Clone(*r.current.Load())
	if next == nil {
		delete(replaced, environment)
	} else {
		replaced[environment] = next
	}
	r.current.Store(&replaced)
	r.mu.Unlock()
	if next != nil {
		next.warm()
	}
	if old != nil {
		old.extents.leave()
		old.Release()
	}
	return previous
}

// Environments returns the environments that serve a catalog, sorted.
func (r *Registry) Environments() []string {
	return slices.Sorted(maps.Keys(*r.current.Load()))
}

// Digest returns the digest that an environment serves, or false if it serves nothing.
func (r *Registry) Digest(environment string) (string, bool) {
	current := (*r.current.Load())[environment]
	if current == nil {
		return "", false
	}
	return current.digest, true
}

// Close stops serving everything. It waits until every catalog has drained, also those that were built and never
// served, or until the context ends.
func (r *Registry) Close(ctx context.Context) error {
	for _, environment := range r.Environments() {
		r.Swap(environment, nil)
	}
	r.probes.cancelAll()
	r.mu.Lock()
	live := slices.Collect(maps.Keys(r.live))
	r.mu.Unlock()
	for _, c := range live {
		select {
		case <-c.Drained():
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

func (r *Registry) adopt(c *Catalog) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.live[c] = struct{}{}
}

// retire closes the data sources of a drained catalog.
func (r *Registry) retire(c *Catalog) {
	r.dropObsoleteTiles(c.environment)
	for _, b := range c.bindings {
		b.close(r.config.Logger)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.live, c)
}
