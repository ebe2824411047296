package filediff

import (
	"cmp"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
	"github.com/honua-io/honua-gitops/reconciler/registry/compare"
)

// Report is the result of a comparison. Its JSON is stable.
type Report struct {
	From    string    `json:"from"`
	To      string    `json:"to"`
	Files   []*File   `json:"files"`
	Skipped []Skipped `json:"skipped"`
}

// Skipped is a changed file in which no features were found.
type Skipped struct {
	Path   string `json:"path"`
	Reason string `json:"reason"`

	// routine means that the reason is of no interest to people.
	routine bool
}

// The values of File.Status.
const (
	statusAdded    = "added"
	statusRemoved  = "removed"
	statusModified = "modified"
)

// File is the result for one data file.
type File struct {
	Path string `json:"path"`
	// OldPath is set if the old file has another name.
	OldPath string `json:"oldPath,omitempty"`
	Status  string `json:"status"`
	// Differs is false if only the formatting or the order of the file changes, or if it was not compared.
	Differs bool   `json:"differs"`
	Summary string `json:"summary,omitempty"`
	// Data is as in a plan.
	Data *catalog.DataChange `json:"data,omitempty"`
	// Features are the first that change.
	Features []Feature `json:"features,omitempty"`
	Warnings []string  `json:"warnings,omitempty"`
	// Error says why the file was not compared. Unreadable is "old" or "new" if that side is at fault.
	Error      string `json:"error,omitempty"`
	Unreadable string `json:"unreadable,omitempty"`

	// unlisted counts the changed features that are not among Features.
	unlisted int
}

// maxFeatures limits File.Features.
const maxFeatures = 10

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

// describe fills in the results. Without hasIDs, the ids are row numbers, which matter only once a file is served.
func (f *File) describe(review *compare.Review, hasIDs bool) {
	f.Data = new(review.Change)
	change := review.Change
	if !hasIDs {
		change.Renumbered = 0
	}
	f.Differs = !change.Invisible() || len(change.Signs) > 0
	f.Summary = summarize(change)
	total := cmp.Or(change.Edited, change.Changed)
	if total == 0 {
		return
	}
	nameColumn := review.NameColumn()
	isNoise := func(column string) bool {
		return change.Edited > 0 && catalog.Rewritten(change.Columns.Changed[column], *change.Before-change.Removed)
	}
	for d := range review.Features(compare.Options{Edited: change.Edited > 0}) {
		d.Columns = slices.DeleteFunc(d.Columns, isNoise)
		f.Features = append(f.Features, newFeature(d, nameColumn))
		if len(f.Features) == min(maxFeatures, total) {
			break
		}
	}
	f.unlisted = total - len(f.Features)
}

// summarize is the summary of a plan, in words that assume no server.
func summarize(change catalog.DataChange) string {
	const maxNames = 10
	var clauses []string
	if change.Renumbered > 0 {
		clauses = append(clauses, quantity.Count(change.Renumbered, "feature id changes", "feature ids change"))
	}
	if added := change.Columns.Added; len(added) > 0 {
		clauses = append(clauses, "adds "+quantity.Count(len(added), "column", "columns")+": "+quantity.List(added, maxNames))
	}
	change.Renumbered = 0
	change.Columns = new(*change.Columns)
	change.Columns.Added = nil
	if len(clauses) == 0 || !change.Invisible() {
		clauses = slices.Insert(clauses, 0, change.String())
	}
	return strings.Join(clauses, "; ")
}

// title names the file, and says if it is new, removed or renamed.
func (f *File) title() string {
	switch {
	case f.OldPath != "":
		return f.OldPath + " -> " + f.Path
	case f.Status != statusModified:
		return f.Path + " (file " + f.Status + ")"
	}
	return f.Path
}

func (f *File) signs() []catalog.Sign {
	if f.Data == nil {
		return nil
	}
	return f.Data.Signs
}

// Differs reports whether any features, ids or columns differ.
func (r *Report) Differs() bool {
	return slices.ContainsFunc(r.Files, func(f *File) bool { return f.Differs })
}

// HasSigns reports whether any file shows a sign of a broken export.
func (r *Report) HasSigns() bool {
	return slices.ContainsFunc(r.Files, func(f *File) bool { return len(f.signs()) > 0 })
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

// Notices returns a printable line for each skipped file that may have features after all.
func (r *Report) Notices() (lines []string) {
	for _, s := range r.Skipped {
		if !s.routine {
			lines = append(lines, oneLine("Skipped "+s.Path+": "+s.Reason))
		}
	}
	return lines
}

// byUrgency returns the files with errors and signs first, for outputs that may be cut.
func (r *Report) byUrgency() []*File {
	var urgent, others []*File
	for _, f := range r.Files {
		if f.Error != "" || len(f.signs()) > 0 {
			urgent = append(urgent, f)
		} else {
			others = append(others, f)
		}
	}
	return append(urgent, others...)
}
