package indexed

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"path/filepath"
	"sync/atomic"

	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/dataset/datadir"
	"github.com/honua-io/honua-gitops/internal/dataset/index"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

// source serves one index, which is replaced if it is damaged, or if its file in the data directory changes.
type source struct {
	config     Config
	geometries *index.GeometryCache
	path       string // in the data directory; empty for files of the repository

	current atomic.Pointer[snapshot]

	watcher datadir.Watcher // the fields below are used only during its checks
	spec    dataset.Spec    // of the current index
	seen    datadir.Stamp   // of the last file that was served or invalid
	problem error           // why the present file is not served
}

// snapshot is an index with the name of its content.
type snapshot struct {
	*index.Index

	version string
}

// acquire returns the current data, which the caller closes. If the file was not checked recently, one request checks it
// first, and the others continue with the current data.
func (s *source) acquire(ctx context.Context) (*snapshot, error) {
	mayChange := s.path != "" || s.current.Load().Revoked()
	if mayChange {
		s.watcher.CheckIfDue(s.config.RefreshInterval, func() error { return s.refreshLocked(ctx) })
	}
	for {
		now := s.current.Load()
		if !now.Revoked() && now.Retain() {
			return now, nil
		}
		if now == s.current.Load() {
			return nil, fmt.Errorf("%w: its index was damaged or removed", geo.ErrUnavailable)
		}
	}
}

// read calls a function with the current data.
func read[T any](ctx context.Context, s *source, use func(*snapshot) (T, error)) (result T, err error) {
	now, err := s.acquire(ctx)
	if err != nil {
		return result, err
	}
	defer now.Close()
	err = now.Guard(func() (err error) {
		result, err = use(now)
		return err
	})
	return result, err
}

// refresh checks the index and its file, imports that if necessary, and returns what is wrong with it.
func (s *source) refresh(ctx context.Context) error {
	return s.watcher.Check(func() error { return s.refreshLocked(ctx) })
}

func (s *source) refreshLocked(ctx context.Context) (err error) {
	// All requests need the import, so it must not end with this one. The cache limits it.
	ctx = context.WithoutCancel(ctx)
	old := s.current.Load()
	usable := old != nil && (old.Intact() || !old.Revoked())
	switch {
	case s.path != "":
		err = s.refreshFile(ctx, usable)
	case !usable:
		var next *index.Index
		next, err = s.config.Indexes.Open(ctx, s.spec)
		if err != nil {
			return unavailable(err)
		}
		s.replace(next)
	}
	if usable && datadir.IsNewProblem(err, s.problem) {
		s.config.Logger.WarnContext(ctx, "data file unusable, serving what was read before", "file", s.path, "error", err.Error())
	}
	s.problem = err
	return err
}

// refreshFile imports the file of the data directory if it has changed.
func (s *source) refreshFile(ctx context.Context, usable bool) error {
	found, err := datadir.Stat(s.config.DataDirectory, s.path)
	if err == nil && found.Matches(s.seen) && usable {
		return s.problem
	}
	s.seen = datadir.Stamp{}
	if err != nil {
		return err
	}
	file, err := hashFile(s.config.DataDirectory, s.path, s.config.MaxFileBytes)
	if err != nil {
		return err
	}
	spec := dataset.Spec{Type: model.TypeGeoJSON, Files: []model.DataFile{file}, GeometryDialect: dialects.OfNodeFiles}
	// The import verifies the hash, so a link that is changed now cannot make it read a file outside the directory.
	next, err := s.config.Indexes.OpenFrom(ctx, spec, func(model.DataFile) (string, error) { return filepath.Join(s.config.DataDirectory, s.path), nil })
	after, _ := datadir.Stat(s.config.DataDirectory, s.path)
	if !after.Matches(found) && (err != nil || after.SameFile(found)) {
		if err == nil {
			next.Close()
		}
		err = errors.New("it changed while it was read")
	}
	if err == nil || errors.Is(err, dataset.ErrInvalid) {
		s.seen = found
	}
	if err != nil {
		s.config.Indexes.Discard(spec)
		return datadir.FileError(s.path, withoutPath(err))
	}
	if s.spec.Files != nil && s.spec.Files[0] != file {
		s.config.Indexes.Discard(s.spec)
		s.config.Logger.InfoContext(ctx, "data file read anew", "file", s.path, "features", next.Len())
	}
	s.spec = spec
	s.replace(next)
	return nil
}

