package filediff

import (
	"cmp"
	"context"
	"errors"
	"path"
	"slices"

	"golang.org/x/text/unicode/norm"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/layeredit"
	"github.com/honua-io/honua-gitops/internal/change/compare"
	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/dataset/index"
	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/remainder"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
)

// side is one version of a table while it is compared. Most files are one table without a name.
type side struct {
	*staged
	indexes *dataset.Cache
	table   string

	// options holds the argument of the last call to side.read.
	options layeredit.Options
	source  model.DataSource
	layer   model.Layer
	// index is nil if the table does not exist, or if err says why it cannot be read.
	index *index.Index
	err   error
	// remainder is the part of the table that did not become a geometry or a property, such as nonstandard GeoJSON keys
	// or notes above a CSV header.
	remainder *remainder.Set
	// lacksCRS means that err is about coordinates that fit no known CRS.
	lacksCRS bool
	// machineFailed means that err is no fault of the file.
	machineFailed bool
}

// read imports the table, and sets index or err. It leaves out the options that its format lacks.
func (s *side) read(ctx context.Context, o layeredit.Options) {
	if !s.exists() {
		return
	}
	s.close()
	s.options = o
	sourceType := cmp.Or(o.Type, s.sourceType)
	if sourceType == "" {
		s.err = errors.New(cmp.Or(s.advice, s.unknownFormatAdvice()))
		return
	}
	s.source, s.err = s.workspace.sourceOf(sourceType, o.FileOptions)
	if s.err != nil {
		return
	}
	s.source.Files = s.files
	s.layer = model.Layer{SRID: o.SRID, IDColumn: norm.NFC.String(o.IDColumn)}
	if kind, _ := fileformat.ByName(s.source.Type); kind.HasTables {
		s.layer.Table = s.table
		s.layer.GeometryColumn = o.GeometryColumn
	} else if s.source.Type == fileformat.JSON {
		s.source.Options.Records = cmp.Or(s.table, s.source.Options.Records)
	}
	s.open(ctx, dataset.SpecOf(s.source, &s.layer))
}

func (s *side) open(ctx context.Context, spec dataset.Spec) {
	s.close()
	spec.ForReview = true
	s.index, s.err = s.indexes.Open(ctx, spec)
	s.remainder = s.workspace.remainders[spec.Key()]
	s.machineFailed = s.err != nil && !errors.Is(s.err, dataset.ErrInvalid)
	s.lacksCRS = false
	if failure, ok := errors.AsType[*dataset.FileError](s.err); ok {
		s.err = errors.New(failure.Reason + failure.Choices) // the report names the file
		if errors.Is(failure, reader.ErrNoGeometry) {
			s.err = reader.NoGeometryError(failure.Reason)
		}
	}
	if s.err != nil {
		return
	}
	s.err = layeredit.Refusal(s.index.Check(&s.layer))
	if s.err != nil {
		s.lacksCRS = layeredit.Refusal(s.index.Misplaced()) != nil
		s.close()
	}
}

// count returns the number of features, or 0 if the table does not exist or could not be read.
func (s *side) count() int {
	if s.index == nil {
		return 0
	}
	return s.index.Len()
}

// hasFeatures reports whether the side was read, and shows that the file is map data. An empty JSON array may be anything.
func (s *side) hasFeatures() bool {
	return s.index != nil && (s.index.Len() > 0 || s.source.Type != fileformat.JSON)
}

// readStringsLike reads those columns of a table as strings that are strings on the other side. A layer lists one type
// for both versions. Without that, one odd cell would seem to change every date or NA of its column.
func (s *side) readStringsLike(ctx context.Context, other *side) {
	infersTypes := s.source.Type == fileformat.CSV || s.source.Type == fileformat.Excel
	if !infersTypes || s.index == nil || other.index == nil {
		return
	}
	isString := map[string]bool{}
	for _, column := range other.index.Columns() {
		isString[column.Name] = column.Type == "string"
	}
	spec := dataset.SpecOf(s.source, &s.layer)
	for _, column := range s.index.Columns() {
		if isString[column.Name] && column.Type != "string" {
			spec.Types[column.Name] = "string"
		}
	}
	if len(spec.Types) > 0 {
		s.open(ctx, spec)
	}
}

func (s *side) column(name string) (model.Property, bool) {
	if s.index != nil {
		for _, column := range s.index.Columns() {
			if column.Name == name {
				return column, true
			}
		}
	}
	return model.Property{}, false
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
