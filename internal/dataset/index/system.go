package index

import (
	"cmp"
	"fmt"
	"math"
	"strings"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/internal/geo/wkb"
	"github.com/honua-io/honua-gitops/internal/model"
)

// system is the reference system of some files, with what their positions tell about it.
type system struct {
	name      string
	file      string // the beginning of messages
	code      int    // 0 if it has none that is known
	assumed   bool   // the files do not name it
	unknown   bool   // it cannot be converted
	known     *projection.System
	transform projection.Function // to WGS 84; nil if positions stay as they are
	wrap      bool                // see geojson.ToWGS84

	// options convert well-known binary, and leave their traces in original and failed.
	options  wkb.Options
	original box
	failed   bool
	failedAt [2]float64

	audit *audit // nil before dialects.StrictImport

	// Of the features that were read for a conversion, so many looked like degrees; see projection.CheckUnits.
	read, degrees int
	example       string
	// So many features were on the earth in the end, or not.
	placed, misplaced int
	firstMisplaced    string
}

// newSystem finds the conversion for the system that a file names. srid counts if the file names none, or only describes one
// in a way that is not understood.
func newSystem(rules projection.Rules, named reader.System, srid int) *system {
	s := &system{code: named.EPSG, name: named.Name}
	s.known, _ = rules.ByCode(s.code)
	if s.known == nil && named.Definition != "" && s.code != geo.WGS84Heights {
		if known, err := rules.Parse(named.Definition); err == nil {
			s.code = 0
			s.known = known
		}
	}
	if s.known == nil && s.code == 0 && (srid != 0 || named == reader.System{}) {
		s.code = cmp.Or(srid, geo.WGS84)
		s.name = ""
		s.assumed = true
		s.known, _ = rules.ByCode(s.code)
	}
	if s.name == "" && s.code != 0 {
		s.name = fmt.Sprintf("EPSG:%d", s.code)
	}
	s.name = cmp.Or(s.name, "a system of its own")
	switch {
	case s.code == geo.WGS84 || s.code == geo.WGS84Heights:
		s.code = geo.WGS84
		return s
	case s.code != 0:
		s.transform, _ = rules.Between(s.code, geo.WGS84)
	case s.known != nil:
		target, _ := rules.ByCode(geo.WGS84)
		s.transform = s.known.To(target)
	}
	if s.transform == nil {
		s.code = 0
		s.unknown = true
		return s
	}
	s.convertWith(s.transform)
	return s
}

// convertWith sets the conversion to WGS 84.
func (s *system) convertWith(transform projection.Function) {
	s.transform = transform
	s.options.Transform = s.trace
	s.wrap = s.code == 0 || geo.WorldWidth(s.code) == 0
	if s.wrap {
		s.options.Turn = geo.WorldWidth(geo.WGS84)
	}
}

func (s *system) trace(x, y float64) (east, north float64) {
	east, north = s.transform(x, y)
	s.original = s.original.union(box{x, y, x, y})
	if math.IsNaN(east - north) {
		s.failed = true
		s.failedAt = [2]float64{x, y}
	}
	return east, north
}

// findings says whether the positions fit the system. If misplaced geometries were dropped, that is an error only if they
// are the majority.
func (s *system) findings(dropped bool) []geo.Finding {
	refuse := func(format string, args ...any) []geo.Finding {
		return []geo.Finding{{Field: "srid", Code: geo.CodeSRID, Message: fmt.Sprintf(format, args...)}}
	}
	switch {
	case s.unknown:
		return refuse("%sthe file is in %s, which cannot be converted here; expected longitude and latitude in WGS 84 "+
			"(`ogr2ogr -t_srs EPSG:%d out.geojson in.geojson` writes such a file)", s.file, s.name, geo.WGS84)
	case dropped && s.misplaced > s.placed:
		advice := "the file names the wrong system"
		if s.assumed {
			advice = "set srid (--srid) to the EPSG code of the file's system"
		}
		expected := "longitude and latitude"
		if s.transform != nil {
			expected = "positions in " + s.name
		}
		return refuse("%d of %d features are not on the earth, such as %s; expected %s: unless x and y are swapped, %s",
			s.misplaced, s.misplaced+s.placed, s.firstMisplaced, expected, advice)
	}
	if units := projection.CheckUnits(s.code, s.known, s.read, s.degrees, s.example); len(units) > 0 {
		units[0].Message = strings.Replace(units[0].Message, "EPSG:0 ", s.name+" ", 1)
		if s.assumed && s.degrees == s.read { // a wrong srid would move all features to the origin of its system
			return refuse("%s; leave srid out if they are", units[0].Message)
		}
		return units
	}
	if !dropped && s.misplaced > 0 {
		return refuse("found %s; expected longitude and latitude", s.firstMisplaced)
	}
	return nil
}

// rules returns the rules by which the positions were converted. Requests in the layer's own CRS use them too, and so get
// the coordinates of the file.
func (m *metadata) rules() projection.Rules {
	if m.GeometryDialect != 0 {
		return projection.NodeFileRules()
	}
	return projection.RulesOf(m.Dialect)
}

func (m *metadata) geometryDialect() model.Dialect { return cmp.Or(m.GeometryDialect, m.Dialect) }
