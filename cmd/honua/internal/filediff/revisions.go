package filediff

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path"
	"path/filepath"
	"slices"

	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
)

// Revisions selects the files that differ between two revisions of the repository around the current directory. Without
// from, it compares the working tree with HEAD. paths limit the selection to some files, folders or patterns. The caller
// closes the result.
func Revisions(ctx context.Context, from, to string, paths []string) (*Selection, error) {
	root, directory, err := gitsync.Locate(".")
	if err != nil {
		return nil, errors.New("this folder is not in a Git repository; to compare two files, run `honua diff OLD NEW`")
	}
	s := &Selection{From: "HEAD", To: "working tree", objects: &objectReader{clone: clone(root)}}
	var span Range
	if from != "" {
		span, err = ResolveRange(ctx, ".", from, to)
		if err != nil {
			return nil, err
		}
		s.From = from
		s.To = span.To
		s.Warning = span.Warning
	}
	r := &revisions{clone: clone(root)}
	if err := r.open(ctx, span, s.objects); err != nil {
		return nil, err
	}
	if len(paths) > 0 {
		if err := r.limitTo(ctx, directory, paths); err != nil {
			return nil, err
		}
	}
	s.pairs = r.pairs()
	s.unchanged = r.unchangedBeside
	if s.To == "HEAD" {
		left, _ := r.changes(ctx, r.to, workingTree) // a bare repository has none
		s.Uncommitted = slices.ContainsFunc(left.files, func(c rename) bool {
			_, isData := fileformat.ByPath(mainOf(c.to))
			return isData && r.selects(mainOf(c.to))
		})
	}
	return s, nil
}

// revisions are the two sides of a comparison in a repository.
type revisions struct {
	clone
	from, to  string
	old, next finder
	oldTree   *tree
	changed   changeList
	// isChanged has the old and the new names of the changed files.
	isChanged map[string]bool
	// selected are the main files that the arguments match, or nil for all. named are those that an argument spells out.
	selected, named map[string]bool
}

// open lists the changes of a range. The zero Range stands for those of the working tree.
func (r *revisions) open(ctx context.Context, span Range, objects *objectReader) (err error) {
	r.from, err = gitsync.ResolveRevision(ctx, ".", cmp.Or(span.From, "HEAD"))
	switch {
	case span.From == "" && errors.Is(err, gitsync.ErrConfig): // there is no commit yet
		r.from = emptyTree
	case err != nil:
		return err
	case span.From != "":
		r.to, err = gitsync.ResolveRevision(ctx, ".", span.To)
		if err != nil {
			return err
		}
	}
	r.changed, err = r.changes(ctx, r.from, r.to)
	if err != nil {
		return err
	}
	return r.openSides(ctx, objects)
}

func (r *revisions) openSides(ctx context.Context, objects *objectReader) error {
	r.isChanged = map[string]bool{}
	var names []string
	for _, c := range r.changed.files {
		for _, name := range []string{c.from, c.to} {
			r.isChanged[name] = true
			kind, _ := fileformat.ByPath(mainOf(name))
			names = append(append(names, name, mainOf(name)), kind.SidecarPaths(dialects.Newest, mainOf(name))...)
		}
	}
	filtered, err := r.filtered(ctx, names)
	if err != nil {
		return err
	}
	r.oldTree, err = readTree(ctx, objects, r.from)
	if err != nil {
		return err
	}
	r.old = r.oldTree.finder(filtered, r.to == workingTree)
	if r.to == workingTree {
		r.next = onDisk(func(name string) string { return filepath.Join(string(r.clone), name) }, os.Lstat)
		return nil
	}
	newTree, err := readTree(ctx, objects, r.to)
	r.next = newTree.finder(filtered, false)
	return err
}

// selects reports whether the arguments include a main file.
func (r *revisions) selects(name string) bool { return r.selected == nil || r.selected[name] }

// pairs returns one pair for each main file that changes, or whose sidecars do.
func (r *revisions) pairs() (pairs []pair) {
	renamed := map[string]rename{}
	for _, c := range r.changed.files {
		if c.from != c.to && mainOf(c.from) == c.from && mainOf(c.to) == c.to { // sidecars of unrelated files are often equal
			renamed[c.from] = c
			renamed[c.to] = c
		}
	}
	changes := map[rename]bool{}
	for _, c := range r.changed.files {
		for _, name := range []string{c.from, c.to} {
			main := mainOf(name, r.old, r.next)
			switch {
			case !r.selects(main) && !r.selects(renamed[main].from) && !r.selects(renamed[main].to):
			case main != name && r.old.version(main) == nil && r.next.version(main) == nil: // a sidecar without its main file
				changes[rename{name, name}] = true
			default:
				changes[cmp.Or(renamed[main], rename{main, main})] = true
			}
		}
	}
	for c := range changes {
		pairs = append(pairs, r.pairOf(c))
	}
	slices.SortFunc(pairs, func(a, b pair) int { return cmp.Compare(a.name(), b.name()) })
	return pairs
}

func (r *revisions) pairOf(c rename) pair {
	p := pair{old: r.old.version(c.from), next: r.next.version(c.to), named: r.named[c.to]}
	switch {
	case r.changed.repositories[c.to]:
		p.skip = "it is a repository of its own; run `honua diff` in " + reader.ShellPath(c.to)
	case p.name() == "":
		p.skip = "it is a symbolic link, or no regular file"
	}
	if p.name() == "" {
		p.old = version{{name: c.to}}
	}
	return p
}

// unchangedBeside returns the unchanged files that have the folder and the extension of a file.
func (r *revisions) unchangedBeside(name string) (versions []version) {
	find := r.oldTree.finder(nil, false)
	for _, other := range r.oldTree.folders[path.Dir(name)] {
		if !r.isChanged[other] && fileformat.Extension(other) == fileformat.Extension(name) {
			versions = append(versions, find.version(other))
		}
	}
	return versions
}
