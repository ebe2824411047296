package geojson

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/paulmach/orb"
)

// errFormat says that a file is not a GeoJSON FeatureCollection.
var errFormat = errors.New("not a GeoJSON FeatureCollection")

// data is the content of a file. It is immutable, except the indexes for ids and for sorting and the summaries of what
// layers show, which are made at their first use.
type data struct {
	raw       []byte // the file as compact JSON, with coordinates converted to WGS 84 if necessary and possible
	features  []feature
	boxes     []box    // boxes around the geometries, in the order of the features
	placeless []uint32 // the features without a geometry
	tree      *tree
	beyond    bool // there are longitudes beyond the antimeridian
	turns     int  // how many turns round the earth they can be away
	summary   summary
	system    system
	untidy    bool   // a feature must be written in another form first; see tidied
	flaws     []flaw // problems of features that are served without the faulty part
	version   string // hash of the file as compact JSON

	ids     idIndexes
	orders  orders
	visible visible
}

// feature holds the positions of a feature's parts in the file.
type feature struct{ id, geometry, properties span }

// span is a range of bytes in data.raw. It is empty if the part is missing.
type span struct{ start, end uint32 }

func (d *data) bytes(s span) []byte { return d.raw[s.start:s.end] }

// spanOf finds the position of a slice in d.raw. This works because the capacity of a slice reaches to the end of the
// slice from which it was cut.
func (d *data) spanOf(part []byte) span {
	start := cap(d.raw) - cap(part)
	return span{uint32(start), uint32(start + len(part))}
}

// flaw is a faulty part of a feature. The feature is served without it.
type flaw struct {
	feature int // index in the file
	reason  string
}

// decode reads a file. Errors wrap errFormat. Faulty features do not prevent the others from being served, unless every
// feature has a fault.
func decode(content []byte) (*data, error) {
	raw, err := compact(content)
	if err != nil {
		return nil, err
	}
	d := &data{raw: raw}
	list, err := d.featureList()
	if err != nil {
		return nil, err
	}
	d, valid := d.load(list)
	if valid == 0 && len(d.flaws) > 0 {
		return nil, fmt.Errorf("%w: features[%d]: %s", errFormat, d.flaws[0].feature, d.flaws[0].reason)
	}
	d.tree = newTree(d.boxes)
	if extent := d.tree.extent(); extent != nil {
		d.beyond, d.turns = extent.IsBeyond(), extent.Turns()
	}
	d.idIndex("")
	sum := sha256.Sum256(raw)
	d.version = hex.EncodeToString(sum[:8])
	return d, nil
}

// load reads a list of features, which is a part of the file or all of it. It returns the data, in which coordinates are in
// WGS 84 and each feature has only one meaning, and how many features have no fault.
func (d *data) load(list []byte) (loaded *data, valid int) {
	var misplaced []flaw
	if d.system.convert != nil {
		if d.raw, misplaced = d.system.converted(list); cap(d.raw)-len(d.raw) > len(d.raw)/8 {
			d.raw = bytes.Clone(d.raw)
		}
		list = d.raw
	}
	valid = d.addAll(list)
	if d.untidy {
		tidy, flaws := tidied(list)
		d = &data{raw: tidy, system: d.system}
		valid = d.addAll(tidy)
		d.flaws = append(d.flaws, flaws...)
	}
	d.flaws = append(d.flaws, misplaced...)
	return d, valid
}

// addAll reads a list of features, and returns how many have no fault.
func (d *data) addAll(list []byte) (valid int) {
	for part := range elements(list) {
		if d.add(part) {
			valid++
		}
	}
	return valid
}

// compact returns the file as a collection without whitespace between its tokens.
func compact(content []byte) ([]byte, error) {
	raw, err := collectionOf(content)
	if err == nil && cap(raw)-len(raw) > len(raw)/8 {
		raw = bytes.Clone(raw) // the file was mostly whitespace, so free the large buffer
	}
	return raw, err
}

// syntaxError returns the position of an error in the JSON. The error of json.Compact does not contain it.
func syntaxError(content []byte) error {
	var whole json.RawMessage
	err := json.Unmarshal(content, &whole)
	before := content
	if syntax := (*json.SyntaxError)(nil); errors.As(err, &syntax) {
		before = content[:min(int(syntax.Offset), len(content))]
	}
	line := bytes.Count(before, []byte("\n")) + 1
	column := len(before) - bytes.LastIndexByte(before, '\n') - 1
	return fmt.Errorf("%w: line %d, column %d: %w", errFormat, line, max(column, 1), err)
}

