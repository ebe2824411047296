package jsonfile

import (
	"bytes"
	"cmp"
	"fmt"
	"iter"
	"math"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/cell"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/locate"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
)

const locationOptions = "set x and y (--x, --y), or wkt (--wkt)"

// maxMemberDepth is how deep in a record a geometry is detected.
const maxMemberDepth = 3

// The ranks of locations, the likeliest first.
const (
	rankGeometry = iota
	rankAxesOfSystem
	rankOtherAxes
	rankQualified
	rankPair
)

// location says which members of a record have its geometry, by their paths: x and y, or wkt.
type location struct {
	x, y, wkt string
	// pair is the member whose two parts x and y name, as geo.0 and geo.1 do. It may be an array or a string.
	pair string
	// eastFirst is the order of a pair in wkt, or of a string in pair.
	eastFirst bool
	// assumption says in which order a review or a stored version reads a pair, unless its name does.
	assumption string

	rank    int
	records int // of the sample that have the members
	files   int // of a merged sample that have values in them
	nested  bool
}

func (l location) String() string {
	if l.wkt != "" {
		return fmt.Sprintf("%q", l.wkt)
	}
	return fmt.Sprintf("%q and %q", l.x, l.y)
}

// member counts the values that the sampled records have at one path.
type member struct {
	path   string
	nested bool
	// records have the member, and filled of them a value in it.
	records, filled int
	// These count the values by what they are. The fractions are among the coordinates.
	coordinates, fractions, geometries, arrayPairs, textPairs int
	// beyondPole counts the pairs whose first, and whose second number can be no latitude.
	beyondPole [2]int
	// `files` is the number of files whose records have a coordinate or a geometry at this path. Only sample.merge sets
	// it.
	files int
}

func (m *member) pairs() int { return m.arrayPairs + m.textPairs }

// sample describes the first records of a list.
type sample struct {
	members   []*member
	byPath    map[string]*member
	projected bool
	options   reader.Options
	// locations are those that the records have, the likeliest first. If the options name one, there is no other.
	locations []location
}

func newSample(records iter.Seq[[]byte], o reader.Options) *sample {
	s := &sample{byPath: map[string]*member{}, projected: locate.IsProjected(o), options: o}
	for record := range records {
		s.observe(rootPath, record, 1)
	}
	if o.X == "" && o.WKT == "" {
		s.detect()
	} else if at := s.named(o); at.records > 0 {
		s.locations = []location{at}
	}
	return s
}

func (s *sample) observe(parent string, object []byte, depth int) {
	for name, value := range rawjson.Members(object) {
		path := childPath(parent, string(name))
		m := s.byPath[path]
		if m == nil && len(s.members) < cell.MaxColumns {
			m = &member{path: path, nested: depth > 1}
			s.byPath[path] = m
			s.members = append(s.members, m)
		}
		if m == nil {
			continue
		}
		m.observe(value, s.projected)
		if value[0] == '{' && depth < maxMemberDepth && len(path) < maxPathBytes && !isGeometry(value) {
			s.observe(path, value, depth+1)
		}
	}
}

func (m *member) observe(value []byte, projected bool) {
	m.records++
	if isMissing(value) {
		return
	}
	m.filled++
	var a, b locate.Coordinate
	first, second, isPair := splitPair(value)
	switch {
	case isGeometry(value):
		m.geometries++
	case readCoordinate(&a, rawjson.Plain(value), projected, "EW"), readCoordinate(&a, rawjson.Plain(value), projected, "NS"):
		m.coordinates++
		if a.Value != math.Trunc(a.Value) {
			m.fractions++
		}
	case isPair && readCoordinate(&a, first, projected, "NS") && readCoordinate(&b, second, projected, "EW"):
		if value[0] == '[' {
			m.arrayPairs++
		} else {
			m.textPairs++
		}
		for i, number := range [2]float64{a.Value, b.Value} {
			if !projected && math.Abs(number) > 90 {
				m.beyondPole[i]++
			}
		}
	}
}

// merge adds the counts of another file's sample.
func (s *sample) merge(other *sample) {
	for _, m := range other.members {
		sum := s.byPath[m.path]
		if sum == nil && len(s.members) == cell.MaxColumns {
			continue
		}
		if sum == nil {
			sum = &member{path: m.path, nested: m.nested}
			s.byPath[m.path] = sum
			s.members = append(s.members, sum)
		}
		sum.add(m)
	}
}

func (m *member) add(other *member) {
	m.records += other.records
	m.filled += other.filled
	m.coordinates += other.coordinates
	m.fractions += other.fractions
	m.geometries += other.geometries
	m.arrayPairs += other.arrayPairs
	m.textPairs += other.textPairs
	m.beyondPole[0] += other.beyondPole[0]
	m.beyondPole[1] += other.beyondPole[1]
	if other.coordinates+other.geometries+other.pairs() > 0 {
		m.files++
	}
}

