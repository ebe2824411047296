package jsonfile

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
)

// Survey finds one way to read several files: the list of records, the members with the geometry, and the order of a pair.
// Detecting them for each file would read a station with a list of entrances as those entrances, and swap the axes of
// every file east of 90 degrees. The zero value is ready for use.
type Survey struct {
	// pools has the samples of the lists that every file so far has, by their paths. It is nil before the first file.
	pools map[string]*pool
	// innerList is the path of a list with coordinates, in an object that could also be read as one record.
	innerList string

	// agreed is set by the first call of Read, and first describes that file.
	agreed *reading
	first  string
	// firstPath is the path of the first file. hasWarned is set once a later file has been reported as read differently.
	firstPath string
	hasWarned bool
}

// pool is the sum of the samples of one list in several files.
type pool struct {
	sample
	// files counts those in which the list is not empty.
	files int
}

// reading is a way to read several files.
type reading struct {
	// path is empty if the files have no list in common, or several.
	path string
	// isOuterRecord means that path is the whole file, although some files have a list with coordinates inside.
	isOuterRecord bool
	// at is nil if they have no members with a geometry in common, or if the options name them.
	at *location
	// warnings are about the choices. The first file gets them.
	warnings []reader.Warning
}

// Add looks at a file. One without records, or with a syntax error, has no say: reading it reports the cause.
func (s *Survey) Add(in reader.Input) {
	found, err := findLists(in, newBuffer(in.File))
	if err != nil || len(found.lists) == 0 {
		return
	}
	lists := found.lists
	if found.outer != nil {
		s.innerList = lists[0].path
		lists = append(lists, *found.outer)
	}
	shared := map[string]*pool{}
	for _, l := range lists {
		p := s.pools[l.path]
		if s.pools == nil {
			p = &pool{sample: sample{byPath: map[string]*member{}, projected: l.sample.projected}}
		}
		if p == nil {
			continue
		}
		if !l.empty {
			p.files++
			p.merge(l.sample)
		}
		shared[l.path] = p
	}
	s.pools = shared
}

// Options returns some options, with those added that fit all files.
func (s *Survey) Options(o reader.Options) reader.Options {
	r := s.agree(o)
	if r.path != "" {
		o.Records = r.path
	}
	if r.at != nil {
		o.X = r.at.x
		o.Y = r.at.y
		o.WKT = r.at.wkt
	}
	return o
}

func (s *Survey) agree(o reader.Options) *reading {
	r := &reading{}
	paths := slices.Collect(maps.Keys(s.pools))
	if len(paths) > 1 { // as for a single file, an inner list wins over the object around it
		paths = slices.DeleteFunc(paths, func(path string) bool { return path == rootPath })
	}
	if len(paths) != 1 {
		return r
	}
	r.path = paths[0]
	switch {
	case r.path == rootPath && s.innerList != "":
		r.isOuterRecord = true
		r.warnings = append(r.warnings, outerRecordWarning(s.innerList))
	case r.path != rootPath && s.pools[rootPath] != nil:
		r.warnings = append(r.warnings, innerListWarning(r.path))
	}
	if o.X != "" || o.WKT != "" {
		return r
	}
	p := s.pools[r.path]
	p.locations = nil
	p.detect()
	p.locations = slices.DeleteFunc(p.locations, func(at location) bool { return at.files < p.files })
	var warnings []reader.Warning
	// If this fails, each file has its own geometry, or its own error.
	if at, err := p.choose(o, func(w reader.Warning) { warnings = append(warnings, w) }); err == nil {
		r.at = &at
		r.warnings = append(r.warnings, warnings...)
	}
	return r
}

// Read is ReadRecords for one of the files, after all were added.
func (s *Survey) Read(_ context.Context, in reader.Input, out reader.Sink) error {
	if s.agreed == nil {
		s.agreed = s.agree(in.Options)
		for _, warning := range s.agreed.warnings {
			out.Warn(warning)
		}
	}
	buffer := newBuffer(in.File)
	r, err := openRecords(in, out, buffer, s.agreed)
	if err == nil {
		s.warnIfDifferent(in.Path, r)
		err = r.read()
	}
	return explainRecords(in.File, err, buffer)
}

// warnIfDifferent reports the first file that is read in another way than the first one with records.
func (s *Survey) warnIfDifferent(path string, r *recordReader) {
	if r.empty || s.hasWarned {
		return
	}
	way := fmt.Sprintf("%s of the records at %.100q", r.at, r.path)
	switch s.first {
	case "":
		s.first = way
		s.firstPath = path
	case way:
	default:
		s.hasWarned = true
		r.sink.Warn(reader.Warning{
			Code: "files_differ",
			Message: fmt.Sprintf("its geometry is read from %s, but that of %s from %s, because no choice fits all files",
				way, s.firstPath, s.first),
		})
	}
}

func outerRecordWarning(inner string) reader.Warning {
	return reader.Warning{
		Code: "record_or_container",
		Message: fmt.Sprintf("each file is read as one record, and a list with coordinates, such as %.100q, as one of its values",
			inner),
	}
}

func innerListWarning(inner string) reader.Warning {
	return reader.Warning{
		Code: "record_or_container",
		Message: fmt.Sprintf("the records are read from %.100q, although the object around them has coordinates too; "+
			"to read that object as one record, set records (--records) to %q", inner, rootPath),
	}
}
