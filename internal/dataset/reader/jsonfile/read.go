// Package jsonfile reads GeoJSON and JSON records, one feature at a time. Besides a FeatureCollection in UTF-8 it accepts
//   - a single feature or geometry (RFC 7946, section 3),
//   - a sequence of features, on separate lines or after record separators, as GDAL's GeoJSONSeq writes it (RFC 8142),
//   - NaN and Infinity, which Python writes for missing numbers, as null,
//   - UTF-16 with a byte order mark, which PowerShell writes when output is redirected to a file.
package jsonfile

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash"
	"io"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/remainder"
	"github.com/honua-io/honua-gitops/internal/geo/geojson"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/syntax/charset"
)

// ErrFormat says that a file is not GeoJSON.
var ErrFormat = errors.New("not a GeoJSON FeatureCollection")

// crsMark is the end of the name of the member crs.
const crsMark = `crs"`

// Read implements reader.Func.
//
// The members type and crs say what the features mean, but may follow them. Such a file is read twice. A quick search
// tells whether a crs can still come.
func Read(_ context.Context, in reader.Input, out reader.Sink) error {
	in.Path = cmp.Or(in.Path, "data.geojson") // for the commands in messages
	d := &document{file: in.File, dialect: in.Dialect, sink: out, buffer: newBuffer(in.File), remainder: in.Remainder}
	marks, _, err := search(textOf(in.File), crsMark, d.buffer)
	if err != nil {
		return err
	}
	d.marks = marks
	if err = d.read(); err == nil && d.skipped {
		d.skippedFeatures = nil
		err = d.read()
	}
	if syntax, ok := errors.AsType[*syntaxError](err); ok {
		return explain(in.File, syntax, d.buffer, ErrFormat, ".geojson")
	}
	if err != nil {
		return err
	}
	d.leaveOutSkipped()
	return d.begin() // if there was no feature
}

// newBuffer returns the window through which a file is read.
func newBuffer(file reader.File) []byte {
	const maxWindow = 256 << 10
	return make([]byte, min(file.Size+64, maxWindow))
}

// textOf returns a file in UTF-8, without a byte order mark.
func textOf(file reader.File) io.Reader {
	first := make([]byte, 4)
	if n, _ := file.ReadAt(first, 0); bytes.Contains(first[:n], []byte{0}) { // the reader of the text meets any error too
		file.Size &^= 1 // tools that do not know UTF-16 append a line break of one byte
	}
	return charset.NewReader(file.Stream(), "")
}

// document is the state of reading one file.
type document struct {
	scanner

	file    reader.File
	dialect model.Dialect
	sink    reader.Sink
	buffer  []byte
	marks   int // how often the file has crsMark
	// `remainder` collects the content of the file that is not served, and may be nil. skippedFeatures is the hash of a
	// "features" array that the parser skipped. The hash is added to `remainder` if the file turns out not to be a
	// FeatureCollection.
	remainder       *remainder.Set
	skippedFeatures hash.Hash

	root    []byte // the outermost object without its features, once it was read to its end
	crs     []byte // the member that counts for the features
	skipped bool   // the features were passed over, because their meaning was not known yet
	begun   bool
	// isOneFeature means that the outermost object is a Feature.
	isOneFeature bool
	feature      reader.Feature
}

// read goes through the file once.
func (d *document) read() error {
	d.scanner = scanner{in: textOf(d.file), window: d.buffer[:0]}
	d.skipped = false
	if first := d.token(); first != '{' {
		d.value(0)
		if d.token() != end {
			d.unexpected("after top-level value")
		}
		if d.err == nil && first == '[' && d.dialect >= dialects.JSONRecords {
			return fmt.Errorf("%w: it is not a JSON object but an array; %s, or %s", ErrFormat, recordsAdvice, arrayAdvice(d.file.Path, d.out))
		}
		if d.err == nil && first == '[' {
			return fmt.Errorf("%w: it is not a JSON object but an array; %s", ErrFormat, arrayAdvice(d.file.Path, d.out))
		}
		return cmp.Or(d.err, fmt.Errorf("%w: it is not a JSON object", ErrFormat))
	}
	for more := d.open('}'); more; more = d.next('}') {
		start := len(d.out)
		d.key()
		if d.token() == '[' && string(rawjson.Text(d.out[start:len(d.out)-1])) == "features" {
			d.features()
		} else {
			d.value(1)
		}
	}
	if d.token() != end {
		d.sequence()
		return d.err
	}
	if d.err != nil {
		return d.err
	}
	d.root = d.out
	return d.finish(headerOf(d.root))
}

// header has the members of the outermost object that say what it is.
type header struct {
	kind, crs, features []byte
	lists               int // members named features
}