// mayHavePositions reports whether the sampled records have values that look like coordinates or geometries, so that the
// user could select them with the options x and y, or wkt.
func (s *sample) mayHavePositions() bool {
	// An object in which more than maxPairMembers keys hold a coordinate pair is probably not a record. It is more likely
	// a map from names to points, such as {"a": [4.1, 52.3], "b": [4.2, 52.4], "c": [4.3, 52.5]}.
	const maxPairMembers = 2
	coordinates := 0
	pairs := 0
	for _, m := range s.members {
		if m.geometries > 0 {
			return true
		}
		coordinates += min(m.coordinates, 1)
		pairs += min(m.pairs(), 1)
	}
	return coordinates >= 2 || (pairs > 0 && pairs <= maxPairMembers)
}

// pairName matches the names of members in which two numbers are taken for a position.
var pairName = lazyregexp.New(`(?i)coord|koord|loc|pos|point|geo|gps|cent(er|re|roid)|lat|lon|lng|east|north`)

func (s *sample) detect() {
	for _, m := range s.members {
		switch {
		case m.geometries > 0 && locate.IsGeometryName(m.path):
			s.locations = append(s.locations, location{wkt: m.path, rank: rankGeometry, records: m.records, files: m.files, nested: m.nested})
		case m.geometries > 0:
			s.locations = append(s.locations, location{wkt: m.path, rank: rankQualified, records: m.records, files: m.files, nested: m.nested})
		case 2*m.pairs() > m.filled && pairName().MatchString(m.path):
			s.locations = append(s.locations, s.pairIn(m))
		}
	}
	for _, axes := range locate.FindAxes(s.options, s.paths()) {
		x := s.members[axes.X]
		y := s.members[axes.Y]
		// Many files have an x and a y that are pixels.
		plausible := axes.Degrees || s.projected || x.fractions+y.fractions > 0
		if x.coordinates == 0 || y.coordinates == 0 || !plausible {
			continue
		}
		at := location{x: x.path, y: y.path, rank: rankOtherAxes, records: x.records, files: min(x.files, y.files), nested: x.nested}
		if axes.Qualified {
			at.rank = rankQualified
		} else if axes.Degrees != s.projected {
			at.rank = rankAxesOfSystem
		}
		s.locations = append(s.locations, at)
	}
	slices.SortStableFunc(s.locations, func(a, b location) int { return cmp.Compare(a.rank, b.rank) })
}

// pairOrder is locate.PairOrder, except that an array of the name coordinates has the order of GeoJSON.
func (s *sample) pairOrder(m *member) (eastFirst, named bool) {
	eastFirst, named = locate.PairOrder(m.path, s.projected, s.options.Dialect)
	likeGeoJSON := m.arrayPairs > 0 && strings.HasSuffix(m.path, "coordinates")
	return eastFirst || (likeGeoJSON && !named), named
}

// pairIn returns the location for a member with two coordinates. The elements of an array become x and y, so that a layer
// states their order.
func (s *sample) pairIn(m *member) location {
	eastFirst, named := s.pairOrder(m)
	at := location{wkt: m.path, eastFirst: eastFirst, rank: rankPair, records: m.records, files: m.files, nested: m.nested}
	advice := "rename it to lon_lat or lat_lon, in the order of its values"
	if s.options.Dialect >= dialects.JSONPairOrder {
		advice = locate.SwapAdvice(m.path, eastFirst)
	}
	if m.arrayPairs > m.textPairs {
		advice = "swap x and y (--x, --y)"
		at.wkt = ""
		at.x = m.path + ".1"
		at.y = m.path + ".0"
		latitude := 0
		if eastFirst {
			latitude = 1
		}
		if !named && 2*m.beyondPole[latitude] > m.filled {
			eastFirst = !eastFirst
		}
		if eastFirst {
			at.x, at.y = at.y, at.x
		}
	}
	if !named {
		order := "y before x, such as latitude and longitude"
		if eastFirst {
			order = "x before y, such as longitude and latitude"
		}
		at.assumption = fmt.Sprintf("%.100q is read as %s; if that is wrong, %s", m.path, order, advice)
	}
	return at
}

// named returns the location that the options name. As in a CSV file, the names are case-insensitive.
func (s *sample) named(o reader.Options) location {
	at := location{x: s.find(o.X).path, y: s.find(o.Y).path, wkt: s.find(o.WKT).path}
	m := s.find(cmp.Or(o.WKT, o.X))
	at.records = m.records
	at.nested = m.nested
	at.eastFirst, _ = s.pairOrder(m)
	if path, eastFirst, ok := locate.StatedPair(o.X, o.Y); ok && s.options.Dialect >= dialects.JSONPairOrder {
		pair := s.find(path)
		at.pair = pair.path
		at.eastFirst = eastFirst
		if pair.textPairs > 0 {
			at.records = pair.records
			at.nested = pair.nested
		}
	}
	return at
}