// replace serves another index, and logs its problems.
func (s *source) replace(next *index.Index) {
	next.CacheGeometriesIn(s.geometries)
	log := s.config.Logger.With("file", s.spec.Files[0].Path)
	for _, finding := range next.Misplaced() {
		log.Warn("the positions of a data file do not fit its CRS", "problem", finding.Message)
	}
	for _, finding := range next.Warnings() {
		log.Warn("a data file has features that are wrong", "problem", finding.Message)
	}
	version := s.spec.Key()[:16]
	if old := s.current.Load(); old != nil && old.Revoked() { // tiles and ETags of the damaged index must not stay valid
		version += "-" + rand.Text()
	}
	if old := s.current.Swap(&snapshot{Index: next, version: version}); old != nil {
		old.Close()
	}
}

// Describe returns what a layer's features look like.
func (s *source) Describe(ctx context.Context, layer *model.Layer) (*geo.Description, error) {
	return read(ctx, s, func(now *snapshot) (*geo.Description, error) { return now.Describe(ctx, layer), nil })
}

// Extent returns the box around all features of the file.
func (s *source) Extent(ctx context.Context, _ *model.Layer) (*geo.BBox, error) {
	return read(ctx, s, func(now *snapshot) (*geo.BBox, error) { return now.Extent(), nil })
}

// GeometryType returns the narrowest type that all geometries of the file have.
func (s *source) GeometryType(ctx context.Context) (string, error) {
	return read(ctx, s, func(now *snapshot) (string, error) { return now.GeometryType(), nil })
}

// SupportsCRS reports whether features can be returned in a CRS, and be selected by areas in it.
func (s *source) SupportsCRS(ctx context.Context, epsg int) (bool, error) {
	return read(ctx, s, func(now *snapshot) (bool, error) { return now.SupportsCRS(epsg), nil })
}

// Check compares a layer with the file that is on disk now.
func (s *source) Check(ctx context.Context, layer *model.Layer) ([]geo.Finding, error) {
	check, err := s.Inspect(ctx)
	if err != nil {
		return nil, err
	}
	return check(layer), nil
}

// Inspect looks at the file once for all layers that use it.
func (s *source) Inspect(ctx context.Context) (func(*model.Layer) []geo.Finding, error) {
	if err := s.refresh(ctx); err != nil {
		return nil, err
	}
	return func(layer *model.Layer) []geo.Finding {
		findings, err := read(ctx, s, func(now *snapshot) ([]geo.Finding, error) { return now.Check(layer), nil })
		if err != nil {
			return []geo.Finding{{Code: geo.CodeSourceUnavailable, Message: err.Error()}}
		}
		return findings
	}, nil
}

// Query passes a page of features to emit, in the order of the file.
func (s *source) Query(ctx context.Context, layer *model.Layer, q geo.Query, emit func([]byte) error) (geo.Page, error) {
	return read(ctx, s, func(now *snapshot) (geo.Page, error) { return now.Query(ctx, layer, q, emit) })
}

// Get returns one feature by its id.
func (s *source) Get(ctx context.Context, layer *model.Layer, id string, crs geo.CRS) ([]byte, error) {
	return s.Select(ctx, layer, id, nil, crs)
}

// Select returns one feature by its id, if the filter selects it.
func (s *source) Select(ctx context.Context, layer *model.Layer, id string, where *cql.Filter, crs geo.CRS) ([]byte, error) {
	return read(ctx, s, func(now *snapshot) ([]byte, error) { return now.Get(ctx, layer, id, where, crs) })
}

// Tile makes a vector tile from the features in its area.
func (s *source) Tile(ctx context.Context, layer *model.Layer, t geo.Tile) ([]byte, error) {
	return read(ctx, s, func(now *snapshot) ([]byte, error) { return now.Tile(ctx, layer, t) })
}

// Version returns a hash of the files and of the way in which they are read.
func (s *source) Version(ctx context.Context) (string, error) {
	return read(ctx, s, func(now *snapshot) (string, error) { return now.version, nil })
}

// Close releases the index.
func (s *source) Close() error {
	s.current.Load().Close()
	return nil
}
