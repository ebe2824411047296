package jsonfile

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/dustin/go-humanize/english"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/cell"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/locate"
	"github.com/honua-io/honua-gitops/internal/dataset/remainder"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/geo/stored"
)

// errNotJSON says that a file of records has a syntax error.
var errNotJSON = errors.New("not valid JSON")

// ReadRecords is the reader.Func for JSON records: objects with coordinates, in an array, as the members of an object, one
// after the other, or alone in the file. The members of a record are its properties, except for one with its geometry.
func ReadRecords(_ context.Context, in reader.Input, out reader.Sink) error {
	buffer := newBuffer(in.File)
	r, err := openRecords(in, out, buffer, &sharedChoices{})
	if err == nil {
		err = r.read()
	}
	return explainRecords(in.File, err, buffer)
}

func explainRecords(file reader.File, err error, buffer []byte) error {
	if syntax, ok := errors.AsType[*syntaxError](err); ok {
		return explain(file, syntax, buffer, errNotJSON, ".json")
	}
	return err
}

// openRecords locates a file's records (the JSON objects that become features) and their geometry, and passes the schema
// to `out`. `agreed` holds the choices that a [Survey] has made for all files of the layer. Any choice that is missing
// from `agreed` is made from this file alone.
func openRecords(in reader.Input, out reader.Sink, buffer []byte, agreed *sharedChoices) (*recordReader, error) {
	search := in
	search.Records = cmp.Or(in.Records, agreed.path)
	found, err := findLists(search, buffer)
	if err == nil && len(found.lists) == 0 && search.Records != in.Records {
		found, err = findLists(in, buffer) // retry without the agreed path, so that an error does not blame an option
	}
	if err != nil {
		return nil, err
	}
	chosen, err := chooseList(found, in.Records)
	if err != nil {
		return nil, err
	}
	if found.outer != nil {
		out.Warn(innerListWarning(chosen.path))
	}
	r := newRecordReader(in, chosen, out)
	r.scanner = scanner{in: textOf(in.File), window: buffer[:0]}
	return r, r.begin(agreed)
}

// unreadableStructure is the advice for a file whose structure cannot be read with any options.
const unreadableStructure = "a record has to be an object with its coordinates or a geometry, in a list that is not inside another list"

func chooseList(found found, wanted string) (list, error) {
	paths := pathsOf(found.lists)
	if found.outer != nil {
		paths = append(paths, rootPath)
	}
	switch {
	case len(found.lists) == 1:
		return found.lists[0], nil
	case len(found.lists) > 1:
		err := fmt.Errorf("several lists could be the records; set records (--records) to one of %s", cell.List(paths))
		return list{}, reader.Ask(err, reader.Trial{"records": paths[0]})
	case wanted != "":
		return list{}, fmt.Errorf("there are no records at %q; set records (--records) to the path of a list or an object of objects", wanted)
	}
	advice := unreadableStructure
	if found.optionsMayHelp {
		advice = locationOptions + ", and records (--records)"
	}
	return list{}, reader.NoGeometryError("no records with coordinates or geometries are recognized; " + advice)
}

// recordReader hands over the records of one list.
type recordReader struct {
	scanner
	list

	options     reader.Options
	sink        reader.Sink
	remainder   *remainder.Set // may be nil
	projected   bool
	at          location
	hemispheres locate.Hemispheres
	// paths are those of the members in the sample.
	paths []string

	// count is the number of records. Of those, so many have the members of the location, and so many no position.
	count, withMembers, withoutPosition int
	// leftOut counts the members of an object of objects that are no objects.
	leftOut int

	feature         reader.Feature
	x, y            locate.Coordinate
	wkb, properties []byte
}

func newRecordReader(in reader.Input, chosen list, out reader.Sink) *recordReader {
	return &recordReader{
		list: chosen, options: in.Options, sink: out, remainder: in.Remainder, projected: locate.IsProjected(in.Options),
	}
}

// begin chooses the keys that hold a record's geometry, and passes the schema to r.sink. If the keys were already
// chosen for all files of the layer (`agreed.at`), it uses those. `agreed` may be nil.
func (r *recordReader) begin(agreed *sharedChoices) (err error) {
	agreed = cmp.Or(agreed, &sharedChoices{})
	switch {
	case agreed.at != nil:
		r.at = *agreed.at
	case !r.empty:
		r.at, err = r.sample.choose(r.options, r.sink.Warn)
		if err != nil {
			return err
		}
	}
	if err := r.findHemispheres(); err != nil {
		return err
	}
	detected := map[string]string{}
	if r.options.Records == "" && (r.path != rootPath || agreed.isOuterRecord) {
		detected["records"] = r.path
	}
	switch {
	case r.options.X != "" || r.options.WKT != "":
	case r.at.wkt != "":
		detected["wkt"] = r.at.wkt
	case r.at.x != "":
		detected["x"] = r.at.x
		detected["y"] = r.at.y
	}
	return r.sink.Begin(reader.Schema{Detected: detected})
}

