package projection

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// node is one element of well-known text: KEYWORD["text", 1.5, PART[…]].
type node struct {
	keyword string
	values  []string // texts and numbers, in their order
	parts   []*node
}

// maxWKT and maxWKTDepth limit a definition. Real ones have a few thousand bytes and six levels.
const (
	maxWKT      = 64 << 10
	maxWKTDepth = 20
)

// parseNode reads one element, and returns it with the text after it.
func parseNode(text string, depth int) (*node, string, error) {
	open := strings.IndexAny(text, "[(")
	if open < 0 || depth > maxWKTDepth {
		return nil, "", unsupported("its definition is not well-known text")
	}
	n := &node{keyword: strings.ToUpper(strings.TrimSpace(text[:open]))}
	text = text[open+1:]
	for {
		text = strings.TrimLeft(text, " \t\r\n,")
		if text == "" {
			return nil, "", unsupported("its definition is cut off")
		}
		switch {
		case text[0] == ']' || text[0] == ')':
			return n, text[1:], nil
		case text[0] == '"':
			value, rest, _ := strings.Cut(text[1:], `"`)
			n.values = append(n.values, value)
			text = rest
			continue
		}
		end := strings.IndexAny(text, ",[](")
		if end < 0 {
			return nil, "", unsupported("its definition is cut off")
		}
		if text[end] == '[' || text[end] == '(' {
			part, rest, err := parseNode(text, depth+1)
			if err != nil {
				return nil, "", err
			}
			n.parts = append(n.parts, part)
			text = rest
			continue
		}
		n.values = append(n.values, strings.TrimSpace(text[:end]))
		text = text[end:]
	}
}

// part returns the first part with one of the keywords, or an empty one if there is none.
func (n *node) part(keywords ...string) *node {
	for _, part := range n.parts {
		if slices.Contains(keywords, part.keyword) {
			return part
		}
	}
	return &node{}
}

func (n *node) text(i int) string {
	if i < len(n.values) {
		return n.values[i]
	}
	return ""
}

func (n *node) number(i int) float64 {
	value, err := strconv.ParseFloat(n.text(i), 64)
	if err != nil {
		return math.NaN()
	}
	return value
}

// epsg returns the EPSG code of an element, or 0 if it has none.
func (n *node) epsg() int {
	authority := n.part("AUTHORITY", "ID")
	if !strings.EqualFold(authority.text(0), "EPSG") {
		return 0
	}
	code, err := strconv.Atoi(authority.text(1))
	if err != nil {
		return 0
	}
	return code
}

// Parse is Rules.Parse with the rules of 0.4.0.
func Parse(definition string) (*System, error) { return Rules{}.Parse(definition) }

// Parse reads the definition of a reference system in the well-known text of OGC 01-009, which GeoPackages, SpatiaLite
// and PostGIS contain. The error wraps errUnknown and names the part that is not supported.
func (r Rules) Parse(definition string) (*System, error) {
	system, err := r.ParseOn(definition, nil)
	if !r.fallsBack {
		return system, err
	}
	old, oldErr := Rules{extrapolates: r.extrapolates}.Parse(definition)
	switch {
	case oldErr != nil:
		return system, err
	case err != nil:
		return old, nil //nolint:nilerr // only the newer rules refuse the definition
	case len(system.shifts) == 0: // the datum needs no shift anywhere
	case len(old.shifts) == 0:
		system.shifts = append(slices.Clip(system.shifts), everywhere([7]float64{}))
	default:
		system.shifts = slices.Concat(system.shifts, old.shifts)
	}
	return system, nil
}

// ParseOn is Parse for a definition whose datum may be unknown. It then takes the datum of another system, if that has the
// same ellipsoid. other may be nil.
func (r Rules) ParseOn(definition string, other *System) (*System, error) {
	if len(definition) > maxWKT || !utf8.ValidString(definition) {
		return nil, unsupported("its definition is not well-known text")
	}
	root, _, err := parseNode(definition, 0)
	if err != nil {
		return nil, err
	}
	if root.keyword == "COMPD_CS" { // a system with heights, which are not changed
		root = root.part("PROJCS", "GEOGCS")
	}
	s := &System{name: root.text(0), rules: r}
	base := root
	if root.keyword == "PROJCS" {
		base = root.part("GEOGCS")
	}
	if base.keyword != "GEOGCS" {
		return nil, unsupported("%q is neither a geographic nor a projected system", root.text(0))
	}
	if err := s.readDatum(base, other); err != nil {
		return nil, err
	}
	angle := base.part("UNIT").number(1)
	s.unit = angle
	if root == base {
		return s, s.validate()
	}
	s.unit = root.part("UNIT").number(1)
	s.axes = readAxes(root)
	d, err := readDefinition(root, angle, s.unit)
	if err != nil {
		return nil, err
	}
	if isWebMercator(root, d) {
		s.project = webMercator{}
		return s, s.validate()
	}
	if r.strict {
		d.translateEsri(root, angle)
	}
	s.project, err = d.method(s.ellipsoid)
	if err != nil {
		return nil, err
	}
	if r.strict {
		if err := s.checkProjection(root, d); err != nil {
			return nil, err
		}
	}
	return s, s.validate()
}

