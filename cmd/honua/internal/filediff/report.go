package filediff

import (
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"github.com/honua-io/honua-gitops/internal/model/datachange"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

// Report is the result of a comparison. Each changed file is among its Files, Skipped or OtherFiles. Its JSON is stable.
type Report struct {
	From string `json:"from"`
	To   string `json:"to"`
	// Warning says that To lacks commits of From.
	Warning string    `json:"warning,omitempty"`
	Files   []*File   `json:"files"`
	Skipped []Skipped `json:"skipped"`
	// OtherFiles counts the changed files in which no features are recognized, and NotExamined lists their paths.
	OtherFiles  int      `json:"otherFiles"`
	NotExamined []string `json:"notExamined,omitempty"`
	// Folders has one combined result for each group of small or unreadable files that share a folder.
	Folders []*Folder `json:"folders,omitempty"`

	// onlyFile is the name of the changed file if there is just one.
	onlyFile string
}

// Skipped is a changed file, or a table or column in one, that may have map data and was not compared.
type Skipped struct {
	Path   string `json:"path"`
	Table  string `json:"table,omitempty"`
	Reason string `json:"reason"`
}

func (r *Report) skip(path, table, reason string) {
	r.Skipped = append(r.Skipped, Skipped{Path: path, Table: table, Reason: reason})
}

func (r *Report) leaveUnexamined(path string) {
	r.OtherFiles++
	r.NotExamined = append(r.NotExamined, strings.ToValidUTF8(path, "\ufffd"))
}

// label names a table of a file for people.
func label(path, table string) string {
	if table == "" {
		return path
	}
	return path + " [" + table + "]"
}

// Change is the old and the new value of something.
type Change struct {
	Before string `json:"before"`
	After  string `json:"after"`
}

// The values of File.Status.
const (
	statusAdded    = "added"
	statusRemoved  = "removed"
	statusModified = "modified"
)

// File is the result for one data file, or for one of its tables.
type File struct {
	Path string `json:"path"`
	// OldPath is set if the old file has another name.
	OldPath string `json:"oldPath,omitempty"`
	// Table is set if the file has several tables, or lists of records.
	Table  string `json:"table,omitempty"`
	Status string `json:"status"`
	// Differs means that the content changed. A change to only the formatting, the ordering or the export timestamp
	// does not count. Differs is false if Error is set.
	Differs bool   `json:"differs"`
	Summary string `json:"summary,omitempty"`
	// Data is as in a plan.
	Data *datachange.Summary `json:"data,omitempty"`
	// Geometries counts the changed geometries by the keys of geometryKinds.
	Geometries map[string]int `json:"geometries,omitempty"`
	// RowNumbers counts the features that get another row number, in a column such as fid or as their id.
	RowNumbers int `json:"rowNumbers,omitempty"`
	// CRS is set if the coordinates are written in another one.
	CRS *Change `json:"crs,omitempty"`
	// Features are those that raise a sign, and then the largest changes.
	Features []Feature `json:"features,omitempty"`
	// ColumnValues describes the values of up to maxColumnValues added or removed columns.
	ColumnValues []ColumnValues `json:"columnValues,omitempty"`
	// AlsoChanged lists the changes outside the geometries and properties. If a file has several tables, the entry of
	// the first table also lists the changes that concern the whole file.
	AlsoChanged []OtherChange `json:"alsoChanged,omitempty"`
	Warnings    []string      `json:"warnings,omitempty"`
	// Error says why the file was not compared. Unreadable is "old" or "new" if that side is at fault. If
	// only the old side is, there is no Error, and the new one is checked alone.
	Error      string `json:"error,omitempty"`
	Unreadable string `json:"unreadable,omitempty"`

	// Summary is built from the next three fields. `counters` lists the row-number columns, such as fid.
	change   datachange.Summary
	sizes    geometrySizes
	counters []string
	// readingSigns are the signs of a broken export that were found while parsing the file, such as swapped axes. They
	// are also in Data.Signs. When judgeGroup recomputes a small file's signs from its features, it keeps readingSigns,
	// because the features alone do not reveal them.
	readingSigns []datachange.Sign
	// folder is set if this File is not a real file, but the summary of a Folder.
	folder *Folder
	// unlisted counts the changed features that are not among Features.
	unlisted int
	// tableOnly means that the Status is that of the table, in a file that stays.
	tableOnly bool
	// grouped means that a sign is one of all small files in the folder.
	grouped bool
}

func newFile(p pair) *File {
	f := &File{Path: strings.ToValidUTF8(p.name(), "\ufffd"), Status: statusModified}
	switch {
	case p.old == nil:
		f.Status = statusAdded
	case p.next == nil:
		f.Status = statusRemoved
	case p.old.name() != p.name():
		f.OldPath = strings.ToValidUTF8(p.old.name(), "\ufffd")
	}
	return f
}

func (f *File) label() string { return label(f.Path, f.Table) }

// title names the file, and says if it is new, removed or renamed.
func (f *File) title() string {
	switch {
	case f.folder != nil:
		return f.folder.title()
	case f.tableOnly:
		return f.label() + " (table " + f.Status + ")"
	case f.OldPath != "":
		return f.OldPath + " -> " + f.label()
	case f.Status != statusModified:
		return f.label() + " (file " + f.Status + ")"
	}
	return f.label()
}

func (f *File) signs() []datachange.Sign {
	if f.Data == nil {
		return nil
	}
	return f.Data.Signs
}

// Differs reports whether any compared file differs. It also returns true if something was skipped, because that may differ too.
func (r *Report) Differs() bool {
	return len(r.Skipped) > 0 || slices.ContainsFunc(r.Files, func(f *File) bool { return f.Differs })
}

// Errors returns a printable line for each file that could not be compared.
func (r *Report) Errors() (lines []string) {
	for _, f := range r.Files {
		if f.Error != "" {
			lines = append(lines, oneLine(f.title()+": "+f.Error))
		}
	}
	return lines
}

// Notices returns a printable line for everything that was skipped. Files with the same folder and extension share a line if
// they were skipped for the same reason.
func (r *Report) Notices() (lines []string) {
	const maxNames = 10
	type cause struct{ pattern, reason string }
	var causes []cause
	labels := map[cause][]string{}
	for _, s := range r.Skipped {
		c := cause{patternOf(s.Path), s.Reason}
		if labels[c] == nil {
			causes = append(causes, c)
		}
		labels[c] = append(labels[c], label(s.Path, s.Table))
	}
	for _, c := range causes {
		lines = append(lines, oneLine("Skipped "+quantity.List(labels[c], maxNames)+": "+c.reason))
	}
	return lines
}

// notCompared returns the files and tables that were skipped or failed.
func (r *Report) notCompared() (labels []string) {
	for _, f := range r.Files {
		if f.Error != "" {
			labels = append(labels, f.label())
		}
	}
	for _, s := range r.Skipped {
		labels = append(labels, label(s.Path, s.Table))
	}
	return slices.Compact(labels)
}

// unexamined returns the first few paths of r.NotExamined as text, or "". Documents, images and source code come last, and
// sidecar files are only counted.
func (r *Report) unexamined() string {
	const maxNames = 5
	var names, unrelated, parts []string
	sidecars := 0
	for _, path := range r.NotExamined {
		switch {
		case hasExtension(path, sidecarExtensions):
			sidecars++
		case cannotHoldMapData(path), hasExtension(path, codeExtensions):
			unrelated = append(unrelated, path)
		default:
			names = append(names, path)
		}
	}
	if sidecars < len(r.NotExamined) {
		parts = append(parts, quantity.List(append(names, unrelated...), maxNames))
	}
	if sidecars > 0 {
		parts = append(parts, english.Plural(sidecars, "sidecar file", "sidecar files"))
	}
	return strings.Join(parts, "; ")
}

// forPeople returns the entries for human-readable output, in which each of r.Folders replaces the entries of its files.
func (r *Report) forPeople() (files []*File) {
	inFolder := map[*File]bool{}
	for _, folder := range r.Folders {
		files = append(files, folder.asFile())
		for _, member := range folder.members {
			inFolder[member] = true
		}
	}
	files = append(files, slices.DeleteFunc(r.changedTables(), func(f *File) bool { return inFolder[f] })...)
	slices.SortStableFunc(files, func(a, b *File) int { return strings.Compare(a.Path, b.Path) })
	return files
}

// changedTables returns r.Files with fewer entries: all unchanged tables of one file, such as a GeoPackage, share a
// single entry that lists their names.
func (r *Report) changedTables() (files []*File) {
	const maxNames = 20
	unchanged := map[string][]string{}
	merged := map[string]*File{}
	for _, f := range r.Files {
		if f.Table == "" || f.Differs || f.Error != "" || f.RowNumbers+len(f.Geometries)+len(f.Warnings) > 0 {
			files = append(files, f)
			continue
		}
		if merged[f.Path] == nil {
			merged[f.Path] = &File{Path: f.Path, OldPath: f.OldPath, Status: f.Status}
			files = append(files, merged[f.Path])
		}
		unchanged[f.Path] = append(unchanged[f.Path], f.Table)
	}
	for path, f := range merged {
		f.Summary = noFeatureChanges + " in " + quantity.List(unchanged[path], maxNames)
	}
	return files
}

// byUrgency returns the files with errors and signs first, for outputs that may be cut.
func byUrgency(files []*File) []*File {
	var urgent, others []*File
	for _, f := range files {
		if f.Error != "" || len(f.signs()) > 0 {
			urgent = append(urgent, f)
		} else {
			others = append(others, f)
		}
	}
	return append(urgent, others...)
}
