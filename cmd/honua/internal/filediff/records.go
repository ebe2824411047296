package filediff

import (
	"context"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/cell"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/jsonfile"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

// This file finds the arrays in a JSON file whose objects (records) are read as features. Each such list of records is
// compared as a separate table.

// recordOptions converts o to the options for parsing a JSON file as a list of records.
func (o Options) recordOptions() reader.Options {
	return reader.Options{Dialect: dialects.Newest, Records: o.Records, X: o.X, Y: o.Y, WKT: o.WKT, SRID: o.SRID}
}

// lists returns the lists of records in a JSON file. It finds no lists in other formats, or in a damaged file, whose error is
// reported later, when the file is read.
func (s *staged) lists(o Options) (lists jsonfile.Lists) {
	if !s.isJSON(o) {
		return lists
	}
	_ = s.withMain(func(file reader.File) (err error) {
		lists, err = jsonfile.FindLists(reader.Input{File: file, Options: o.recordOptions()})
		return err
	})
	return lists
}

// listRecords finds the lists of records in the old and the new version of a JSON file. It returns each list as a table
// whose name is the list's JSON path.
func (c *comparison) listRecords(ctx context.Context, old, next *staged) (oldTables, newTables []reader.Table) {
	oldLists := old.lists(c.options)
	newLists := next.lists(c.options)
	if c.isOneRecord(ctx, oldLists, newLists) {
		for _, lists := range []*jsonfile.Lists{&oldLists, &newLists} {
			if lists.MayBeRecord {
				lists.Paths = []string{jsonfile.WholeFile}
			}
		}
	}
	if max(len(oldLists.Paths), len(newLists.Paths)) > 1 {
		paths := slices.Compact(slices.Sorted(slices.Values(slices.Concat(oldLists.Paths, newLists.Paths))))
		c.notes = append(c.notes, "several lists could be the records, so each is compared; to choose, set --records to one of "+cell.List(paths))
	}
	return old.outline(c.options, oldLists.Paths, newLists.Paths), next.outline(c.options, newLists.Paths, oldLists.Paths)
}

// isOneRecord reports whether to read an ambiguous JSON file as a single record. A file is ambiguous if it is an object
// that has both a geometry and a list of objects with geometries. A station with its entrances, for example, could be
// one station or a list of entrances. The file counts as one record if its other version is clearly one record, or if
// the other files in its folder are.
func (c *comparison) isOneRecord(ctx context.Context, versions ...jsonfile.Lists) bool {
	isWhole := func(l jsonfile.Lists) bool { return slices.Equal(l.Paths, []string{jsonfile.WholeFile}) }
	isAmbiguous := func(l jsonfile.Lists) bool { return l.MayBeRecord }
	isContainer := func(l jsonfile.Lists) bool { return len(l.Paths) > 0 && !isWhole(l) && !l.MayBeRecord }
	if !slices.ContainsFunc(versions, isAmbiguous) || slices.ContainsFunc(versions, isContainer) {
		return false
	}
	return slices.ContainsFunc(versions, isWhole) || c.folderOptions(ctx, c.name()).Records == jsonfile.WholeFile
}

// outline returns a table for each list of records in a JSON file, and stores everything outside those lists in s.rest.
// `own` holds the JSON paths of the lists in this version of the file, and `others` holds those in the other version.
// The paths in `others` are left out of s.rest too: this version may have an empty list there, and empty lists are not
// detected.
func (s *staged) outline(o Options, own, others []string) (tables []reader.Table) {
	for _, path := range own {
		tables = append(tables, reader.Table{Name: path})
	}
	paths := slices.Concat(own, withoutAncestors(others, own))
	if !s.isJSON(o) || len(paths) == 0 || slices.Contains(own, jsonfile.WholeFile) {
		return tables
	}
	_ = s.withMain(func(file reader.File) error {
		outline, err := jsonfile.NewOutline(reader.Input{File: file, Options: o.recordOptions(), Remainder: s.rest}, paths)
		if err != nil {
			tables = nil // the error is reported later, when the file is read
			return err
		}
		s.workspace.outlines[file.DiskPath] = outline
		if len(own) > 0 {
			tables = append(tables, outline.Unreadable...)
		}
		return nil
	})
	return tables
}

// withoutAncestors returns a copy of `paths`, omitting each path that is an ancestor of one in `others`. For example,
// it omits "a" if `others` contains "a.b".
func withoutAncestors(paths, others []string) []string {
	ancestors := map[string]bool{jsonfile.WholeFile: true}
	for _, path := range others {
		for dot := strings.LastIndexByte(path, '.'); dot > 0; dot = strings.LastIndexByte(path[:dot], '.') {
			ancestors[path[:dot]] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(paths), func(path string) bool { return ancestors[path] })
}

// folderOptions detects where the records and their geometry are in the small JSON files that have the same folder and
// extension as the named file. It examines those files together, as if they formed one layer, and returns the options
// for reading them.
func (r *run) folderOptions(ctx context.Context, name string) reader.Options {
	const maxFiles = 200
	pattern := patternOf(name)
	if options, found := r.optionsByPattern[pattern]; found {
		return options
	}
	var survey jsonfile.Survey
	options := r.options.recordOptions()
	for file := range r.sampleFiles(ctx, r.filesBeside(name), maxFiles) {
		if file.size() <= smallBytes && file.isJSON(r.options) {
			_ = file.withMain(func(main reader.File) error { // a file that cannot be opened is left out of the survey
				survey.Add(reader.Input{File: main, Options: options})
				return nil
			})
		}
	}
	r.optionsByPattern[pattern] = survey.Options(options)
	return r.optionsByPattern[pattern]
}
