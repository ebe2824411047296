package projection

import (
	"fmt"
	"math"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

// Rules select the table of datums and the way in which definitions are read. Nodes of two builds must serve the same
// coordinates for one version, so the rules of a released dialect never change. The zero value has those of 0.4.0.
type Rules struct {
	strict bool
	// spellings accepts further names of the datum of WGS 84.
	spellings bool
	// `extrapolates` means that the nearest datum shift is used for a point outside every shift's area of use.
	extrapolates bool
	// fallsBack keeps the definitions and the areas that only the rules of 0.4.0 can convert.
	fallsBack bool
}

// Extrapolating returns a copy of r for converting the coordinates that are served to clients. Like PROJ, the copy
// converts a point outside a datum's area of use with reduced accuracy, instead of dropping the point. Do not use it to
// import a data file: such a point suggests that the file's CRS is wrong, and converting the point would hide that.
func (r Rules) Extrapolating() Rules {
	r.extrapolates = true
	return r
}

// Extrapolating returns a copy of s that uses Rules.Extrapolating.
func (s *System) Extrapolating() *System {
	extrapolating := *s
	extrapolating.rules = s.rules.Extrapolating()
	return &extrapolating
}

// RulesOf returns the rules for the files of a dialect.
func RulesOf(dialect model.Dialect) Rules {
	return Rules{strict: dialect >= dialects.StrictImport, spellings: dialect >= dialects.DatumSpellings}
}

// NodeFileRules returns the rules for files on the nodes. They change with an upgrade, which must take no geometry away.
func NodeFileRules() Rules {
	r := RulesOf(dialects.OfNodeFiles)
	r.fallsBack = true
	return r
}

func (r Rules) datums() datums {
	if r.strict {
		return knownTransformations()
	}
	return knownDatums()
}

// tolerance is the distance in degrees within which a position counts as inside the area of a shift. Shifts are only
// accurate to 50 m, so a position on the edge may come out beyond it.
func (r Rules) tolerance() float64 {
	if r.strict {
		return 5e-4
	}
	return 0
}

// Horizontal returns the EPSG code of the horizontal part of a compound or 3D CRS, and any other code as it is.
func (r Rules) Horizontal(code int) int {
	if !r.strict || code == 0 || code == geo.WGS84 { // the usual cases need no table
		return code
	}
	if horizontal, found := r.datums().horizontal[code]; found {
		return horizontal
	}
	return code
}

// ByCode is Rules.ByCode with the rules of 0.4.0.
func ByCode(code int) (*System, error) { return Rules{}.ByCode(code) }

// ByCode returns the system with an EPSG code. The error wraps errUnknown.
func (r Rules) ByCode(code int) (*System, error) {
	code = r.Horizontal(code)
	s := &System{name: fmt.Sprintf("EPSG:%d", code), rules: r, ellipsoid: wgs84(), unit: math.Pi / 180}
	switch code {
	case geo.WGS84:
		return s, nil
	case geo.WebMercator:
		s.unit = 1
		s.project = webMercator{}
		return s, nil
	}
	definition, found := Definition(code)
	if !found {
		return nil, unsupported("EPSG:%d is not known here", code)
	}
	return r.Parse(definition)
}

// Between returns the function that converts from one EPSG code to another, or false if one of them is not known.
func (r Rules) Between(from, to int) (Function, bool) {
	if upright, known := between(r.Horizontal(from), r.Horizontal(to)); known {
		return upright, true
	}
	source, sourceErr := r.ByCode(from)
	target, targetErr := r.ByCode(to)
	if sourceErr != nil || targetErr != nil {
		return nil, false
	}
	return source.To(target), true
}

// datumName returns the name under which the table has a datum.
func (r Rules) datumName(written string) string {
	name := simpleName(written)
	switch name {
	case "wgs84", "worldgeodeticsystem1984", "worldgeodeticsystem84":
		if r.spellings {
			return "wgs1984"
		}
	}
	return name
}
