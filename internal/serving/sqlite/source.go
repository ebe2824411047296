package sqlite

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/honua-io/honua-gitops/internal/dataset/datadir"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/internal/geo/stored"
	"github.com/honua-io/honua-gitops/internal/geo/wkb"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// source is one path in the data directory, with the file that is there now.
type source struct {
	config Config
	path   string

	current atomic.Pointer[file]

	watcher datadir.Watcher
	problem error // why the present file could not be opened; used only during the watcher's checks

	damaged registry.Damaged
	altered registry.Altered
}

// refresh checks the path, and opens the file there if it is a new one.
func (s *source) refresh(ctx context.Context) error {
	return s.watcher.Check(func() error { return s.refreshLocked(ctx) })
}

func (s *source) refreshLocked(ctx context.Context) error {
	real, found, err := locate(s.config.DataDirectory, s.path)
	if err != nil {
		return s.report(err)
	}
	old := s.current.Load()
	if old != nil && old.stamp.Matches(found) {
		s.problem = nil
		return nil
	}
	next, err := openFile(ctx, s.path, real, found, s.config)
	if err != nil {
		return s.report(err)
	}
	if old != nil && strings.HasPrefix(old.version, next.version) { // another file with the same size and time
		next.version += "-" + rand.Text()
	}
	s.problem = nil
	s.current.Store(next)
	if old != nil {
		s.damaged.Reset()
		s.altered.Reset()
		s.config.Logger.InfoContext(ctx, "data file opened anew", "file", s.path)
		return old.release()
	}
	return nil
}

// report logs a new problem if the old file is still served.
func (s *source) report(err error) error {
	if s.current.Load() != nil && datadir.IsNewProblem(err, s.problem) {
		s.config.Logger.Warn("data file unusable, serving what was opened before", "file", s.path, "error", err.Error())
	}
	s.problem = err
	return err
}

// use calls do with the current file. If the path was not checked recently, one request checks it first, and the others
// continue with the file that is open.
func (s *source) use(ctx context.Context, do func(*file) error) error {
	s.watcher.CheckIfDue(s.config.RefreshInterval, func() error { return s.refreshLocked(ctx) })
	for {
		f := s.current.Load()
		if !f.acquire() {
			continue // the file has just been replaced, so take the new one
		}
		return errors.Join(do(f), f.release())
	}
}

// withMapping calls do with the file and the layer's mapping.
func (s *source) withMapping(ctx context.Context, layer *model.Layer, do func(*file, *mapping) error) error {
	return s.use(ctx, func(f *file) error {
		t, err := f.table(ctx, layer)
		if err != nil {
			return s.failed(ctx, err)
		}
		p, err := t.mappingFor(layer)
		if err != nil {
			return err
		}
		p.file = f
		return do(f, p)
	})
}

// failed returns the error of a request. If the request was cancelled, it returns that, and otherwise an error that
// names the file.
func (s *source) failed(ctx context.Context, err error) error {
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return ctx.Err()
	case errors.Is(err, geo.ErrUnavailable), errors.Is(err, geo.ErrCRS), errors.Is(err, geo.ErrCursor),
		errors.Is(err, geo.ErrFeatureNotFound):
		return err
	case isLocked(err):
		return fmt.Errorf("%w: another process has locked %s while it writes", registry.ErrLocked, s.path)
	}
	return datadir.FileError(s.path, err)
}

// isLocked reports whether SQLite gave up waiting for a writer.
func isLocked(err error) bool {
	const (
		sqliteBusy  = 5
		primaryCode = 0xff
	)
	type codedError interface {
		error
		Code() int
	}
	coded, ok := errors.AsType[codedError](err)
	return ok && coded.Code()&primaryCode == sqliteBusy
}