// isWebMercator reports whether a definition is the system of web maps, which uses a sphere. GDAL and Esri mark it in their
// own ways.
func isWebMercator(root *node, d definition) bool {
	markedByGDAL := strings.Contains(root.part("EXTENSION").text(1), "+b=6378137")
	defaults := definition{name: d.name, scale: 1, azimuth: math.Pi / 2, angle: math.Pi / 2}
	markedByEsri := strings.EqualFold(d.name, "Mercator_Auxiliary_Sphere") && d == defaults
	return markedByGDAL || markedByEsri
}

func (s *System) validate() error {
	if s.unit > 0 && s.ellipsoid.a > 0 && !math.IsNaN(s.ellipsoid.e2+s.meridian) {
		return nil
	}
	return unsupported("the definition of %q lacks a number", s.name)
}

// readDatum finds the shifts to WGS 84. It prefers those of the EPSG registry, whose accuracy is known, to those of the
// definition.
func (s *System) readDatum(base *node, other *System) error {
	d := base.part("DATUM")
	s.meridian = radians(base.part("PRIMEM").number(1))
	if len(base.part("PRIMEM").values) == 0 {
		s.meridian = 0
	}
	spheroid := d.part("SPHEROID", "ELLIPSOID")
	s.ellipsoid = newEllipsoid(spheroid.number(1), spheroid.number(2))
	if known := s.rules.findDatum(d, base.epsg(), s.ellipsoid.a); known != nil {
		s.datum = known
		s.shifts = known.shifts
		first := &known.shifts[0]
		worldwide := !s.rules.strict || first.north-first.south == 180
		if len(known.shifts) == 1 && first.isNull() && worldwide {
			s.shifts = nil
		}
		return nil
	}
	to := d.part("TOWGS84")
	if len(to.values) != 3 && len(to.values) != 7 {
		if other != nil && math.Abs(other.ellipsoid.a-s.ellipsoid.a) <= 1 {
			s.datum = other.datum
			s.shifts = other.shifts
			return nil
		}
		return unsupported("no transformation of the datum %.80q to WGS 84 is known here", d.text(0))
	}
	var parameters [7]float64
	for i := range to.values {
		parameters[i] = to.number(i)
		if math.IsNaN(parameters[i]) {
			return unsupported("TOWGS84 of the datum %q has something that is not a number", d.text(0))
		}
	}
	if parameters != [7]float64{} {
		s.shifts = []shift{everywhere(parameters)}
	}
	return nil
}

// findDatum returns a datum by its code, by that of its geographic system, or by its name, or nil if it is not known. Esri
// writes no codes, and a name counts only together with the right ellipsoid, whose semi-major axis is given.
func (r Rules) findDatum(element *node, geographic int, axis float64) *datum {
	d := r.datums()
	code := element.epsg()
	if code == 0 {
		code = d.ofSystem(geographic)
	}
	named := code == 0
	if named {
		code = d.codes[r.datumName(element.text(0))]
	}
	if twin, found := d.greenwich[code]; found {
		code = twin
	}
	found := d.byCode(code)
	if named && found != nil && math.Abs(found.a-axis) > 1 {
		return nil
	}
	return found
}

// axisDirections returns a text like "EAST NORTH", which is empty if the definition states no axes.
func axisDirections(root *node) string {
	var directions []string
	for _, part := range root.parts {
		if part.keyword == "AXIS" {
			directions = append(directions, strings.ToUpper(part.text(1)))
		}
	}
	return strings.Join(directions, " ")
}

func readAxes(root *node) axes {
	switch axisDirections(root) {
	case "SOUTH WEST":
		return southWest
	case "WEST SOUTH":
		return westSouth
	}
	return eastNorth
}

// readDefinition reads the parameters of a projection. Angles are in the unit of the geographic system, and lengths in
// that of the projected one.
func readDefinition(root *node, angle, length float64) (definition, error) {
	d := definition{name: root.part("PROJECTION").text(0), scale: 1}
	given := make(map[string]float64)
	for _, part := range root.parts {
		if part.keyword != "PARAMETER" {
			continue
		}
		value := part.number(1)
		if math.IsNaN(value) || math.IsInf(value, 0) {
			return d, unsupported("parameter %q of %q is no number", part.text(0), root.text(0))
		}
		given[strings.ToLower(part.text(0))] = value
	}
	first := func(unit float64, otherwise float64, names ...string) float64 {
		for _, name := range names {
			if value, found := given[name]; found {
				return value * unit
			}
		}
		return otherwise
	}
	d.lat0 = first(angle, 0, "latitude_of_origin", "latitude_of_center")
	d.lon0 = first(angle, 0, "central_meridian", "longitude_of_center", "longitude_of_origin")
	d.lat1 = first(angle, d.lat0, "standard_parallel_1", "pseudo_standard_parallel_1")
	d.lat2 = first(angle, d.lat1, "standard_parallel_2")
	d.scale = first(1, 1, "scale_factor")
	d.azimuth = first(angle, math.Pi/2, "azimuth")
	d.angle = first(angle, d.azimuth, "rectified_grid_angle")
	d.east = first(length, 0, "false_easting")
	d.north = first(length, 0, "false_northing")
	return d, nil
}