func (r *recordReader) findHemispheres() (err error) {
	if r.empty {
		return nil
	}
	x := locate.Heading{Name: cmp.Or(r.at.wkt, r.at.pair, r.at.x)}
	y := locate.Heading{Name: cmp.Or(r.at.wkt, r.at.pair, r.at.y)}
	r.paths = r.sample.paths()
	r.hemispheres, err = locate.StatedHemispheres(r.options, x, y, r.paths)
	return err
}

// textAt returns the value of the current record at one of r.paths.
func (r *recordReader) textAt(path int) []byte { return rawjson.Plain(memberAt(r.out, r.paths[path])) }

func (r *recordReader) read() error {
	if r.layout == sequence {
		for r.token() == '{' {
			r.record(nil, 0)
		}
	} else {
		r.descend(rootPath, 0)
	}
	if r.token() != end {
		r.unexpected("after top-level value")
	}
	if r.err != nil {
		return r.err
	}
	return r.finish()
}

// finish is called after the last record. It fails if no record had the keys that should hold the geometry. It warns of
// entries that were skipped, and of records without coordinates.
func (r *recordReader) finish() error {
	if r.count > 0 && r.withMembers == 0 {
		return reader.NoGeometryError(fmt.Sprintf("no record has %s; %s; if the file has changed, run %s", r.at, r.sample.describe(), reader.UpdateCommand))
	}
	r.warn("no_position", r.withoutPosition, "record has", "records have", "no position; served without a geometry")
	r.warn("no_record", r.leftOut, "member is", "members are", "left out, because a record has to be an object")
	return r.hemispheres.Report(r.sink.Warn)
}

func (r *recordReader) warn(code string, count int, singular, plural, problem string) {
	if count > 0 {
		r.sink.Warn(reader.Warning{Code: code, Count: count, Message: english.Plural(count, singular, plural) + " " + problem})
	}
}

// descend reads the next value, which is at a path, as far as it leads to the records.
func (r *recordReader) descend(path string, depth int) {
	first := r.token()
	switch {
	case path == r.path && first == '[':
		for more := r.open(']'); more; more = r.next(']') {
			r.record(nil, depth+1)
		}
	case path == r.path && first == '{':
		r.keyedRecords(depth + 1)
	case first == '{' && leadsTo(path, r.path):
		for more := r.open('}'); more; more = r.next('}') {
			r.out = r.out[:0]
			r.descend(childPath(path, r.name()), depth+1)
		}
	default:
		r.skip(depth)
	}
}

func (r *recordReader) keyedRecords(depth int) {
	var id []byte
	for more := r.open('}'); more; more = r.next('}') {
		r.out = r.out[:0]
		r.key()
		id = append(id[:0], bytes.TrimSuffix(r.out, []byte(":"))...)
		if r.token() == '{' {
			r.record(id, depth)
		} else {
			r.leaveOutMember(id, depth)
		}
	}
}

// leaveOutMember skips an object member that cannot be a record, and adds the member to r.remainder. It is used if the
// records are the values of an object. For example, in {"a": {…}, "b": {…}, "count": 2} it skips "count", whose value is
// not an object.
func (r *recordReader) leaveOutMember(key []byte, depth int) {
	r.leftOut++
	if r.remainder == nil {
		r.skip(depth)
		return
	}
	r.out = r.out[:0]
	r.value(depth)
	if r.err == nil {
		r.remainder.AddToFile(childPath(r.path, string(rawjson.Text(key))), r.out)
	}
}

// record reads the next value as a feature.
func (r *recordReader) record(id []byte, depth int) {
	r.out = r.out[:0]
	r.value(depth)
	if r.err != nil {
		return
	}
	r.count++
	r.fill(r.out)
	if r.feature.ID == nil {
		r.feature.ID = id
	} else if id != nil {
		r.feature.LeaveOut("key", id)
	}
	r.stop(r.sink.Add(&r.feature))
}