// Check compares a layer with the file that is on disk now.
func (s *source) Check(ctx context.Context, layer *model.Layer) ([]geo.Finding, error) {
	if err := s.refresh(ctx); err != nil {
		return nil, err
	}
	var findings []geo.Finding
	err := s.use(ctx, func(f *file) error {
		t, err := f.table(ctx, layer)
		if err != nil {
			return s.failed(ctx, err)
		}
		findings = t.check(layer)
		if slices.ContainsFunc(findings, func(f geo.Finding) bool { return !f.Warning }) {
			return nil
		}
		outside, err := s.readSome(ctx, f, t, layer)
		findings = append(findings, outside...)
		return err
	})
	return slices.Concat(findings, s.damaged.Findings(layer), s.altered.Findings(layer)), err
}

// sampleRows is the number of features that a check reads, to find what cannot be shown before a client requests it.
const sampleRows = 1000

func (s *source) readSome(ctx context.Context, f *file, t *table, layer *model.Layer) ([]geo.Finding, error) {
	p, err := t.mappingFor(layer)
	if err != nil {
		return nil, err
	}
	o, err := p.options(geo.CRS{})
	if err != nil {
		return nil, nil //nolint:nilerr // the check has said it
	}
	r := reader{source: s, layer: layer, mapping: p, conditions: &conditions{}, options: o, emit: func([]byte) error { return nil }}
	seen := 0
	degrees := 0
	example := ""
	err = r.each(ctx, f.db, p.selectRows()+" LIMIT ?", []any{sampleRows}, func(row []any) (bool, error) {
		if geometry, err := stored.GeometryIn(t.srid, row[1]); err == nil {
			if decoded, err := wkb.Decode(geometry.WKB); err == nil && decoded != nil && !decoded.Bound().IsEmpty() {
				b := decoded.Bound()
				can := geo.BBox{MinX: b.Min[0], MinY: b.Min[1], MaxX: b.Max[0], MaxY: b.Max[1]}.MayBeDegrees()
				if example == "" || (!can && degrees == seen) {
					example = fmt.Sprintf("position [%g, %g] in feature %s", b.Min[0], b.Min[1], idText(row[0]))
				}
				seen++
				if can {
					degrees++
				}
			}
		}
		return true, r.write(row)
	})
	return projection.CheckUnits(t.srid, t.system, seen, degrees, example), err
}

// Describe returns what a layer's features look like.
func (s *source) Describe(ctx context.Context, layer *model.Layer) (*geo.Description, error) {
	var description *geo.Description
	err := s.withMapping(ctx, layer, func(_ *file, p *mapping) error {
		description = &geo.Description{Key: p.key(), TextIDs: p.id.shows != "integer"}
		for _, read := range p.properties {
			description.Filterable = append(description.Filterable, model.Property{Name: read.name, Type: read.declared})
		}
		for _, shown := range p.shown {
			description.Properties = append(description.Properties, model.Property{Name: shown.name, Type: shown.declared})
			if shown.declared == "datetime" { // only a scan could tell
				description.Zoneless = append(description.Zoneless, shown.name)
			}
			if shown.declared == "integer" && shown.column.narrow() {
				description.NeedBits(shown.name, 32)
			}
			if shown.declared == "integer" && shown.column.huge {
				description.NeedBits(shown.name, 64)
			}
		}
		return nil
	})
	return description, err
}

// Version consists of the file's size and time of change. It is empty if there is a write-ahead log, which may contain
// other changes.
func (s *source) Version(ctx context.Context) (string, error) {
	version := ""
	err := s.use(ctx, func(f *file) error {
		real, _, err := locate(s.config.DataDirectory, s.path)
		if err != nil {
			return nil //nolint:nilerr // what was opened before is served on, without a version
		}
		if log, err := os.Stat(real + logSuffix); err == nil && log.Size() > 0 {
			return nil
		}
		version = f.version + "-cut" // earlier releases convert the same file differently, and must have other ETags
		return nil
	})
	return version, err
}

// Close closes the file.
func (s *source) Close() error { return s.current.Load().release() }