// find returns the member at a path. If no sampled record has it, its counts are 0.
func (s *sample) find(path string) *member {
	if m := s.byPath[path]; m != nil {
		return m
	}
	for _, m := range s.members {
		if path != "" && s.options.SameName(m.path, path) {
			return m
		}
	}
	if dot := strings.LastIndexByte(path, '.'); dot > 0 {
		if pair := s.byPath[path[:dot]]; pair != nil && pair.arrayPairs > 0 {
			return &member{path: path, records: pair.records, nested: pair.nested}
		}
	}
	return &member{path: path}
}

// choose returns the location to read.
func (s *sample) choose(o reader.Options, warn func(reader.Warning)) (location, error) {
	if o.X != "" || o.WKT != "" {
		return s.settleAxes(s.named(o), o) // the first records may lack it
	}
	if len(s.locations) == 0 {
		return location{}, fmt.Errorf("%w: %s; %s", reader.ErrNoGeometry, locationOptions, s.describe())
	}
	at := s.locations[0]
	if len(s.locations) > 1 {
		other := s.locations[1]
		if other.rank == at.rank && !o.ForReview {
			err := fmt.Errorf("the geometry can be in %s, or in %s; %s", at, other, locationOptions)
			return location{}, reader.Ask(err, reader.LocationTrial(at.x, at.y, at.wkt))
		}
		warn(reader.Warning{
			Code: "several_geometries", Column: at.String(),
			Message: fmt.Sprintf("the geometry is read from %s, not from %s; to choose, %s", at, other, locationOptions),
		})
	}
	if at.assumption != "" && !o.StatedAxes() {
		warn(reader.Warning{Code: "pair_order", Column: at.String(), Message: at.assumption})
	}
	return s.settleAxes(at, o)
}

// settleAxes refuses a location whose axes would be a guess. If the values decide the order of a pair, the result states it.
func (s *sample) settleAxes(at location, o reader.Options) (location, error) {
	if err := locate.CheckGridNames(o, at.x, at.y, at.wkt); err != nil {
		return at, err
	}
	path := at.wkt
	if at.assumption != "" && path == "" {
		path, _, _ = locate.StatedPair(at.x, at.y)
	}
	m := s.find(path)
	if _, named := s.pairOrder(m); named || m.pairs() == 0 || !o.StatedAxes() {
		return at, nil
	}
	eastFirst, err := locate.PairSample{Pairs: m.pairs(), BeyondPole: m.beyondPole}.Order(path, s.projected)
	at.eastFirst = eastFirst
	if o.WKT == "" {
		at.wkt = ""
		at.pair = path
		at.x, at.y = locate.PairOptions(path, eastFirst)
	}
	return at, err
}

func (s *sample) paths() (paths []string) {
	for _, m := range s.members {
		paths = append(paths, m.path)
	}
	return paths
}

func (s *sample) describe() string {
	return "the first records have " + cmp.Or(cell.List(s.paths()), "no members")
}

func isMissing(value []byte) bool {
	return rawjson.IsNull(value) || string(value) == "[]" || cell.IsMissing(bytes.TrimSpace(rawjson.Plain(value)))
}

// isGeometry reports whether a value is a GeoJSON geometry, or a string with a geometry in any notation.
func isGeometry(value []byte) bool {
	if rawjson.IsString(value) {
		return locate.IsGeometry(rawjson.Text(value))
	}
	switch string(rawjson.Member(value, "type")) {
	case `"Point"`, `"LineString"`, `"Polygon"`, `"MultiPoint"`, `"MultiLineString"`, `"MultiPolygon"`, `"GeometryCollection"`:
		return true
	}
	return false
}

// splitPair returns the parts of an array of two values, or of a string such as "48.85, 2.35".
func splitPair(value []byte) (first, second []byte, ok bool) {
	if rawjson.IsString(value) {
		return locate.SplitPair(rawjson.Text(value))
	}
	const withHeight = 3
	var parts [][]byte
	for element := range rawjson.Elements(value) {
		if len(parts) == withHeight {
			return nil, nil, false
		}
		parts = append(parts, rawjson.Plain(element))
	}
	if len(parts) < 2 {
		return nil, nil, false
	}
	return parts[0], parts[1], true
}

// readCoordinate reads a number, or the content of a string, and reports whether it is a coordinate.
func readCoordinate(c *locate.Coordinate, text []byte, projected bool, hemispheres string) bool {
	const longest = 80
	if len(text) == 0 || len(text) > longest {
		return false
	}
	var mark byte
	if projected {
		mark = '.'
	}
	c.Read(text, mark, hemispheres)
	return len(c.JSON) > 0
}
