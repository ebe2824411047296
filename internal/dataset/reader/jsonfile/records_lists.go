package jsonfile

import (
	"errors"
	"iter"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

// The search for records has these limits. They are rules of detection, and change only with a dialect.
const (
	// sampleRecords and sampleBytes limit the part of a list from which its geometry is detected.
	sampleRecords = 1000
	sampleBytes   = 1 << 20
	// maxListDepth is the number of objects that may surround a list.
	maxListDepth = 8
	// maxPathBytes is the longest path that an option can name. Below a longer one, nothing is searched.
	maxPathBytes = 256
	// maxLists ends the search in a file that has far too many to choose from.
	maxLists = 10_000
)

// layout is the way in which a file holds its records.
type layout int

const (
	array    layout = iota
	keyed           // the members of an object, whose names are the ids
	sequence        // one or more objects that are the whole file
)

// list is a place in a file that may have its records.
type list struct {
	path   string
	layout layout
	empty  bool
	sample *sample
}

// errEnough stops the scanner once the rest of the file cannot change the result.
var errEnough = errors.New("the records are found")

// listFinder goes through a file, and keeps only the beginning of each array and object.
type listFinder struct {
	scanner

	options reader.Options
	found   []list
	// optionsMayHelp is set once any sampled object has values that look like coordinates; see found.optionsMayHelp.
	optionsMayHelp bool
}

// found is the result of the search for records.
type found struct {
	lists []list
	// `outer` is the file's top-level object, treated as a list of one record. It is nil unless that object has a
	// geometry of its own, outside the lists that it contains.
	outer *list
	// optionsMayHelp means that some objects have values that look like coordinates, whatever their keys are called. The
	// user might then make the file readable by naming those keys with --x and --y, or with --wkt.
	optionsMayHelp bool
}

func pathsOf(lists []list) (paths []string) {
	for _, l := range lists {
		paths = append(paths, l.path)
	}
	return paths
}

// findLists returns the list that the options name, or else all whose records have a geometry.
func findLists(in reader.Input, buffer []byte) (result found, err error) {
	f := &listFinder{in: textOf(in.File), window: buffer[:0], options: in.Options}
	first := f.token()
	f.visit(rootPath, 0)
	switch {
	case f.err != nil:
	case first == '{' && f.token() == '{':
		f.found = nil
		f.sequence()
	case f.token() != end:
		f.unexpected("after top-level value")
	case first == '{' && len(f.found) == 0:
		f.sequence() // of one record
	case first == '{' && in.Records == "" && in.Dialect >= dialects.SharedDetection:
		result.outer = f.outerRecord()
	}
	if f.err != nil && !errors.Is(f.err, errEnough) {
		return found{}, f.err
	}
	// An object may repeat a name. The reader then reads both lists.
	slices.SortStableFunc(f.found, func(a, b list) int { return strings.Compare(a.path, b.path) })
	result.lists = slices.CompactFunc(f.found, func(a, b list) bool { return a.path == b.path })
	result.optionsMayHelp = f.optionsMayHelp
	return result, nil
}

// outerRecord returns the top-level object, which was just read, as a list with a single record. It returns nil unless
// that object has a geometry of its own. Geometries inside the object's lists (f.found) do not count.
func (f *listFinder) outerRecord() *list {
	s := newSample(slices.Values([][]byte{f.out}), f.options)
	s.locations = slices.DeleteFunc(s.locations, func(at location) bool {
		return slices.ContainsFunc(f.found, func(l list) bool { return leadsTo(l.path, at.wkt+at.x) })
	})
	if len(s.locations) == 0 {
		return nil
	}
	return &list{path: rootPath, layout: sequence, sample: s}
}

// newSample samples the records of a candidate list, and updates f.optionsMayHelp.
func (f *listFinder) newSample(records iter.Seq[[]byte]) *sample {
	s := newSample(records, f.options)
	f.optionsMayHelp = f.optionsMayHelp || s.mayHavePositions()
	return s
}

func (f *listFinder) wants(path string) bool {
	return f.options.Records == "" || f.options.Records == path
}

// visit looks for lists in the next value, and copies a shortened form of it.
func (f *listFinder) visit(path string, depth int) {
	first := f.token()
	switch {
	case first == '[':
		f.array(path, depth)
	case first == '{' && depth < maxListDepth && len(path) < maxPathBytes:
		f.object(path, depth)
	default:
		f.value(depth)
	}
}

func (f *listFinder) array(path string, depth int) {
	const shortBytes = 1 << 10
	start := len(f.out)
	kept := start + len("[")
	isOnlyList := path == rootPath || path == f.options.Records
	count := 0
	for more := f.open(']'); more; more = f.next(']') {
		count++
		isSampled := count <= sampleRecords && kept-start < sampleBytes
		if !isSampled && isOnlyList {
			f.stop(errEnough)
			break
		}
		if !isSampled {
			f.out = f.out[:kept]
			f.skip(depth + 1)
			continue
		}
		f.value(depth + 1)
		kept = len(f.out)
	}
	if f.err != nil && !errors.Is(f.err, errEnough) {
		return
	}
	f.out = append(f.out[:kept], ']')
	if f.wants(path) {
		l := list{path: path, layout: array, empty: count == 0, sample: f.newSample(rawjson.Elements(f.out[start:]))}
		// An empty array is the records only if nothing else can be.
		if path == f.options.Records || len(l.sample.locations) > 0 || (l.empty && path == rootPath) {
			f.add(l)
		}
	}
	if len(f.out)-start > shortBytes { // only a pair of coordinates matters to the object around it
		f.out = append(f.out[:start], "[]"...)
	}
}

func (f *listFinder) object(path string, depth int) {
	start := len(f.out)
	kept := start + len("{")
	var inner []int // the lists that were found inside members which are objects
	count := 0
	// l is set once the sample is complete. If it has records, the other members are not searched.
	var l *list
	for more := f.open('}'); more; more = f.next('}') {
		count++
		if l == nil && (count > sampleRecords || kept-start >= sampleBytes) {
			l = f.keyedList(path, append(f.out[start:kept:kept], '}'))
		}
		if l != nil {
			f.out = f.out[:kept]
		}
		name := f.name()
		isObject := f.token() == '{'
		if l != nil && l.sample != nil && isObject {
			f.skip(depth + 1)
			continue
		}
		known := len(f.found)
		f.visit(childPath(path, name), depth+1)
		for i := known; isObject && i < len(f.found); i++ {
			inner = append(inner, i)
		}
		if l == nil {
			kept = len(f.out)
		}
	}
	if f.err != nil {
		return
	}
	f.out = append(f.out[:kept], '}')
	if l == nil {
		l = f.keyedList(path, f.out[start:])
	}
	if l.sample == nil {
		return
	}
	for _, i := range slices.Backward(inner) { // they are values of the records
		f.found = slices.Delete(f.found, i, i+1)
	}
	f.add(*l)
}

// keyedList judges an object as an object of records. If it is none, the result has no sample.
func (f *listFinder) keyedList(path string, object []byte) *list {
	l := &list{path: path, layout: keyed}
	if !f.wants(path) {
		return l
	}
	var records [][]byte
	members := 0
	for _, value := range rawjson.Members(object) {
		members++
		if value[0] == '{' {
			records = append(records, value)
		}
	}
	l.empty = members == 0
	isNamed := path == f.options.Records
	if 2*len(records) <= members && !(l.empty && isNamed) {
		return l
	}
	s := f.newSample(slices.Values(records))
	// One object with coordinates among others is the centre of a map, and one with nested coordinates only wraps the records.
	// The outermost object is judged even if it is named, because it may be a record itself.
	switch {
	case l.empty, isNamed && path != rootPath:
	case len(s.locations) == 0:
		return l
	case s.locations[0].records < 2 && (members > 1 || s.locations[0].nested):
		return l
	}
	l.sample = s
	return l
}

// sequence samples the object that was just read, and those that follow it.
func (f *listFinder) sequence() {
	records := func(yield func([]byte) bool) {
		for count := 1; f.err == nil && yield(f.out) && count < sampleRecords && f.token() == '{'; count++ {
			f.out = f.out[:0]
			f.value(0)
		}
	}
	if s := f.newSample(records); f.wants(rootPath) && len(s.locations) > 0 {
		f.add(list{path: rootPath, layout: sequence, sample: s})
	}
}

func (f *listFinder) add(l list) {
	f.found = append(f.found, l)
	if len(f.found) == maxLists {
		f.stop(errEnough)
	}
}
