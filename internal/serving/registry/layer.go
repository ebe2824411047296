package registry

import (
	"bytes"
	"context"
	"errors"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/internal/model"
)

// Layer is one layer of a catalog with its data source. It is valid as long as the caller holds the catalog.
type Layer struct {
	catalog    *Catalog
	definition *model.Layer
	binding    *binding
	index      layerIndex
	extent     extent
	updated    time.Time
	// filter caches fixedFilter for committed data, whose columns never change.
	filter atomic.Pointer[cql.Filter]
	// withShape is the definition with the fixed key and columns, and followed the records that it includes; see shaped.
	withShape atomic.Pointer[model.Layer]
	followed  atomic.Pointer[map[string]map[string]FixedShape]
	reshaping sync.Mutex
	// securityKnown means that the table was looked up, so that the shape says whether it has row-level security.
	securityKnown atomic.Bool
	// revision caches Revision.
	revision atomic.Pointer[string]
	// edition caches Edition.
	edition atomic.Pointer[string]
	// unchecked means that the strict checks left it out.
	unchecked bool
	// health is shared with the unchanged layer of the previous catalog.
	health *layerHealth
}

// layerIndex is the position of the layer in metadata.json, which problems name.
type layerIndex struct{ service, layer int }

// Definition returns the layer as the configuration defines it. Do not change it.
func (l *Layer) Definition() *model.Layer { return l.definition }

// Updated returns when the layer's definition, or its files in the repository, last changed in this environment. It is zero
// if that is not known.
func (l *Layer) Updated() time.Time { return l.updated }

// Committed reports whether the layer's data are files of the repository.
func (l *Layer) Committed() bool { return isCommitted(&l.binding.spec) }

// InMemory reports whether the node has all features of the layer in an index of its own, so that reading many of them costs little.
func (l *Layer) InMemory() bool {
	return l.binding.spec.Type == model.TypeGeoJSON || isCommitted(&l.binding.spec)
}

// Source returns the open source of the layer, which does not apply the layer's own filter. It fails like Query.
func (l *Layer) Source(ctx context.Context) (Source, error) {
	open, err := l.binding.source(ctx)
	if err != nil {
		return nil, err
	}
	return open.entry.source, nil
}

// Remote reports whether a database server answers the queries of the layer, and not this process.
func (l *Layer) Remote() bool { return l.binding.spec.Type == model.TypePostgreSQL }

// Origin names the table of the layer and the server or file that has it, as far as the connection string names that without a
// secret.
func (l *Layer) Origin() string {
	source := l.binding.spec
	text := source.ID + " (" + source.Type
	if place := l.binding.registry.Place(source); place != "" {
		text += ", " + place
	}
	if l.definition.Table != "" {
		text = l.definition.Table + " in " + text
	}
	return text + ")"
}

// Query passes each feature of a page to emit; see Source. An error that wraps ErrUnavailable or ErrConnectionString
// means that the source cannot answer now. Features that the layer's own filter hides are treated as if they did not
// exist.
func (l *Layer) Query(ctx context.Context, q geo.Query, emit func(feature []byte) error) (page geo.Page, err error) {
	err = l.read(ctx, q, emit, func(source Source, q geo.Query, emit func([]byte) error) (err error) {
		page, err = source.Query(ctx, l.shaped(), q, emit)
		return err
	})
	return page, err
}

// ReadSnapshot is like Query, but guarantees that all features come from one state of the data, as a download requires (I31).
// If the error wraps geo.ErrRestart, discard the features emitted so far, and call ReadSnapshot again.
func (l *Layer) ReadSnapshot(ctx context.Context, q geo.Query, emit func(feature []byte) error) error {
	return l.read(ctx, q, emit, func(source Source, q geo.Query, emit func([]byte) error) error {
		if reader, ok := source.(SnapshotReader); ok {
			return reader.ReadSnapshot(ctx, l.shaped(), q, emit)
		}
		_, err := source.Query(ctx, l.shaped(), q, emit)
		return err
	})
}

// readFunc runs the query q on source, and passes each feature to emit.
type readFunc func(source Source, q geo.Query, emit func([]byte) error) error