func headerOf(object []byte) (h header) {
	for key, value := range rawjson.Members(object) {
		switch string(key) {
		case "type":
			h.kind = value
		case "crs":
			h.crs = value
		case "features":
			h.features = value
			h.lists++
		}
	}
	return h
}

// features reads the array of features, and leaves an empty one in its place.
func (d *document) features() {
	start := len(d.out)
	known := d.root
	if known == nil && bytes.Count(d.out, []byte(crsMark)) == d.marks {
		known = append(d.out, "[]}"...)
	}
	h := headerOf(known)
	if h.lists > 1 {
		d.stop(fmt.Errorf("%w: \"features\" twice", ErrFormat))
		return
	}
	d.crs = bytes.Clone(h.crs)
	d.skipped = string(h.kind) != `"FeatureCollection"`
	for more := d.open(']'); more; more = d.next(']') {
		d.out = d.out[:start]
		d.value(2)
		if !d.skipped {
			d.emit(d.out[start:])
		} else if d.remainder != nil {
			d.hashSkipped(d.out[start:])
		}
	}
	d.out = append(d.out[:start], "[]"...)
}

// sequence reads a file in which something follows the first object.
func (d *document) sequence() {
	if d.begun { // the first one was a collection
		d.unexpected("after top-level value")
	}
	d.crs = nil
	d.skipped = false
	for d.emit(d.out); d.token() == '{'; d.emit(d.out) {
		d.out = d.out[:0]
		d.value(0)
	}
	if d.token() != end {
		d.unexpected("after top-level value")
	}
}

// finish deals with a file that is one object.
func (d *document) finish(h header) error {
	if d.begun && (string(h.kind) != `"FeatureCollection"` || !bytes.Equal(h.crs, d.crs)) {
		return fmt.Errorf("%w: its type or its crs changes after the features", ErrFormat)
	}
	d.crs = h.crs
	switch string(h.kind) {
	case `"FeatureCollection"`:
		return d.finishCollection(h)
	case `"Feature"`:
		d.isOneFeature = true
		d.emit(d.root)
	case `"Point"`, `"LineString"`, `"Polygon"`, `"MultiPoint"`, `"MultiLineString"`, `"MultiPolygon"`, `"GeometryCollection"`:
		d.emit(fmt.Appendf(nil, `{"type":"Feature","geometry":%s}`, d.root))
	default:
		err := fmt.Errorf("%w: its type is %s", ErrFormat, geojson.DescribeType(h.kind))
		if d.dialect >= dialects.JSONRecords {
			return fmt.Errorf("%w; if it has features or records at another place, %s", err, recordsAdvice)
		}
		return err
	}
	d.skipped = false
	return d.err
}

func (d *document) finishCollection(h header) error {
	switch {
	case h.lists > 1:
		return fmt.Errorf("%w: \"features\" twice", ErrFormat)
	case string(h.features) != "[]":
		return fmt.Errorf("%w: it has no array \"features\"", ErrFormat)
	}
	if !d.skipped { // otherwise the file is read again
		d.leaveOutCollection()
	}
	// ArcGIS says in one of these places that a query had more features than it may return.
	for _, object := range [][]byte{d.root, rawjson.Member(d.root, "properties")} {
		if string(rawjson.Member(object, "exceededTransferLimit")) == "true" {
			d.sink.Incomplete()
		}
	}
	return nil
}

func (d *document) begin() error {
	if d.begun {
		return nil
	}
	d.begun = true
	return d.sink.Begin(reader.Schema{System: readSystem(d.crs, d.dialect)})
}

func (d *document) emit(element []byte) {
	d.stop(d.begin())
	if d.err == nil {
		d.feature = featureOf(element, d.dialect)
		if d.remainder != nil {
			leaveOutRest(&d.feature, element, d.isOneFeature)
		}
		d.stop(d.sink.Add(&d.feature))
	}
}

// search returns how often a text has a mark, and the offset of the first one.
func search(text io.Reader, mark string, buffer []byte) (count int, first int64, err error) {
	kept := 0
	passed := int64(0)
	for {
		n, err := text.Read(buffer[kept:])
		part := buffer[:kept+n]
		if at := bytes.Index(part, []byte(mark)); at >= 0 {
			if count == 0 {
				first = passed + int64(at)
			}
			count += bytes.Count(part[at:], []byte(mark))
		}
		if errors.Is(err, io.EOF) {
			return count, first, nil
		}
		if err != nil {
			return 0, 0, err
		}
		kept = copy(buffer, part[max(0, len(part)-len(mark)+1):])
		passed += int64(len(part) - kept)
	}
}
