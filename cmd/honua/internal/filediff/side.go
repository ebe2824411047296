package filediff

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/layeredit"
	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/dataset/index"
	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/fileformat"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
	"github.com/honua-io/honua-gitops/reconciler/registry/compare"
)

// side is one version of a file while it is compared.
type side struct {
	workspace *workspace
	files     []catalog.DataFile
	// sourceType is the detected format. If it is empty, advice may say what the file is.
	sourceType, advice string
	// prospect tells what a failure to read the file means.
	prospect prospect

	source catalog.DataSource
	layer  catalog.Layer
	// index is nil if the file does not exist. It is of no use if err says why the file cannot be read.
	index *index.Index
	err   error
}

// prospect is how likely a file is meant to have features.
type prospect int

const (
	unlikely prospect = iota // such as package.json
	possible                 // such as a CSV file without recognizable coordinates, or KML
	certain
)

// workspace has the copies and indexes of one pair.
type workspace struct {
	dir     string
	indexes *dataset.Cache
	// paths has the location of each content, by its hash.
	paths map[string]string
}

func newWorkspace() (*workspace, error) {
	dir, err := os.MkdirTemp("", "honua-diff-")
	if err != nil {
		return nil, err
	}
	w := &workspace{dir: dir, paths: map[string]string{}}
	w.indexes = dataset.NewCache(dataset.Config{
		Directory: filepath.Join(dir, "index"),
		Locate:    func(file catalog.DataFile) string { return w.paths[file.SHA256] },
	})
	return w, nil
}

func (w *workspace) close() {
	w.indexes.Close()
	_ = os.RemoveAll(w.dir) // what is left is the system's to clean
}

// add hashes a file, and copies it unless it is on disk.
func (w *workspace) add(ctx context.Context, p part) (catalog.DataFile, error) {
	if p.diskPath == "" {
		copied, err := os.CreateTemp(w.dir, "copy-")
		if err != nil {
			return catalog.DataFile{}, err
		}
		p.diskPath = copied.Name()
		if err := errors.Join(p.copyTo(ctx, copied), copied.Close()); err != nil {
			return catalog.DataFile{}, err
		}
	}
	digest := sha256.New()
	size, err := compare.File(p.diskPath).WriteTo(digest)
	file := catalog.DataFile{Path: p.name, SHA256: hex.EncodeToString(digest.Sum(nil)), Size: size}
	w.paths[file.SHA256] = p.diskPath
	return file, err
}

// stage makes a version ready to be read.
func (w *workspace) stage(ctx context.Context, v version) (*side, error) {
	s := &side{workspace: w}
	for _, p := range v {
		file, err := w.add(ctx, p)
		if err != nil {
			return nil, err
		}
		s.files = append(s.files, file)
	}
	if len(s.files) == 0 {
		return s, nil
	}
	return s, s.identify()
}

var geoJSONType = lazyregexp.New(`"type"\s*:\s*"Feature(Collection)?"`)

func (s *side) identify() error {
	main := s.files[0]
	file, err := os.Open(s.workspace.paths[main.SHA256])
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }() // only read from
	opened := reader.File{ReaderAt: file, Size: main.Size, Path: main.Path}
	s.sourceType, s.advice = reader.Identify(opened)
	start, err := io.ReadAll(io.LimitReader(file, 64<<10))
	_, isKnown := fileformat.ByPath(main.Path)
	isGeneral := slices.Contains([]string{".json", ".jsonl", ".ndjson", ".txt", ".zip"}, fileformat.Extension(main.Path))
	switch {
	case main.Size == 0:
	case isKnown && !isGeneral, s.sourceType == fileformat.Shapefile, s.sourceType == fileformat.GeoPackage:
		s.prospect = certain
	case s.sourceType == fileformat.GeoJSON && geoJSONType().Match(start):
		s.prospect = certain
	case s.advice != "":
		s.prospect = possible
	}
	return err
}

// read imports the file, and sets index or err. It leaves out the options that its format lacks.
func (s *side) read(ctx context.Context, o layeredit.Options) {
	if len(s.files) == 0 {
		return
	}
	sourceType := cmp.Or(o.Type, s.sourceType)
	if sourceType == "" {
		s.err = errors.New(cmp.Or(s.advice, "its format is not recognized; if it is GeoJSON or CSV, say so with --type"))
		return
	}
	s.source, s.err = layeredit.SourceOf(sourceType, o.FileOptions)
	if s.err != nil {
		return
	}
	s.source.Files = s.files
	s.layer = catalog.Layer{SRID: o.SRID, IDColumn: o.IDColumn}
	if kind, _ := fileformat.ByName(s.source.Type); kind.HasTables {
		s.layer.Table = o.Table
		s.layer.GeometryColumn = o.GeometryColumn
	}
	s.open(ctx, dataset.SpecOf(s.source, &s.layer))
}

func (s *side) open(ctx context.Context, spec dataset.Spec) {
	s.close()
	s.index, s.err = s.workspace.indexes.Open(ctx, spec)
	if errors.Is(s.err, reader.ErrNoGeometry) {
		s.prospect = min(s.prospect, possible)
	}
	if failure, ok := errors.AsType[*dataset.FileError](s.err); ok {
		s.err = errors.New(failure.Reason) // the report names the file
	}
	if s.err == nil {
		s.prospect = certain
		s.err = layeredit.Refusal(s.index.Check(&s.layer))
	}
}

// readStringsLike reads those columns of a CSV file as strings that are strings on the other side. A layer lists one type
// for both versions. Without that, one odd cell would seem to change every date or NA of its column.
func (s *side) readStringsLike(ctx context.Context, other *side) {
	if s.source.Type != fileformat.CSV {
		return
	}
	spec := dataset.SpecOf(s.source, &s.layer)
	for _, column := range s.index.Columns() {
		if theirs, _ := other.column(column.Name); theirs.Type == "string" && column.Type != "string" {
			spec.Types[column.Name] = theirs.Type
		}
	}
	if len(spec.Types) > 0 {
		s.open(ctx, spec)
	}
}

func (s *side) column(name string) (catalog.Property, bool) {
	if s.index != nil {
		for _, column := range s.index.Columns() {
			if column.Name == name {
				return column, true
			}
		}
	}
	return catalog.Property{}, false
}

// warnings returns what was wrong in the file, although it could be read.
func (s *side) warnings() []geo.Finding {
	if s.index == nil {
		return nil
	}
	return slices.Concat(s.index.Misplaced(), s.index.Warnings())
}

func (s *side) hasIDs() bool { return s.index != nil && s.index.IDs(s.layer.IDColumn).Given() }

func (s *side) forReview() compare.ReviewSide {
	if s.index == nil {
		return compare.ReviewSide{}
	}
	o := s.source.Options
	return compare.ReviewSide{
		Index: s.index, Layer: &s.layer, FileName: path.Base(s.files[0].Path), X: o.X, Y: o.Y, WKT: o.WKT,
	}
}

func (s *side) close() {
	if s.index != nil {
		s.index.Close()
		s.index = nil
	}
}
