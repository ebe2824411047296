package jsonfile

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"io"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/remainder"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/syntax/charset"
)

// WholeFile is the value of Options.Records (--records) that selects the top level of the file instead of a nested list.
const WholeFile = rootPath

// Lists describes the lists in a JSON file that could hold its records.
type Lists struct {
	// Paths are the paths of the lists, sorted.
	Paths []string
	// MayBeRecord means that the top-level object has a geometry of its own, so the whole file could also be one record.
	MayBeRecord bool
}

// FindLists returns the list at the path in.Records. If in.Records is empty, it returns all lists that could hold the
// records.
func FindLists(in reader.Input) (Lists, error) {
	buffer := newBuffer(in.File)
	found, err := findLists(in, buffer)
	return Lists{Paths: pathsOf(found.lists), MayBeRecord: found.outer != nil}, explainRecords(in.File, err, buffer)
}

// Outline stores the offsets of the lists of records in a file, so that one list can be read without parsing the whole file again.
type Outline struct {
	// Unreadable describes the lists of objects or arrays in which no records were recognised.
	Unreadable []reader.Table

	// `offsets` maps the path of each list to its byte offsets in the text. A path has several offsets if an object
	// repeats the list's key.
	offsets map[string][]int64
	// decoded holds the whole text as UTF-8 if the file has a byte order mark, because offsets in the text then do not match
	// offsets in the file.
	decoded []byte
}

// NewOutline locates the lists named in `paths`. Other lists of objects or arrays are reported in Unreadable, unless
// `in.Records` is set. Everything else in the file is added to `in.Remainder`. `paths` must not contain WholeFile.
func NewOutline(in reader.Input, paths []string) (*Outline, error) {
	o := &Outline{offsets: map[string][]int64{}}
	if !charset.IsVerbatim(in, "") {
		decoded, err := io.ReadAll(textOf(in.File))
		if err != nil {
			return nil, err
		}
		o.decoded = decoded
	}
	buffer := newBuffer(in.File)
	w := outlineWalker{outline: o, options: in.Options, remainder: in.Remainder, around: map[string]bool{rootPath: true},
		scanner: scanner{in: o.textAt(in.File, 0), window: buffer[:0]}}
	for _, path := range paths {
		o.offsets[path] = nil
		for i, c := range path {
			if c == '.' {
				w.around[path[:i]] = true
			}
		}
	}
	w.visit(rootPath, 0)
	return o, explainRecords(in.File, w.err, buffer)
}

func (o *Outline) textAt(file reader.File, offset int64) io.Reader {
	if o.decoded != nil {
		return bytes.NewReader(o.decoded[offset:])
	}
	return io.NewSectionReader(file, offset, file.Size-offset)
}

// Read is like ReadRecords, but seeks directly to the list that in.Records names. in.File must be the file from which the
// outline was built.
func (o *Outline) Read(ctx context.Context, in reader.Input, out reader.Sink) error {
	offsets, isOutlined := o.offsets[in.Records]
	if !isOutlined {
		return ReadRecords(ctx, in, out)
	}
	const windowBytes = 32 << 10 // small, because a file with many lists mostly has short ones
	window := make([]byte, 0, windowBytes)
	finder := &listFinder{options: in.Options}
	for _, offset := range offsets {
		finder.scanner = scanner{in: o.textAt(in.File, offset), window: window}
		finder.visit(in.Records, 0) // NewOutline has checked the syntax, and the reader below meets any other error
	}
	chosen, err := chooseList(found{lists: finder.found[:min(1, len(finder.found))]}, in.Records)
	if err != nil {
		return err
	}
	r := newRecordReader(in, chosen, out)
	if err := r.begin(nil); err != nil {
		return err
	}
	for _, offset := range offsets {
		r.scanner = scanner{in: o.textAt(in.File, offset), window: window}
		r.descend(in.Records, 0)
		if r.err != nil {
			return r.err
		}
	}
	return r.finish()
}

// outlineWalker builds an Outline in a single pass over a file.
type outlineWalker struct {
	scanner

	outline   *Outline
	options   reader.Options
	remainder *remainder.Set
	// around is the set of paths of the objects that enclose a requested list, such as "a" and "a.b" for the list
	// "a.b.c".
	around map[string]bool
}

func (w *outlineWalker) visit(path string, depth int) {
	first := w.token()
	_, isList := w.outline.offsets[path]
	switch {
	case isList && (first == '[' || first == '{'):
		w.outline.offsets[path] = append(w.outline.offsets[path], w.offset())
		w.skip(depth)
	case w.around[path] && first == '{':
		for more := w.open('}'); more; more = w.next('}') {
			w.out = w.out[:0]
			w.visit(childPath(path, w.name()), depth+1)
		}
	default:
		w.out = w.out[:0]
		w.value(depth)
		if w.err == nil {
			w.leaveOut(path, w.out)
		}
	}
}

// leaveOut handles a value outside the requested lists, and normally adds it to w.remainder. The exception is a list of
// objects or arrays when --records is not set. Such a list may hold records that were not recognised, so it is reported
// in Outline.Unreadable.
func (w *outlineWalker) leaveOut(path string, value []byte) {
	isNestedList := bytes.HasPrefix(value, []byte("[{")) || bytes.HasPrefix(value, []byte("[["))
	if w.options.Records != "" || !isNestedList {
		w.remainder.AddToFile(path, value)
		return
	}
	advice := unreadableStructure
	if newSample(rawjson.Elements(value), w.options).mayHavePositions() {
		advice = "set --records, and --x and --y or --wkt"
	}
	w.outline.Unreadable = append(w.outline.Unreadable, reader.Table{
		Name:       path,
		Unreadable: "no records with coordinates or geometries are recognized there; " + advice,
		Checksum:   fmt.Sprintf("%x", sha256.Sum256(value)),
	})
}
