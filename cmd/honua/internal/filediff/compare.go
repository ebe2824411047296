package filediff

import (
	"cmp"
	"context"
	"fmt"
	"hash/maphash"
	"path"
	"slices"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/layeredit"
	"github.com/honua-io/honua-gitops/internal/change/compare"
	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
)

// Options say how files are read. What is zero is detected.
type Options struct {
	layeredit.Options
	// Tables are the only ones to compare in files that have several.
	Tables []string
	// Expected lists the codes of the signs of a broken export that the user accepts (--expect), such as "outliers".
	// Those signs are still reported, but HasSigns ignores them.
	Expected []string
}

// Visitor gets the features of each table that differs. remaining counts this table and those that may follow it. Its
// error ends the comparison.
type Visitor func(file *File, review *compare.Review, remaining int) error

// Compare compares the files one at a time. Each of them is in the report: with its changes, with the cause of an error,
// as skipped, or among the other files. visit may be nil.
func (s *Selection) Compare(ctx context.Context, options Options, visit Visitor) (*Report, error) {
	source, err := layeredit.SourceOf(cmp.Or(options.Type, fileformat.CSV), options.FileOptions)
	if err != nil {
		return nil, fmt.Errorf("--%w", err)
	}
	if options.Type != "" {
		options.Type = source.Type
	}
	options.Expected, err = spellSigns(options.Expected)
	if err != nil {
		return nil, err
	}
	r := &run{
		report:  &Report{From: s.From, To: s.To, Warning: s.Warning, Files: []*File{}, Skipped: []Skipped{}},
		options: options, visit: visit, alone: len(s.pairs) == 1, selection: s, seed: maphash.MakeSeed(),
		optionsByPattern: map[string]reader.Options{}, unreadable: map[string][]unreadableFile{},
	}
	if r.alone {
		r.report.onlyFile = s.pairs[0].name()
	}
	pairs := slices.DeleteFunc(slices.Clone(s.pairs), r.settleByName)
	for i, p := range pairs {
		r.remaining = len(pairs) - i - 1
		if err := r.comparePair(ctx, p); err != nil {
			file := newFile(p)
			file.Error = err.Error()
			r.report.Files = append(r.report.Files, file)
		}
		if err := cmp.Or(ctx.Err(), r.fatal); err != nil {
			return nil, err
		}
	}
	if s.unchanged != nil {
		r.judgeUnreadable(ctx)
		if err := r.judgeSmallFiles(ctx); err != nil {
			return nil, err
		}
	}
	if err := cmp.Or(ctx.Err(), r.fatal); err != nil {
		return nil, err
	}
	r.report.accept(options.Expected)
	slices.SortStableFunc(r.report.Skipped, func(a, b Skipped) int { return cmp.Compare(a.Path, b.Path) })
	r.report.Skipped = slices.Compact(r.report.Skipped)
	return r.report, nil
}

// run is one call of Selection.Compare.
type run struct {
	selection *Selection
	report    *Report
	options   Options
	// seed is shared by every remainder.Set in this run. A Set stores hashes of the file content that was not imported as
	// features, so two Sets can be compared only if they use the same seed.
	seed maphash.Seed
	// alone means that there is only one pair, for which the options are certainly meant.
	alone bool

	visit Visitor
	// fatal is an error that aborts the whole run, not just one file's comparison. It comes from the visit callback or
	// from a local failure, such as being unable to create a temporary directory.
	fatal error
	// remaining counts the pairs and tables after the current one.
	remaining int

	// The following fields hold data for each file pattern (folder/*.ext); see patternOf.
	small            smallFiles
	unreadable       map[string][]unreadableFile
	changedByPattern map[string][]version
	optionsByPattern map[string]reader.Options
}

// settleByName reports a pair if that is possible without reading it, and returns true then.
func (r *run) settleByName(p pair) bool {
	hasReader := func(v version) bool {
		_, found := fileformat.ByPath(v.name())
		return found
	}
	isFiltered := slices.ContainsFunc(slices.Concat(p.old, p.next), func(one part) bool { return one.filtered })
	folder := path.Dir(p.name())
	advice := otherFormatAdvice(p.name())
	switch {
	case p.skip != "":
		r.report.skip(p.name(), "", p.skip)
	case p.named, hasReader(p.old), hasReader(p.next):
		return false
	case hasExtension(folder, ".gdb"): // its files are one dataset
		r.report.skip(folder, "", otherFormatAdvice(folder))
	case cannotHoldMapData(p.name()):
		r.report.leaveUnexamined(p.name())
	case advice != "":
		r.report.skip(p.name(), "", advice)
	case isFiltered: // Git LFS would download it
		r.report.skip(p.name(), "", "its extension is not that of a format that is read here; to compare it, name it")
	default:
		return false
	}
	return true
}

// comparePair compares all tables of a file. An error is about the whole file.
func (r *run) comparePair(ctx context.Context, p pair) error {
	w, err := newWorkspace(r.seed)
	if err != nil {
		return err
	}
	defer w.close()
	old, err := w.stage(ctx, p.old)
	if err != nil {
		return fmt.Errorf("the old version: %w", err)
	}
	next, err := w.stage(ctx, p.next)
	if err != nil {
		return err
	}
	if old.exists() && old.files[0].Size == 0 { // a placeholder gets its first features
		old.files = nil
	}
	if !old.exists() && !next.exists() {
		r.report.leaveUnexamined(p.name())
		return nil
	}
	if old.sourceType == "" && old.advice == "" { // such as stops.csv.bak, or a pipe
		old.sourceType = next.sourceType
	}
	base := comparison{run: r, pair: p, options: r.options, isMeant: r.alone || p.named, rest: &fileRemainder{}}
	if _, hasReader := fileformat.ByPath(p.name()); !hasReader && !p.named {
		base.options.Type = "" // it is not meant for the README
	}
	tables, err := base.listTables(ctx, old, next)
	if err != nil {
		return err
	}
	base.addsTables = slices.ContainsFunc(tables, func(t tablePair) bool { return !t.hasOld })
	r.remaining += len(tables)
	first := len(r.report.Files)
	for _, table := range tables {
		r.remaining--
		c := base
		c.compareTable(ctx, old, next, table)
		if c.file.Unreadable == "new" && !c.newLists { // the whole file is damaged
			c.file.Table = ""
			break
		}
		if ctx.Err() != nil || r.fatal != nil {
			break
		}
		base.notes = nil
	}
	base.reportRest(old, next, r.report.Files[first:])
	return nil
}

// reportRest reports the file's changes that belong to no feature, such as changes to its metadata. The report has one
// entry per table, so reportRest adds them to the entry of the first table that could be compared.
func (c *comparison) reportRest(old, next *staged, tables []*File) {
	at := slices.IndexFunc(tables, func(f *File) bool { return f.Error == "" && f.Unreadable == "" })
	if at < 0 || !old.exists() || !next.exists() || len(c.options.Columns) > 0 {
		return
	}
	c.rest.add(old.rest, next.rest)
	if changes := c.rest.changes(); len(changes) > 0 {
		f := tables[at]
		f.AlsoChanged = append(changes, f.AlsoChanged...)
		f.Differs = true
		f.summarize()
	}
}