// read calls `do` with the layer's source, and with q restricted by the layer's filter. It removes secrets from the
// errors of the source.
func (l *Layer) read(ctx context.Context, q geo.Query, emit func([]byte) error, do readFunc) error {
	open, err := l.openShaped(ctx)
	if err != nil {
		return err
	}
	fixed, err := l.fixedFilter(ctx)
	if err != nil {
		return err
	}
	q.Where = geo.Restrict(fixed, q.Where)
	var emitErr error
	err = do(open.entry.source, q, func(feature []byte) error {
		emitErr = emit(l.asDeclared(feature))
		return emitErr
	})
	if err != nil && (emitErr == nil || !errors.Is(err, emitErr)) {
		err = l.binding.fail(open, err)
	}
	return err
}

// Get returns the feature with the id and its geometry in crs, or an error that wraps ErrFeatureNotFound.
func (l *Layer) Get(ctx context.Context, id string, crs geo.CRS) ([]byte, error) {
	open, err := l.openShaped(ctx)
	if err != nil {
		return nil, err
	}
	fixed, err := l.fixedFilter(ctx)
	if err != nil {
		return nil, err
	}
	feature, err := selectFeature(ctx, open.entry.source, l.shaped(), id, fixed, crs)
	if err != nil {
		return nil, l.binding.fail(open, err)
	}
	return l.asDeclared(feature), nil
}

// selectFeature returns a feature if the filter selects it. The source decides that, as it does for pages. A source that
// cannot do it for a single feature is asked for its pages.
func selectFeature(ctx context.Context, source Source, layer *model.Layer, id string, where *cql.Filter, crs geo.CRS) ([]byte, error) {
	if selector, ok := source.(Selector); ok {
		return selector.Select(ctx, layer, id, where, crs)
	}
	wanted, err := source.Get(ctx, layer, id, crs)
	if err != nil || where == nil {
		return wanted, err
	}
	errFound := errors.New("found")
	_, err = source.Query(ctx, layer, geo.Query{Limit: math.MaxInt32, Where: where, CRS: crs}, func(feature []byte) error {
		if bytes.Equal(feature, wanted) {
			return errFound
		}
		return nil
	})
	switch {
	case errors.Is(err, errFound):
		return wanted, nil
	case err != nil:
		return nil, err
	}
	return nil, geo.ErrFeatureNotFound
}

// Version names the present state of the layer's data. It is empty if the source does not know it.
func (l *Layer) Version(ctx context.Context) (string, error) {
	open, err := l.binding.source(ctx)
	if err != nil {
		return "", err
	}
	version, err := open.entry.source.Version(ctx)
	if err != nil {
		return "", l.binding.fail(open, err)
	}
	return version, nil
}

// check compares the layer with its live source.
func (l *Layer) check(ctx context.Context, mode checkMode, round *inspection) ([]geo.Finding, error) {
	open, err := l.binding.source(ctx)
	if err != nil {
		return nil, err
	}
	definition := l.shaped()
	findings, err := round.of(ctx, open.entry.source, definition, mode)
	for i := range findings {
		if definition.IDColumn != l.definition.IDColumn && findings[i].Field == "idColumn" && !findings[i].Warning {
			findings[i].Message += "; the feature ids stay with the earlier primary key until you set idColumn"
		}
		if !l.binding.registry.config.QuoteFeatures {
			findings[i] = geo.Redact(findings[i])
		}
		findings[i].Redacted = "" // it could have a secret
		findings[i].Message = open.hidden.redact(findings[i].Message)
	}
	if err != nil {
		return findings, l.binding.fail(open, err)
	}
	if slices.ContainsFunc(findings, func(f geo.Finding) bool { return !f.Warning }) {
		return findings, nil
	}
	if _, err := l.openShaped(ctx); err != nil {
		return findings, err
	}
	if mode == forStaging {
		publicID, err := l.checkPublicID(ctx)
		if err != nil {
			return findings, err
		}
		findings = append(findings, publicID...)
	}
	_, refused := projection.AdditionalCRS(l.definition)
	findings = append(findings, refused...)
	if l.definition.Time != nil && len(l.definition.Properties) == 0 && !l.InMemory() { // an index checks that itself
		description, err := l.Describe(ctx)
		if err != nil {
			return findings, err
		}
		findings = append(findings, geo.CheckTimeColumns(l.definition, description.Properties)...)
	}
	wrong, err := l.checkFilter(ctx)
	return append(findings, wrong...), err
}
