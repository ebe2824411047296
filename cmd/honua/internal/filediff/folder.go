package filediff

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model/datachange"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

// Folder is the combined result for a group of files in one folder. The group consists either of small files with the
// same structure, which are checked as if they were one layer, or of files that cannot be read.
type Folder struct {
	// Path is a pattern such as stops/*.json.
	Path string `json:"path"`
	// Files are the paths of the group's changed files. Each also has its own entry in the Report.
	Files   []string `json:"files"`
	Summary string   `json:"summary"`
	// Signs holds the sign of a broken export that a group of unreadable files raises. For a group of small files it is
	// empty, because their signs are in the files' own entries.
	Signs []datachange.Sign `json:"signs,omitempty"`

	// members holds the result for each file of the group, and `total` holds their sum.
	members []*File
	total   *File
}

// newFolder returns the Folder for a group of files, with the totals of their comparison results.
func newFolder(pattern string, members []*File) *Folder {
	total := &File{Path: pattern, Status: statusModified}
	sum := datachange.Summary{Compared: true, Before: new(0), After: new(0), Columns: &datachange.ColumnChanges{Changed: map[string]int{}}}
	folder := &Folder{Path: pattern, members: members, total: total}
	total.folder = folder
	var others otherChanges
	for _, f := range members {
		folder.Files = append(folder.Files, f.Path)
		addCounts(&sum, f.change)
		for kind, sizes := range f.sizes {
			total.sizes[kind] = append(total.sizes[kind], sizes...)
		}
		for _, change := range f.AlsoChanged {
			others.add(change)
		}
		total.Differs = total.Differs || f.Differs
		total.RowNumbers += f.RowNumbers
		total.CRS = cmp.Or(total.CRS, f.CRS)
		total.addColumnValues(f.ColumnValues)
	}
	total.change = sum
	total.AlsoChanged = others.list
	total.summarize()
	total.Features, total.unlisted = largestChanges(members)
	total.Warnings = mergeWarnings(members)
	folder.Summary = total.Summary
	return folder
}

func addCounts(sum *datachange.Summary, change datachange.Summary) {
	*sum.Before += *change.Before
	*sum.After += *change.After
	sum.Added += change.Added
	sum.Removed += change.Removed
	sum.Moved += change.Moved
	sum.Changed += change.Changed
	sum.Rounded += change.Rounded
	sum.Edited += change.Edited
	sum.Renumbered += change.Renumbered
	sum.Columns.Added = appendNew(sum.Columns.Added, change.Columns.Added)
	sum.Columns.Removed = appendNew(sum.Columns.Removed, change.Columns.Removed)
	sum.Columns.Renamed = appendNew(sum.Columns.Renamed, change.Columns.Renamed)
	sum.Columns.Retyped = appendNew(sum.Columns.Retyped, change.Columns.Retyped)
	for column, count := range change.Columns.Changed {
		sum.Columns.Changed[column] += count
	}
}

// appendNew appends each of `elements` that is not in `list` yet.
func appendNew[T comparable](list, elements []T) []T {
	if len(elements) == 0 {
		return list
	}
	listed := make(map[T]bool, len(list))
	for _, element := range list {
		listed[element] = true
	}
	return append(list, slices.DeleteFunc(slices.Clone(elements), func(element T) bool { return listed[element] })...)
}

// largestChanges returns up to maxFeatures changed features from `files`, and the number of changed features that it
// left out. Each feature's name starts with the name of its file. Files with more signs of a broken export come first,
// and among those with equally many, the files whose features moved farthest.
func largestChanges(files []*File) (features []Feature, unlisted int) {
	files = slices.Clone(files)
	slices.SortStableFunc(files, func(a, b *File) int {
		return cmp.Or(cmp.Compare(len(b.signs()), len(a.signs())), cmp.Compare(b.change.LargestMove, a.change.LargestMove))
	})
	for _, f := range files {
		unlisted += f.unlisted
		for _, feature := range f.Features {
			if len(features) == maxFeatures {
				unlisted++
				continue
			}
			name := path.Base(f.Path)
			if max(*f.change.Before, *f.change.After) > 1 {
				name += ": " + feature.Name
			}
			feature.Name = name
			features = append(features, feature)
		}
	}
	return features, unlisted
}

// mergeWarnings returns the distinct warnings of the given files. Each is prefixed with the names of the files that it
// applies to.
func mergeWarnings(files []*File) (warnings []string) {
	const (
		maxWarnings = 10
		maxNames    = 3
	)
	names := map[string][]string{}
	for _, f := range files {
		for _, warning := range f.Warnings {
			names[warning] = append(names[warning], path.Base(f.Path))
		}
	}
	for _, warning := range slices.Sorted(maps.Keys(names)) {
		warnings = append(warnings, quantity.List(names[warning], maxNames)+": "+warning)
	}
	return quantity.Truncate(warnings, maxWarnings)
}

// asFile returns the entry that represents the folder in human-readable output.
func (f *Folder) asFile() *File {
	entry := File{Path: f.Path, Status: statusModified, Summary: f.Summary, Differs: true, folder: f}
	if f.total != nil {
		entry = *f.total
	}
	entry.Data = &datachange.Summary{Signs: slices.Clone(f.Signs)}
	for _, member := range f.members {
		for _, sign := range member.signs() {
			if sign.Rows == "" {
				sign.Rows = "in " + path.Base(member.Path)
			}
			entry.Data.Signs = append(entry.Data.Signs, sign)
		}
	}
	entry.Data.Signs = mergeSigns(entry.Data.Signs)
	return &entry
}

// mergeSigns merges the signs of a broken export that differ only in Rows, the text that says where the problem is, such
// as "in a.json". A merged sign's Rows lists the first few of those texts.
func mergeSigns(signs []datachange.Sign) (merged []datachange.Sign) {
	const maxRows = 3
	rows := map[datachange.Sign][]string{}
	for _, sign := range signs {
		key := sign
		key.Rows = ""
		if rows[key] == nil {
			merged = append(merged, key)
		}
		rows[key] = append(rows[key], sign.Rows)
	}
	for i, key := range merged {
		merged[i].Rows = quantity.List(rows[key], maxRows)
	}
	return merged
}

// title returns the folder's pattern with its file counts, as in "stops/*.json (12 files, 2 new)".
func (f *Folder) title() string {
	if f.members == nil {
		return f.Path
	}
	var added, removed, renamed int
	for _, member := range f.members {
		switch {
		case member.Status == statusAdded:
			added++
		case member.Status == statusRemoved:
			removed++
		case member.OldPath != "":
			renamed++
		}
	}
	var title strings.Builder
	title.WriteString(f.Path + " (" + quantity.Number(len(f.members)) + " files")
	for _, part := range []struct {
		count int
		word  string
	}{{added, "new"}, {removed, "deleted"}, {renamed, "renamed"}} {
		if part.count > 0 {
			title.WriteString(", " + quantity.Number(part.count) + " " + part.word)
		}
	}
	return title.String() + ")"
}

func (f *Folder) fileNames() (names []string) {
	for _, name := range f.Files {
		names = append(names, path.Base(name))
	}
	return names
}