// featureList returns the array of the collection's features.
func (d *data) featureList() ([]byte, error) {
	var kind, list []byte
	for key, value := range members(d.raw) {
		switch string(key) {
		case "crs":
			d.system = readSystem(value)
		case "type":
			kind = value
		case "features":
			if list != nil {
				return nil, fmt.Errorf("%w: \"features\" twice", errFormat)
			}
			list = value
		}
	}
	switch {
	case d.raw[0] != '{':
		return nil, fmt.Errorf("%w: it is not a JSON object", errFormat)
	case string(kind) != `"FeatureCollection"`:
		return nil, fmt.Errorf("%w: its type is %s", errFormat, shorten(kind))
	case len(list) == 0 || list[0] != '[':
		return nil, fmt.Errorf("%w: it has no array \"features\"", errFormat)
	}
	return list, nil
}

// parts are the members of a feature that are used.
type parts struct{ kind, id, geometry, properties []byte }

func partsOf(feature []byte) (parts, error) {
	var p parts
	if feature[0] != '{' {
		return p, fmt.Errorf("it is %s, no feature", shorten(feature))
	}
	for key, value := range members(feature) {
		var target *[]byte
		switch string(key) {
		case "type":
			target = &p.kind
		case "geometry":
			target = &p.geometry
		case "properties":
			target = &p.properties
		case "id":
			target = &p.id
		default:
			continue
		}
		if *target != nil {
			return parts{}, fmt.Errorf("%q twice", key)
		}
		*target = value
	}
	if string(p.kind) != `"Feature"` {
		return parts{}, fmt.Errorf("its type is %s, not \"Feature\"", shorten(p.kind))
	}
	return p, nil
}

// add reads one feature and reports whether it has no fault. Every element of the file becomes a feature, even a faulty
// one, so that indexes are the same as in the file.
func (d *data) add(part []byte) bool {
	flaws := len(d.flaws)
	fail := func(format string, args ...any) {
		d.flaws = append(d.flaws, flaw{feature: len(d.features), reason: fmt.Sprintf(format, args...)})
	}
	var f feature
	p, err := partsOf(part)
	if err != nil {
		fail("%s", err.Error())
	}
	if !isNull(p.properties) && p.properties[0] != '{' {
		fail("properties: neither an object nor null")
		p.properties = nil
	}
	switch {
	case isNull(p.id):
	case isString(p.id) || isNumber(p.id):
		f.id = d.spanOf(p.id)
	default:
		fail("id: neither a string nor a number")
	}
	valid := len(d.flaws) == flaws
	if err := d.addGeometry(&f, p.geometry); err != nil {
		fail("geometry: %s", err.Error())
		valid = valid && errors.Is(err, errEmpty)
	}
	if !isNull(p.properties) {
		f.properties = d.spanOf(p.properties)
	}
	if d.summary.addProperties(len(d.features), p.properties) {
		d.untidy = true
	}
	d.features = append(d.features, f)
	return valid
}

// addGeometry reads a feature's geometry. A faulty one counts as missing.
func (d *data) addGeometry(f *feature, value []byte) error {
	bounds := nowhere()
	var problem error
	if !isNull(value) {
		d.untidy = d.untidy || !isPlainGeometry(value) || bytes.Contains(value, []byte(",null]"))
		geometry, err := parseGeometry(value)
		if problem = err; err == nil {
			f.geometry = d.spanOf(value)
			d.summary.addGeometry(len(d.features), geometry)
			if bound := geometry.Bound(); !bound.IsEmpty() {
				bounds = boxOf(bound)
			}
		}
	}
	if f.geometry == (span{}) {
		d.placeless = append(d.placeless, uint32(len(d.features)))
	}
	d.boxes = append(d.boxes, bounds)
	return problem
}

func boxOf(b orb.Bound) box { return box{b.Min[0], b.Min[1], b.Max[0], b.Max[1]} }

// shorten quotes a value of the file in a message.
func shorten(value []byte) string {
	const limit = 40
	switch {
	case len(value) == 0:
		return "missing"
	case len(value) > limit:
		return string(bytes.ToValidUTF8(value[:limit], nil)) + "…"
	}
	return string(value)
}
