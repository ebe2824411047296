package filediff

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/fileformat"
	"github.com/honua-io/honua-gitops/internal/syntax/glob"
)

// Revisions selects the data files that differ between two revisions of the repository around the current directory.
// Without from, it compares the working tree with HEAD. paths limit the selection to some files, folders or patterns.
func Revisions(ctx context.Context, from, to string, paths []string) (*Selection, error) {
	root, directory, err := gitsync.Locate(".")
	if err != nil {
		return nil, errors.New("this folder is not in a Git repository; to compare two files, run `honua diff OLD NEW`")
	}
	s := &Selection{From: from, To: to}
	if from == "" {
		s = &Selection{From: "HEAD", To: "working tree"}
	}
	r := &revisions{clone: clone(root)}
	if err := r.open(ctx, from, to); err != nil {
		return nil, err
	}
	for _, argument := range paths {
		if err := r.limitTo(ctx, directory, argument); err != nil {
			return nil, err
		}
	}
	changes, err := r.changes(ctx, r.from, r.to)
	if err != nil {
		return nil, err
	}
	s.pairs = r.pairs(changes)
	if s.To == "HEAD" {
		left, _ := r.changes(ctx, r.to, workingTree) // a bare repository has none
		s.Uncommitted = slices.ContainsFunc(left, func(c rename) bool { return r.selects(mainOf(c.to)) })
	}
	return s, nil
}

// revisions are the two sides of a comparison in a repository.
type revisions struct {
	clone
	from, to  string
	old, next finder
	// limits are paths or patterns from the root. Without any, all files count.
	limits []string
}

func (r *revisions) open(ctx context.Context, from, to string) (err error) {
	r.from, err = gitsync.ResolveRevision(ctx, ".", cmp.Or(from, "HEAD"))
	switch {
	case from == "" && errors.Is(err, gitsync.ErrConfig): // there is no commit yet
		r.from = emptyTree
	case err != nil:
		return err
	case from != "":
		r.to, err = gitsync.ResolveRevision(ctx, ".", to)
		if err != nil {
			return err
		}
	}
	r.old, err = r.files(ctx, r.from, r.to == workingTree)
	if err != nil {
		return err
	}
	r.next, err = r.files(ctx, r.to, false)
	return err
}

// limitTo adds an argument to the limits. directory is the current one, from the root. A path that exists nowhere is an
// error, so that a typo cannot pass a check.
func (r *revisions) limitTo(ctx context.Context, directory, argument string) error {
	name := path.Join(directory, filepath.ToSlash(argument))
	if filepath.IsAbs(argument) {
		resolved, _ := filepath.EvalSymlinks(argument) // as the root is; a removed file stays as it was given
		relative, _ := filepath.Rel(string(r.clone), cmp.Or(resolved, argument))
		name = filepath.ToSlash(relative)
	}
	if name != "." && !fs.ValidPath(name) {
		return fmt.Errorf("%q is outside the repository; to compare two files, run `honua diff OLD NEW`", argument)
	}
	has := func(commit string) bool {
		return r.run(ctx, io.Discard, "rev-parse", "--verify", commit+":"+name) == nil
	}
	if _, err := os.Lstat(argument); err != nil && !glob.IsPattern(name) && !has(r.from) && !has(r.to) {
		return fmt.Errorf("there is no file or folder %q; to compare with a revision, use --from", argument)
	}
	r.limits = append(r.limits, mainOf(name, r.old, r.next))
	return nil
}

// selects reports whether a main file is compared.
func (r *revisions) selects(name string) bool {
	if _, isData := fileformat.ByPath(name); !isData {
		return slices.Contains(r.limits, name)
	}
	return len(r.limits) == 0 || slices.ContainsFunc(r.limits, func(limit string) bool {
		return limit == "." || strings.HasPrefix(name, limit+"/") || glob.Compile(limit).Match(name)
	})
}

// pairs returns one pair for each main file that changes, or whose sidecars do.
func (r *revisions) pairs(changes []rename) (pairs []pair) {
	renamed := map[string]rename{}
	for _, c := range changes {
		if c.from != c.to && mainOf(c.from) == c.from { // sidecars of unrelated files are often equal
			renamed[c.from] = c
			renamed[c.to] = c
		}
	}
	mains := map[rename]bool{}
	for _, c := range changes {
		for _, name := range []string{c.from, c.to} {
			main := mainOf(name, r.old, r.next)
			mains[cmp.Or(renamed[main], rename{main, main})] = true
		}
	}
	for c := range mains {
		if !r.selects(c.from) && !r.selects(c.to) {
			continue
		}
		p := pair{old: r.old.version(c.from), next: r.next.version(c.to), named: slices.Contains(r.limits, c.to)}
		if p.name() != "" {
			pairs = append(pairs, p)
		}
	}
	slices.SortFunc(pairs, func(a, b pair) int { return cmp.Compare(a.name(), b.name()) })
	return pairs
}
