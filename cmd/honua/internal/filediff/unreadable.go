package filediff

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
	"github.com/honua-io/honua-gitops/internal/syntax/charset"
	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

// This file detects unreadable files in a folder whose other, similar files are readable. Take a folder with one JSON
// file per weather station, where one file lacks its longitude. On its own, that file looks like JSON that is not map
// data. Next to the other stations, it is evidently broken.

const (
	// minReadableFiles is how many similar files must be readable before an unreadable file counts as broken map data.
	minReadableFiles = 2
	// maxFilesCompared limits how many files of a folder are examined in the search for similar files.
	maxFilesCompared = 200
)

// unreadableFile is a file from which no features can be read after the change.
type unreadableFile struct {
	path      string
	structure structure
	// isDamaged means that the file is not valid in its format, for example because it is empty.
	isDamaged bool
}

// structure is the rough structure of a file, taken from its first bytes without importing it. Files of one kind have similar structures.
type structure struct {
	// opening is the first character of a JSON file, '{' or '[', or 0 for other files.
	opening byte
	// names holds the JSON member names or the CSV column names, in lower case.
	names map[string]bool
}

var memberName = lazyregexp.New(`"([^"\\]{1,64})"\s*:`)

// structure returns the structure of the file, even if the file is damaged. The structure of a binary file has no names.
func (s *staged) structure() (f structure) {
	const maxBytes = 32 << 10
	var start []byte
	_ = s.withMain(func(file reader.File) (err error) { // a file that cannot be opened has no names
		start, err = io.ReadAll(io.LimitReader(file.Stream(), maxBytes))
		return err
	})
	start = bytes.ReplaceAll(charset.DecodeUnchecked(start), []byte{0}, nil) // UTF-16 without a byte order mark has NUL bytes
	start = bytes.TrimLeft(start, " \t\r\n")
	f.names = map[string]bool{}
	switch {
	case bytes.HasPrefix(start, []byte("{")), bytes.HasPrefix(start, []byte("[")):
		f.opening = start[0]
		for _, match := range memberName().FindAllSubmatch(start, -1) {
			f.names[strings.ToLower(string(match[1]))] = true
		}
	case s.sourceType == fileformat.CSV:
		header, _, _ := strings.Cut(strings.ToLower(string(start)), "\n")
		for name := range strings.FieldsFuncSeq(header, func(r rune) bool { return strings.ContainsRune(",;\t|", r) }) {
			f.names[strings.Trim(name, "\" \r")] = true
		}
	}
	return f
}

// resembles reports whether two files have the same `opening`, and share at least half of their combined member or
// column names. For example, {"name": …} does not resemble {"name": …, "lon": …, "lat": …}.
func (f structure) resembles(other structure) bool {
	shared := 0
	for name := range f.names {
		if other.names[name] {
			shared++
		}
	}
	return f.opening == other.opening && shared > 0 && 2*shared >= len(f.names)+len(other.names)-shared
}

// noteUnreadable adds the compared file to c.unreadable if the file cannot be read after the change.
func (c *comparison) noteUnreadable() {
	s := c.after
	_, hasReader := fileformat.ByPath(c.name())
	if s.err == nil || s.machineFailed || c.hasSeveral || !hasReader {
		return
	}
	isOtherArchive := s.sourceType == "" && fileformat.Extension(c.name()) == ".zip"
	isDamaged := !errors.Is(s.err, reader.ErrNoGeometry) && !isOtherArchive
	pattern := patternOf(c.name())
	c.unreadable[pattern] = append(c.unreadable[pattern], unreadableFile{path: c.file.Path, structure: s.structure(), isDamaged: isDamaged})
}

// judgeUnreadable adds a broken-export warning to the report for each folder in which unreadable files resemble
// readable ones. The warning has the code new-defects.
func (r *run) judgeUnreadable(ctx context.Context) {
	for _, pattern := range slices.Sorted(maps.Keys(r.unreadable)) {
		files := r.unreadable[pattern]
		readable, total := r.readableStructures(ctx, files)
		var paths, names []string
		for _, file := range files {
			if file.isLike(readable, total) {
				paths = append(paths, file.path)
				names = append(names, path.Base(file.path))
			}
		}
		if len(paths) == 0 {
			continue
		}
		const maxNames = 3
		summary := english.Plural(len(paths), "file cannot be read", "files cannot be read")
		sign := datachange.Sign{
			Code: model.SignNewDefects, Status: datachange.SignRaised, Rows: quantity.List(names, maxNames),
			Message: fmt.Sprintf("%s, although similar files in this folder can", summary),
		}
		r.report.Folders = append(r.report.Folders, &Folder{Path: pattern, Files: paths, Summary: summary, Signs: []datachange.Sign{sign}})
	}
}

// readableStructures samples the other files in the folder of the unreadable files. It returns the structure of
// each sampled file that has features and may resemble an unreadable file. `total` is the size of the sample.
func (r *run) readableStructures(ctx context.Context, unreadable []unreadableFile) (structures []structure, total int) {
	isUnreadable := map[string]bool{}
	for _, file := range unreadable {
		isUnreadable[file.path] = true
	}
	others := slices.DeleteFunc(r.filesBeside(unreadable[0].path), func(v version) bool { return isUnreadable[v.name()] })
	for file := range r.sampleFiles(ctx, others, maxFilesCompared) {
		total++
		own := file.structure()
		// Import only similar files, because importing can be slow. Most files beside an unreadable package.json, for
		// example, are not similar.
		if !slices.ContainsFunc(unreadable, func(u unreadableFile) bool { return u.hasNoStructure() || u.structure.resembles(own) }) {
			continue
		}
		s, release := r.readAlone(ctx, file)
		if s.hasFeatures() {
			structures = append(structures, own)
		}
		release()
	}
	return structures, total
}

func (u unreadableFile) hasNoStructure() bool { return u.isDamaged && len(u.structure.names) == 0 }

// isLike reports whether u resembles enough readable files to be treated as broken map data. `readable` holds the structures
// of the readable files in a sample of `total` files. If u has no recognizable structure, like an empty file or a web
// page, there is nothing to compare. It is then treated as broken if most of the sample is readable.
func (u unreadableFile) isLike(readable []structure, total int) bool {
	if u.hasNoStructure() {
		return len(readable) >= minReadableFiles && 2*len(readable) > total
	}
	similar := 0
	for _, other := range readable {
		if u.structure.resembles(other) {
			similar++
		}
	}
	return similar >= minReadableFiles
}