func (r *recordReader) fill(record []byte) {
	switch {
	case record[0] != '{':
		r.feature = reader.Feature{Flaws: []string{"it is " + kindOf(record) + ", not an object"}, Defects: reader.UnreadablePosition}
		r.feature.LeaveOut("record", record)
		return
	case r.at.wkt == "geometry" && string(rawjson.Member(record, "type")) == `"Feature"`:
		r.withMembers++
		r.feature = featureOf(record, r.options.Dialect)
		if r.remainder != nil {
			leaveOutRest(&r.feature, record, false)
		}
		return
	}
	r.feature = reader.Feature{Properties: record}
	var first, second []byte
	if r.at.wkt != "" {
		first = memberAt(record, r.at.wkt)
		r.readGeometry(first)
		r.properties = appendWithout(r.properties[:0], record, r.at.wkt)
		r.feature.Properties = r.properties
		if r.remainder != nil {
			r.leaveOutGeometry(record, first)
		}
	} else {
		first, second = r.readAxes(record)
	}
	if first != nil && (second != nil || r.at.wkt != "") {
		r.withMembers++
	}
	switch {
	case len(r.feature.WKB)+len(r.feature.GeoJSON) > 0:
	case isMissing(first) && isMissing(second):
		r.withoutPosition++
	default:
		r.feature.Flaws = []string{fmt.Sprintf("its geometry in %s cannot be read", r.at)}
		r.feature.Defects = reader.UnreadablePosition
	}
}

// readAxes reads a point from the members x and y, and returns their values. For a pair in one string, both are that string.
func (r *recordReader) readAxes(record []byte) (x, y []byte) {
	x = memberAt(record, r.at.x)
	y = memberAt(record, r.at.y)
	if x == nil && y == nil && r.at.pair != "" {
		if pair := memberAt(record, r.at.pair); rawjson.IsString(pair) {
			r.readGeometry(pair)
			return pair, pair
		}
	}
	r.readPoint(rawjson.Plain(x), rawjson.Plain(y))
	return x, y
}

func (r *recordReader) readGeometry(value []byte) {
	first, second, isPair := splitPair(value)
	switch {
	case isMissing(value):
	case isPair && r.at.eastFirst:
		r.readPoint(first, second)
	case isPair:
		r.readPoint(second, first)
	case value[0] == '{':
		r.feature.GeoJSON = value
	case rawjson.IsString(value):
		if geometry, err := stored.GeometryIn(cmp.Or(r.options.SRID, geo.WGS84), string(rawjson.Text(value))); err == nil {
			r.feature.WKB = geometry.WKB
		}
	}
}

// leaveOutGeometry adds the raw JSON of a record's geometry (`value`) to the feature's Leftovers, if parsing may have
// lost information such as a height. A geometry inside a nested object is not added, because that whole object is served
// as a property.
func (r *recordReader) leaveOutGeometry(record, value []byte) {
	isProperty := rawjson.Member(record, r.at.wkt) == nil // a nested geometry stays in the properties
	switch {
	case isProperty, isMissing(value):
	case value[0] == '{': // for GeoJSON, the importer records the leftovers itself
	case rawjson.IsString(value):
		r.feature.LeaveOutGeometryText(r.at.wkt, rawjson.Text(value))
	default: // an array may have a height
		r.feature.LeaveOutGeometry(r.at.wkt, value)
	}
}

func (r *recordReader) readPoint(east, north []byte) {
	if readCoordinate(&r.x, east, r.projected, "EW") && readCoordinate(&r.y, north, r.projected, "NS") {
		r.hemispheres.Apply(&r.x, &r.y, r.textAt, 0)
		r.wkb = locate.AppendPoint(r.wkb[:0], r.x.Value, r.y.Value)
		r.feature.WKB = r.wkb
	}
}

// appendWithout adds an object without one of its members.
func appendWithout(out, object []byte, name string) []byte {
	out = append(out, '{')
	separator := ""
	for key, value := range rawjson.Members(object) {
		if string(key) != name {
			out = cell.AppendString(append(out, separator...), key)
			out = append(append(out, ':'), value...)
			separator = ","
		}
	}
	return append(out, '}')
}

// rootPath is the path of the outermost value. The path of any other one is the names that lead to it, joined by dots.
const rootPath = "."

func childPath(parent, name string) string {
	if parent == rootPath {
		return name
	}
	return parent + "." + name
}

// leadsTo reports whether a path is that of an object around another path.
func leadsTo(outer, inner string) bool {
	return outer == rootPath || strings.HasPrefix(inner, outer+".")
}

// memberAt returns the value at a path in a record, or nil. A name may have dots itself, and 0 is the first element of an array.
func memberAt(value []byte, path string) []byte {
	for key, member := range rawjson.Members(value) {
		if len(key) > len(path) || path[:len(key)] != string(key) {
			continue
		}
		if len(key) == len(path) {
			return member
		}
		if rest, nested := strings.CutPrefix(path[len(key):], "."); nested {
			if found := memberAt(member, rest); found != nil {
				return found
			}
		}
	}
	position := byte('0')
	for element := range rawjson.Elements(value) {
		if len(path) != 1 || position > '9' {
			break
		}
		if path[0] == position {
			return element
		}
		position++
	}
	return nil
}
