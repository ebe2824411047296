package registry

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"
	"time"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
)

// binding is one data source of one catalog. It opens the source at the first request, and while that fails, it
// tries again at intervals.
type binding struct {
	spec     model.DataSource
	driver   Driver
	registry *Registry
	index    int // of the source in its model
	// dataset is set for an Importer. A source has one binding for each way in which layers read its files.
	dataset Dataset

	open atomic.Pointer[opened]
	// probes limits the background probes of a database server.
	probes lanes

	// token is a lock for the fields below. It is a channel, so that a request that waits for it can give up when
	// its context ends.
	token   chan struct{}
	retryAt time.Time
	lastErr error
}

// opened is an open source, with the secrets that its errors must not show.
type opened struct {
	entry  *pooled
	hidden expansion
}

// binder makes the bindings of a catalog.
type binder struct {
	registry *Registry
	model    *model.Model
	sources  map[string]int         // positions in the model, by id
	shared   map[[2]string]*binding // by id of the source and key of the dataset
	all      []*binding
	served   *Catalog // may be nil
}

func newBinder(r *Registry, model *model.Model) *binder {
	sources := make(map[string]int, len(model.DataSources))
	for i := range model.DataSources {
		sources[model.DataSources[i].ID] = i
	}
	return &binder{registry: r, model: model, sources: sources, shared: make(map[[2]string]*binding, len(sources))}
}

// bind returns the binding from which a layer reads, or nil if its data source is not defined.
func (m *binder) bind(layer *model.Layer) *binding {
	index, defined := m.sources[layer.DataSource]
	if !defined {
		return nil
	}
	source := &m.model.DataSources[index]
	driver := m.registry.config.Drivers[source.Type]
	var dataset Dataset
	if importer := m.registry.config.Importer; importer != nil && isCommitted(source) {
		driver = importer
		dataset = Dataset{Source: source, Layer: layer}
		dataset.Key = m.identify(dataset)
	}
	key := [2]string{source.ID, dataset.Key}
	b := m.shared[key]
	if b == nil {
		b = &binding{spec: *source, driver: driver, registry: m.registry, index: index, dataset: dataset, token: make(chan struct{}, 1)}
		if source.Type == model.TypePostgreSQL {
			b.probes = newLanes(probesPerLane)
		}
		m.shared[key] = b
		m.all = append(m.all, b)
	}
	return b
}

// identify returns the key of a dataset. A comparison with the served layer is cheaper than a new hash.
func (m *binder) identify(d Dataset) string {
	if m.served != nil {
		if layer := m.served.layerWith(d); layer != nil {
			return layer.binding.dataset.Key
		}
	}
	key, _ := m.registry.config.Importer.Identify(d)
	return key
}

// source returns the open source. If the last attempt to open it failed a moment ago, it returns the same error.
func (b *binding) source(ctx context.Context) (*opened, error) {
	if o := b.open.Load(); o != nil {
		return o, nil
	}
	select {
	case b.token <- struct{}{}:
		defer func() { <-b.token }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if o := b.open.Load(); o != nil {
		return o, nil
	}
	if time.Now().Before(b.retryAt) {
		return nil, b.lastErr
	}
	o, err := b.tryOpen(ctx)
	if err != nil {
		b.lastErr = err
		b.retryAt = time.Now().Add(b.registry.config.RetryInterval)
		return nil, err
	}
	b.open.Store(o)
	return o, nil
}

func (b *binding) lacksCapture() bool {
	return b.spec.Type == fileformat.Capture && !isCommitted(&b.spec)
}

// tryOpen expands the connection string and opens the source. It has its own time limit, because other requests
// still need the source if the first one is cancelled.
func (b *binding) tryOpen(ctx context.Context) (*opened, error) {
	if b.lacksCapture() {
		return nil, fmt.Errorf("data source %q: %w", b.spec.ID, errNoCapture)
	}
	if b.driver == nil {
		return nil, fmt.Errorf("data source %q: %w %q", b.spec.ID, errUnknownType, b.spec.Type)
	}
	if err := b.registry.checkSecretFiles(b.spec.ConnectionString); err != nil {
		return nil, err
	}
	expanded, err := b.registry.expander.expand(b.spec.Type, b.spec.ConnectionString)
	if err != nil {
		return nil, fmt.Errorf("data source %q: %w", b.spec.ID, err)
	}
	if b.spec.Type != model.TypePostgreSQL && b.registry.namesStoredFile(expanded.value) {
		return nil, fmt.Errorf("data source %q: %w: it names a file that came with a commit; use path for those", b.spec.ID, ErrConnectionString)
	}
	ctx, cancel := b.openContext(ctx, expanded.value)
	defer cancel()
	key := expanded.value
	if strings.Contains(b.spec.ConnectionString, "${file:") {
		key += "\x00" + b.spec.ConnectionString // files that are equal now can rotate apart
	}
	kind := b.spec.Type
	if isCommitted(&b.spec) { // a kind of their own, so that no connection string can name them
		kind = "committed " + kind
		key = cmp.Or(b.dataset.Key, b.spec.Data.SHA256)
	}
	entry, err := b.registry.pool.acquire(ctx, kind, key, func() (Source, error) {
		return b.driver.Open(ctx, Spec{
			ID: b.spec.ID, Type: b.spec.Type, ConnectionString: expanded.value, Template: b.spec.ConnectionString, Data: b.spec.Data,
			Dataset: b.dataset, Secrets: &b.registry.expander,
		})
	})
	if err != nil {
		return nil, fmt.Errorf("data source %q: %w", b.spec.ID, expanded.redactError(err))
	}
	return &opened{entry: entry, hidden: expanded}, nil
}

// openContext ends at the open timeout or at the caller's deadline, but not when the caller's context is
// cancelled.
func (b *binding) openContext(ctx context.Context, connectionString string) (context.Context, context.CancelFunc) {
	end := time.Now().Add(b.registry.config.OpenTimeout)
	if driver, ok := b.driver.(FailoverDriver); ok {
		end = end.Add(driver.FailoverTimeout(connectionString))
	}
	if deadline, ok := ctx.Deadline(); ok && deadline.Before(end) {
		end = deadline
	}
	return context.WithDeadline(context.WithoutCancel(ctx), end)
}

// close releases the source. No request uses the binding any more.
func (b *binding) close(logger *slog.Logger) {
	o := b.open.Swap(nil)
	if o == nil {
		return
	}
	if err := b.registry.pool.release(o.entry); err != nil {
		logger.Warn("closing a data source failed", "data_source", b.spec.ID, "error", o.hidden.redact(err.Error()))
	}
}

// fail adds the source's name to an error and removes secrets from it.
func (b *binding) fail(o *opened, err error) error {
	return fmt.Errorf("data source %q: %w", b.spec.ID, o.hidden.redactError(err))
}
