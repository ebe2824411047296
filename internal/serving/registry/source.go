package registry

import (
	"context"
	"time"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/model"
)

// Driver opens the data sources of one type.
type Driver interface {
	// Open connects to the source that the connection string names. The error wraps ErrConnectionString if the string cannot be
	// understood, and ErrUnavailable if the source cannot be reached.
	Open(ctx context.Context, spec Spec) (Source, error)
}

// Spec describes a data source to the driver that opens it.
type Spec struct {
	ID               string
	Type             string
	ConnectionString string // expanded, so it may hold secrets
	Template         string // the connection string as it is written, with placeholders; errors may show it
	// Data is the file of the repository that is the source, or zero. There is no connection string then.
	Data model.DataFile
	// Dataset has all files of such a source, and the way to read them. It is set for an Importer.
	Dataset Dataset
	// Secrets expands the template again, for a source that connects more than once. It may be nil.
	Secrets Secrets
}

// Secrets gives the present values of secrets, which can rotate while a source is open.
type Secrets interface {
	// Expand replaces the placeholders of a connection string. Its error wraps ErrConnectionString.
	Expand(template string) (string, error)
}

// Source is an open data source. Layers of several catalogs may share it, so its methods are called concurrently. Only Close is
// called alone, once, after all other calls have returned. The layers that are passed to a source never change, so it may cache
// what it derives from them.
type Source interface {
	// Check compares a layer's definition with the live source. It returns an error if the source cannot be read.
	Check(ctx context.Context, layer *model.Layer) ([]geo.Finding, error)

	// Query calls emit for each feature of the page, as one GeoJSON Feature object with the declared properties, as far as the
	// query asks for them and for the geometry. The features come in the query's order, or else in a stable one. The bytes are
	// valid only during the call. If emit returns an error, the query ends and returns it. The use of memory does not grow
	// with the limit.
	//
	// A feature without a geometry is in every box, and one without a value is in every interval (OGC 17-069r4,
	// /req/core/fc-bbox-response C and /req/core/fc-time-response C). A feature whose geometry cannot be shown is emitted
	// without one; see Damaged.
	//
	// An error that wraps ErrUnavailable can come at any time. ErrCRS, and ErrCursor for a cursor that does not fit, come
	// before the first feature.
	Query(ctx context.Context, layer *model.Layer, q geo.Query, emit func(feature []byte) error) (geo.Page, error)

	// Get returns one feature by its id, as a GeoJSON Feature object with its geometry in crs, or ErrFeatureNotFound. The
	// caller owns the bytes.
	Get(ctx context.Context, layer *model.Layer, id string, crs geo.CRS) ([]byte, error)

	// Version names the present state of the data: as long as it is the same, so are the answers. It is empty if the data can
	// change without notice; answers then never count as unmodified.
	Version(ctx context.Context) (string, error)

	// Close frees what Open acquired.
	Close() error
}

// Selector is a Source that applies a filter to a single feature. Every source of this module is one, so that the same
// code decides about a feature on a page and at its own address.
type Selector interface {
	// Select does the same as Get, but a feature that the filter does not select does not exist. If the filter is nil, it
	// selects every feature.
	Select(ctx context.Context, layer *model.Layer, id string, where *cql.Filter, crs geo.CRS) ([]byte, error)
}

// Inspector is a Source that reads its data once to check many layers.
type Inspector interface {
	// Inspect reads the present data and returns a function that compares a layer with them, as Check does. It fails like
	// Check.
	Inspect(ctx context.Context) (check func(layer *model.Layer) []geo.Finding, err error)
}

// Prober is a Source whose Check waits for locked tables.
type Prober interface {
	// Probe is like Check, but returns an error that wraps ErrLocked instead of waiting.
	Probe(ctx context.Context, layer *model.Layer) ([]geo.Finding, error)
}

// SnapshotReader is an optional interface of a Source. The source's Query may read a large result in several steps, each
// of which sees a different state of the data. ReadSnapshot reads the whole result from one snapshot.
type SnapshotReader interface {
	ReadSnapshot(ctx context.Context, layer *model.Layer, q geo.Query, emit func(feature []byte) error) error
}

// FailoverDriver is a Driver whose connection strings can name several hosts.
type FailoverDriver interface {
	// FailoverTimeout returns how long the driver may wait for other hosts before it tries the last one.
	FailoverTimeout(connectionString string) time.Duration
}

// inspection is one round of checks of the layers of one source. It keeps the result of Inspect for all of them.
type inspection struct {
	check func(layer *model.Layer) []geo.Finding
}

func (i *inspection) of(ctx context.Context, source Source, layer *model.Layer, mode checkMode) ([]geo.Finding, error) {
	if prober, ok := source.(Prober); ok && mode == forProbe {
		return prober.Probe(ctx, layer)
	}
	inspector, ok := source.(Inspector)
	if !ok {
		return source.Check(ctx, layer)
	}
	if i.check == nil {
		check, err := inspector.Inspect(ctx)
		if err != nil {
			return nil, err
		}
		i.check = check
	}
	return i.check(layer), nil
}
