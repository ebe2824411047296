package jsonfile

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
)

// Survey chooses one way to read all JSON files of a layer: which list holds the records, which keys hold the geometry,
// and the axis order of coordinate pairs. Detecting these per file would give inconsistent results. For example, with one
// file per station, a file that also lists the station's entrances would yield the entrances instead of the station. The
// axis order could differ too: a number beyond ±90 must be a longitude, but only some files may contain such a number.
//
// The zero value is ready for use.
type Survey struct {
	// pools has an entry for each list that occurs in every file added so far, keyed by the list's JSON path. It is nil
	// before the first file.
	pools map[string]*pool
	// innerList is set if some file can be read in two ways: as one record, or as a container for a list of records with
	// coordinates. It is the path of that list.
	innerList string

	// `agreed` holds the choices for all files, and is set by the first call of Read. `first` describes how the first
	// non-empty file was read: the path of its records and the keys of their geometry. warnIfDifferent compares later
	// files with that description.
	agreed *sharedChoices
	first  string
	// firstPath is the path of the first non-empty file. hasWarned is set once warnIfDifferent has issued its warning.
	firstPath string
	hasWarned bool
}

// pool is the combined sample of one list, such as "data.stations", across all files.
type pool struct {
	sample
	// files counts the files in which the list is not empty.
	files int
}

// sharedChoices holds what a Survey has decided for all files.
type sharedChoices struct {
	// `path` locates the list of records, as in "data.stations". It is empty unless the files have exactly one list in
	// common.
	path string
	// isOuterRecord means that each file is read as a single record, even if it contains a list of objects with
	// coordinates.
	isOuterRecord bool
	// `at` names the keys that hold the geometry. It is nil if the files have no such keys in common, or if the user has
	// already named the keys with --x and --y, or with --wkt.
	at *location
	// warnings explain ambiguous choices. They are reported once, with the first file.
	warnings []reader.Warning
}

// Add samples one file. It ignores a file that has no records or has a syntax error, because Read reports those problems later.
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
			p = &pool{byPath: map[string]*member{}, projected: l.sample.projected, options: l.sample.options}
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

// Options returns o, with Records and the geometry options (X and Y, or WKT) filled in if all files agree on them.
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

func (s *Survey) agree(o reader.Options) *sharedChoices {
	r := &sharedChoices{}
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
	// If no choice fits all files, r.at stays nil, and each file detects its own geometry or reports its own error.
	if at, err := p.choose(o, func(w reader.Warning) { warnings = append(warnings, w) }); err == nil {
		r.at = &at
		r.warnings = append(r.warnings, warnings...)
	}
	return r
}

// Read is like ReadRecords, but uses the choices of the survey. Call it for each file, after all files have been passed to Add.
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

// warnIfDifferent warns if r reads its file differently from the first file that had records. It warns only once per survey.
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
